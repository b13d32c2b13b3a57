package clustertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioAFollowerInMemoryHoldsOneCopyDuringASnapshot(t *testing.T) {
	simtest.Slow(t)
	const keyBytes = 2 << 20
	p := threeAsOne
	p.Volatile, p.Memory, p.Policy, p.Reads = true, slices.Repeat([]int{8 << 20}, 3), "noeviction", "local"
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		slow := followers[0]
		w.storeBulk(t, leader, keyBytes)
		w.talk(leader).say("SET k v")
		w.pass(100 * time.Millisecond)
		slow.host.Pause(4 * time.Second)
		w.storeBulk(t, leader, keyBytes)
		slow.inlet.rate = 1 << 20
		w.Await("half of a snapshot", restWithin, func() bool { return slow.member.Facts().CatchUp.Received > keyBytes/2 })
		assert.Less(t, slow.member.Node.DataBytes(), int64(keyBytes/4))
		assert.Equal(t, `"v"`, w.talk(slow).say("GET k"))
		if w.Seed()%2 == 0 { // the other follower needs its vote, and can commit nothing before it has all keys
			leader.crash(false)
		}
		w.Await("all keys", restWithin, func() bool { return slow.member.Node.DataBytes() > keyBytes })
		w.until(restWithin, slow.member.Obstacle)
		require.Equal(t, `"v"`, w.talk(slow).say("SET k w GET"))
	})
}

// A replica knows no index between a snapshot and its next entry. The leader must not take it for one that has yet to
// grow by all earlier entries.
func TestScenarioAReplicaThatHasLoadedASnapshotEvictsNoKey(t *testing.T) {
	simtest.Slow(t)
	const keys = 80
	for _, volatile := range []bool{true, false} {
		t.Run(fmt.Sprint("volatile=", volatile), func(t *testing.T) {
			p := threeAsOne
			p.Volatile, p.Memory, p.Policy = volatile, slices.Repeat([]int{8 << 20}, 3), "allkeys-lru"
			runQuiet(t, p, func(t *testing.T, w *World) {
				leader, followers := w.roles()
				c, slow := w.talk(leader), followers[0]
				if volatile {
					slow.host.Pause(4 * time.Second)
				}
				for i := range keys { // they take 5 of 8 MiB
					require.Equal(t, "+OK", c.do("SET", fmt.Sprint(i), w.noise(64<<10)))
				}
				if !volatile {
					w.pass(time.Second)
					require.Contains(t, w.talk(slow).say("BGREWRITEAOF"), "rewriting started")
					w.pass(2 * time.Second)
					slow.crash(false)
					slow.start()
				}
				w.pass(10 * time.Second)
				require.Empty(t, slow.member.Obstacle())
				assert.Equal(t, fmt.Sprint(":", keys), c.say("DBSIZE"))
			})
		})
	}
}
