package clustertest

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The world compares the replicas at the end.
func TestScenarioBloomFiltersGrowAlikeOnAllReplicasAndSurviveBlackouts(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		var items []string
		require.Equal(t, "+OK", w.talk(w.leader(1)).do("BF.RESERVE", "k", "0.001", "3"))
		for range 2 {
			c := w.talk(w.leader(1))
			for range 10 {
				a, b := "a"+strconv.Itoa(len(items)), "b"+strconv.Itoa(len(items))
				items = append(items, a, b)
				require.Equal(t, ":1", c.do("BF.ADD", "k", a))
				c.do("BF.INSERT", "k", "NOCREATE", "ITEMS", a, b)
			}
			before := c.do("DUMP", "k")
			w.blackout()
			w.until(restWithin, w.unrest)
			c = w.talk(w.leader(1))
			assert.Equal(t, before, c.do("DUMP", "k"))
			assert.Equal(t, len(items), strings.Count(c.do(append([]string{"BF.MEXISTS", "k"}, items...)...), ":1"))
		}
	})
}
