package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioATemporaryIndexExpiresWhenNoNodeUsesIt(t *testing.T) {
	simtest.Slow(t)
	for _, plan := range []Plan{threeAsOne, {Servers: 3, Shards: 3, Factor: 3}} {
		runQuiet(t, plan, func(t *testing.T, w *World) {
			other := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s != w.leaderOf(0) })]
			c, user := w.talk(w.leaderOf(0)), w.talk(other)
			c.say("CONFIG SET redirect forward")
			require.Equal(t, "+OK", c.say("FT.CREATE i PREFIX 1 doc: TEMPORARY 3 SCHEMA t TAG"))
			for _, key := range []string{"doc:{a}", "doc:{b}", "doc:{c}", "kept"} {
				require.Equal(t, ":1", c.do("HSET", key, "t", "x"))
			}
			for range 4 {
				w.pass(2 * time.Second)
				require.Equal(t, "[:3]", user.say("FT.SEARCH i * LIMIT 0 0"))
			}
			other.crash(false)
			w.pass(15 * time.Second)
			require.Equal(t, `["i"]`, c.say("FT._LIST"), "the absent node may have used it")
			other.start()
			w.until(restWithin, w.unrest)
			w.pass(15 * time.Second)
			assert.Equal(t, "[]", c.say("FT._LIST"))
			assert.Equal(t, `["kept"]`, c.say("KEYS *"))
			w.compare()
		})
	}
}
