package clusterjoin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestACallVacatesANodeWithKeysOnlyInItsYouth(t *testing.T) {
	for now, want := range map[time.Duration]bool{newNodeTime - 1: true, newNodeTime: false} {
		assert.Equal(t, want, new(ReuseGuard).HandleCall(Facts{Created: true, Written: true, Now: now}, Process{}), now)
	}
}
