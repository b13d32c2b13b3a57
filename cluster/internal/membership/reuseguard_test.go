package membership

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestACallVacatesANodeWithKeysOnlyInItsYouth(t *testing.T) {
	for now, want := range map[time.Duration]bool{youth - 1: true, youth: false} {
		assert.Equal(t, want, new(Vacancy).Missed(Facts{Created: true, Written: true, Now: now}, Run{}), now)
	}
}
