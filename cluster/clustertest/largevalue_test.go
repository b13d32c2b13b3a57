package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// A cache of 8 MB is nearly full, and gets a value of 3 MB. There is room for 60 of the other keys.
func TestScenarioALargeValueEvictsLittleMoreThanItsSize(t *testing.T) {
	simtest.Slow(t)
	const limit, keys = 8 << 20, 95
	for name, p := range map[string]Plan{
		"replicated":           {Shards: 1, Replicated: true},
		"replicated in memory": {Shards: 1, Replicated: true, Volatile: true},
		"sharded":              {Shards: 3},
		"sharded in memory":    {Shards: 3, Volatile: true},
	} {
		p.Servers, p.Factor, p.Memory, p.Policy = 3, 3, []int{limit, limit, limit}, "allkeys-lru"
		t.Run(name, func(t *testing.T) {
			runQuiet(t, p, func(t *testing.T, w *World) {
				c := w.talk(w.servers[w.Seed()%3])
				c.do("CONFIG", "SET", "redirect", "forward")
				for i := range keys {
					require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), strings.Repeat("v", 80<<10)))
				}
				w.pass(time.Second)
				require.Equal(t, "+OK", c.do("SET", "large", strings.Repeat("v", 3<<20)))
				w.pass(2 * time.Second)
				assert.Equal(t, ":1", c.do("EXISTS", "large"))
				assert.GreaterOrEqual(t, number(t, c.do("DBSIZE")), 50)
			})
		})
	}
}
