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

// bulkBytes is the length of the values of storeBulk.
const bulkBytes = 16 << 10

// storeBulk stores values with so many bytes in all, which cannot be compressed.
func (w *World) storeBulk(t testing.TB, at *server, bytes int) {
	c, value := w.talk(at), w.noise(bulkBytes)
	if !w.Plan.Replicated { // there the setting would be a write of its own
		c.do("CONFIG", "SET", "redirect", "forward")
	}
	for i := range bytes / bulkBytes {
		require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), value))
	}
}

func (w *World) noise(bytes int) string {
	value := make([]byte, bytes)
	for i := range value {
		value[i] = byte(w.Rand.IntN(256))
	}
	return string(value)
}

func TestScenarioARestartedNodeIsReadyWhenItHasCaughtUp(t *testing.T) {
	for name, p := range map[string]Plan{"replicated": threeAsOne, "sharded": {Servers: 3, Shards: 2, Factor: 3}} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, p, func(t *testing.T, w *World) {
				leader, followers := w.roles()
				away := followers[0]
				away.crash(false)
				w.pass(time.Second)
				w.storeBulk(t, leader, 256<<10)
				away.inlet.rate = 512 << 10
				away.start()
				w.until(restWithin, away.member.Obstacle)
				for shard := range p.Shards {
					held := away.member.Node.AuditState(shard, &w.items)
					assert.Equal(t, leader.member.Node.AuditState(shard, &w.items), held)
				}
			})
		})
	}
}

func TestScenarioAStalledFollowerIsUnreadyUntilItHasCaughtUp(t *testing.T) {
	simtest.Slow(t)
	for name, stall := range map[string]func(*server){
		"disk": func(s *server) { s.diskRate = bulkBytes / 8 },
		"link": func(s *server) { s.inlet.rate = bulkBytes / 8 },
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
				leader, followers := w.roles()
				sick := followers[0]
				w.pass(time.Second) // otherwise the stall may hit the last, short write of the formation instead
				stall(sick)
				w.storeBulk(t, leader, bulkBytes)
				w.pass(100 * time.Millisecond)
				sick.diskRate, sick.inlet.rate = 0, 0
				w.pass(4 * time.Second)
				assert.Empty(t, sick.member.Obstacle())
				w.pass(2 * time.Second)
				c := w.talk(sick)
				assert.Equal(t, "+OK", c.do("SET", "k", "v"), "the leader serves the clients that remain")
				assert.Equal(t, `[:1 "v"]`, c.exec("EXISTS 0", "GET k"))
				assert.Less(t, sick.appliedIn(0), leader.appliedIn(0))
				assert.NotEmpty(t, sick.member.Obstacle())
				assert.Empty(t, leader.member.Obstacle()+followers[1].member.Obstacle())
				w.until(restWithin, w.unrest)
			})
		})
	}
}

func TestScenarioACatchUpWithoutProgressIsAFinding(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		c := w.talk(followers[0])
		w.net.clogs[wire{leader.number, followers[0].number}] = 35 * time.Second
		w.storeBulk(t, leader, 3*bulkBytes)
		w.pass(100 * time.Millisecond)
		w.net.heal()
		w.pass(33 * time.Second)
		assert.Regexp(t, `catch_up_shards:1.*catch_up_entries:3.*catch_up_stalled_seconds:3\d`, c.do("INFO"))
		assert.Contains(t, c.do("HEALTH", "FINDINGS"), "catch-up-stalled")
		w.until(restWithin, w.unrest)
		w.soon(func() string { return strings.Trim(c.do("HEALTH", "FINDINGS"), "[]") })
		assert.Contains(t, c.do("INFO"), "catch_up_shards:0")
	})
}
