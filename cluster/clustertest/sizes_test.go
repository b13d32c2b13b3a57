package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// runFull runs a test on four servers that are filled to their limits. options are those of each SET.
func runFull(t *testing.T, policy, options string, test func(t *testing.T, w *World)) {
	simtest.Slow(t)
	p := Plan{
		Servers: 4, Shards: 4, Factor: 3, Memory: slices.Repeat([]int{2 << 20}, 5), Policy: policy,
		ReplaceAfter: 2 * time.Second,
	}
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.until(restWithin, w.uneven)
		w.until(restWithin, w.unrest)
		c := w.talk(w.servers[0])
		c.say("CONFIG SET redirect forward")
		for i := range 200 {
			c.say("SET {" + w.keyIn(i%4) + "}" + strconv.Itoa(i) + " " + strings.Repeat("v", 15_000) + options)
		}
		test(t, w)
		w.pass(time.Second)
		for _, s := range w.servers {
			assert.Less(t, w.fullness(t, s), 1.1, s.name)
		}
	})
}

func TestScenarioADrainNeedsRoomOrEviction(t *testing.T) {
	for _, tt := range []struct{ policy, options, reply string }{
		{"noeviction", "", "^-ERR .* no room"},
		{"volatile-lru", "", "^-ERR .* no room"},
		{"volatile-lru", " EX 1000", `^\+OK`},
		{"allkeys-lru", "", `^\+OK`},
	} {
		runFull(t, tt.policy, tt.options, func(t *testing.T, w *World) {
			c := w.talk(w.servers[0])
			assert.Regexp(t, tt.reply, c.do("CLUSTER", "DRAIN", w.servers[3].id()), tt.policy)
			w.soon(func() string { return strings.Trim(c.say("CLUSTER MOVES"), "[]") })
		})
	}
}

func TestScenarioTheCopiesOfADeadServerWaitForRoom(t *testing.T) {
	runFull(t, "noeviction", "", func(t *testing.T, w *World) {
		dead := w.servers[3]
		dead.crash(false)
		w.remove(dead)
		w.pass(15 * time.Second)
		for _, s := range w.servers {
			require.Contains(t, w.ask(s, "HEALTH", "FINDINGS"), "no-room-for-copies")
		}
		w.newServer().start()
		w.forgetDead(dead.id())
		w.until(restWithin, w.unrest)
		w.pass(10 * time.Second)
		assert.NotContains(t, w.ask(w.servers[0], "HEALTH", "FINDINGS"), "no-room-for-copies")
	})
}
