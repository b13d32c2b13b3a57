package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// run lets a member work for a while with a load, in parts of one processor, and returns how long it used only one.
func (c *crew) run(d time.Duration, load float64) (one time.Duration) {
	for range d / beatPeriod {
		if c.choose(c.now+beatPeriod, c.used+time.Duration(load*float64(beatPeriod))) {
			one += beatPeriod
		}
	}
	return one
}

func TestMemberUsesOneProcessorWhileThatIsEnough(t *testing.T) {
	var c crew
	assert.InDelta(t, 9*time.Second, c.run(10*time.Second, 0.5), float64(2*beatPeriod), "a second after the start")
	assert.Zero(t, c.run(beatPeriod, 1), "it reacts at once")
	assert.Zero(t, c.run(10*time.Second, 1.5))
	assert.InDelta(t, 8*time.Second, c.run(10*time.Second, 0.5), float64(2*beatPeriod), "it waits longer than the first time")
}

// A load that fills one processor, but not two, must not stop the process again and again.
func TestMemberSeldomTriesOneProcessorInVain(t *testing.T) {
	var c crew
	changes := 0
	for range time.Hour / beatPeriod {
		before, load := c.one, 0.65
		if c.one {
			load = 0.75
		}
		c.run(beatPeriod, load)
		if c.one != before {
			changes++
		}
	}
	assert.Less(t, changes, 150)
}

func TestMemberUsesAllProcessorsForALargeValue(t *testing.T) {
	c := crew{one: true, strained: true}
	assert.Zero(t, c.run(10*time.Second, 0.1))
}
