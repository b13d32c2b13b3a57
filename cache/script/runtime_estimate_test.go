package script

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestTheStepsOfALongRunAreLongWork(t *testing.T) {
	for steps, long := range map[int64]bool{slowSteps: false, 2 * longSteps: true, 1 << 40: true} {
		var c cache.Call
		new(Script).ran(&c, steps)
		assert.Equal(t, long, cache.Work(c.Work) >= cache.LongWork, "%d steps", steps)
	}
}
