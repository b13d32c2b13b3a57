package origin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestASlowProbeVouchesOnlyForItsBeginning(t *testing.T) {
	l := NewLag(5*time.Second, 0)
	l.Step(time.Second, false)
	l.Probed(4*time.Second, nil)
	_, purge := l.Step(5*time.Second, false)
	assert.False(t, purge)
	_, purge = l.Step(6*time.Second, false)
	assert.True(t, purge)
}
