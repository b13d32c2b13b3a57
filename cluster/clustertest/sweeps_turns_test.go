package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLargeSweepsWaitForEachOtherAndKeepTheirGuards(t *testing.T) {
	guarded := forEachKey("if #all > ARGV[2] + 0 then return -1 end n = n + redis.call('DEL', k)", "return n")
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3, RAM: 190 << 20}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		s := w.leaderOf(0)
		c, pauser := w.plainClient(s), w.talk(w.leaderOf(1))
		c.storeGroup(t, "many:", 9000)
		c.storeGroup(t, "kept:", 9000) // separate keys, because waiting sweeps may run in either order
		c.storeGroup(t, "few:", 20)
		c.storeGroup(t, "first:", 20)
		begin := func(pattern, limit string) *talk {
			other := w.talk(s)
			other.send("EVAL", guarded, "0", pattern, limit)
			w.pass(100 * time.Millisecond)
			return other
		}

		pauser.say("CLIENT PAUSE 5000 WRITE") // so the first sweep keeps the only turn
		first := begin("first:*", "20")
		leaves, refuses, deletes := begin("many:*", "9000"), begin("kept:*", "8999"), begin("many:*", "9000")
		assert.Equal(t, ":-1", begin("few:*", "19").reply(0), "a small sweep needs no turn")
		assert.Empty(t, first.replies)
		assert.Empty(t, refuses.replies)
		leaves.line.Close()
		w.pass(100 * time.Millisecond)

		pauser.say("CLIENT UNPAUSE")
		assert.Equal(t, []string{":20", ":-1", ":9000"}, []string{first.reply(0), refuses.reply(0), deletes.reply(0)})
		assert.Equal(t, ":9020", c.say("DBSIZE"))
	})
}
