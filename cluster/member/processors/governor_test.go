package processors

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const beatPeriod = 50 * time.Millisecond

// run lets a member work for a while with a load, in parts of one processor, and returns how long it used only one.
func (g *Governor) run(d time.Duration, load float64) (one time.Duration) {
	for range d / beatPeriod {
		g.Update(g.now+beatPeriod, g.used+time.Duration(load*float64(beatPeriod)), false)
		if g.one {
			one += beatPeriod
		}
	}
	return one
}

func TestMemberUsesOneProcessorWhileThatIsEnough(t *testing.T) {
	var g Governor
	assert.InDelta(t, 9*time.Second, g.run(10*time.Second, 0.5), float64(2*beatPeriod), "a second after the start")
	assert.Zero(t, g.run(beatPeriod, 1), "it reacts at once")
	assert.Zero(t, g.run(10*time.Second, 1.5))
	assert.InDelta(t, 8*time.Second, g.run(10*time.Second, 0.5), float64(2*beatPeriod), "it waits longer now")
}

// A load that fills one processor, but not two, must not stop the process again and again.
func TestMemberSeldomTriesOneProcessorInVain(t *testing.T) {
	var g Governor
	changes := 0
	for range time.Hour / beatPeriod {
		before, load := g.one, 0.65
		if g.one {
			load = 0.75
		}
		g.run(beatPeriod, load)
		if g.one != before {
			changes++
		}
	}
	assert.Less(t, changes, 150)
}

func TestMemberUsesAllProcessorsForALargeValue(t *testing.T) {
	g := Governor{one: true}
	one, changed := g.Update(time.Second, 0, true)
	assert.False(t, one)
	assert.True(t, changed)
}
