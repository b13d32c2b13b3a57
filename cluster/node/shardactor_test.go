package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestABatchThatHasWaitedGetsThePresentTime(t *testing.T) {
	const arrived, present = 1000, 2000
	for waited, want := range map[time.Duration]cache.Millis{freshFor: arrived, time.Second: present} {
		c := batchClock{now: arrived}
		c.read = func() cache.Millis {
			c.now = present
			return c.now
		}
		call := &cache.Call{Now: arrived}
		c.lead(&cache.Batch{First: call}, waited)
		assert.Equal(t, want, call.Now, "after %v", waited)
	}
}
