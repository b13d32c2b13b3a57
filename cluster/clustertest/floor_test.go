package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/node/nodetest"
	"duva/persist"
)

// runBelowTheFloor runs a test in a calm cluster of three servers that stand in for the release of an old level.
func runBelowTheFloor(t *testing.T, seeds int, known func(seed uint64) int, f func(t *testing.T, w *World)) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: seeds}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 1 << 18,
			Snapshot: 1 << 24})
		for _, s := range w.servers {
			s.level = known(w.Seed())
			s.start()
		}
		w.until(restWithin, w.unrest)
		require.Equal(t, known(w.Seed()), w.topology().Level)
		f(t, w)
	})
}

func justBelow(uint64) int { return level.Floor - 1 }

// stopForUpgrade stops all servers. They have the newest release at their next start.
func (w *World) stopForUpgrade() {
	for _, s := range w.servers {
		s.crash(false)
		s.level = 0
	}
}

func TestScenarioANodeThatWasUpgradedByMistakeIsRefusedAndGoesBack(t *testing.T) {
	runBelowTheFloor(t, 1, justBelow, func(t *testing.T, w *World) {
		early := w.servers[2]
		early.upgrade()
		w.pass(5 * time.Second)
		assert.Empty(t, early.links.Connections())
		assert.Contains(t, early.member.Obstacle(), "upgrading from feature level 11 to 12")
		require.Equal(t, "+OK", w.plainClient(w.servers[0]).say("SET k v"))

		early.crash(false)
		stated, err := persist.Level(early.disk)
		require.NoError(t, err)
		assert.Less(t, stated, level.Floor, "its release would refuse the log")
		early.level = level.Floor - 1
		early.start()
		w.until(restWithin, w.unrest)
		w.compare()
	})
}

func TestScenarioAClusterBelowTheFloorServesNoKeysWhileAMemberIsMissing(t *testing.T) {
	for name, remedy := range map[string]func(*testing.T, *World, string){
		"it returns": func(_ *testing.T, w *World, _ string) { w.servers[2].start() },
		"it is forgotten": func(t *testing.T, w *World, id string) {
			require.Equal(t, "+OK", w.talk(w.servers[0]).do("CLUSTER", "FORGET", id))
		},
	} {
		t.Run(name, func(t *testing.T) {
			runBelowTheFloor(t, 1, justBelow, func(t *testing.T, w *World) {
				require.Equal(t, "+OK", w.plainClient(w.servers[0]).say("SET k v"))
				id := w.servers[2].id()
				w.stopForUpgrade()
				w.servers[0].start()
				w.servers[1].start()
				w.pass(12 * time.Second)
				for _, s := range w.servers[:2] {
					assert.Regexp(t, "^-(CLUSTERDOWN|TRYAGAIN) ", w.plainClient(s).say("GET k"))
					assert.Regexp(t, fmt.Sprintf(`for node %s \([^)]*CLUSTER FORGET %s\)$`, w.servers[2].client, id),
						s.member.Obstacle())
					c := w.talk(s)
					assert.Contains(t, c.say("HEALTH FINDINGS"), "level-too-low")
					for _, command := range [][]string{
						{"CLUSTER", "SPLIT", "SLOT", "0", "FORCE"}, {"ACL", "SETUSER", "app"},
						{"FUNCTION", "LOAD", increment(1)}, {"FT.CREATE", "i", "SCHEMA", "f", "TAG"},
					} {
						assert.Regexp(t, "^-.*upgrading from feature level 11", c.do(command...), command[0])
					}
				}

				remedy(t, w, id)
				w.until(restWithin, w.servers[0].member.Obstacle)
				assert.Equal(t, level.Floor, w.servers[0].member.Audit().Topology.Level)
				assert.Equal(t, `"v"`, w.plainClient(w.servers[0]).say("GET k"))
			})
		})
	}
}

func TestScenarioAClusterRisesToTheFloorWhileItsNodesCrash(t *testing.T) {
	anyOld := func(seed uint64) int { return level.Oldest + int(seed%(level.Floor-level.Oldest)) }
	runBelowTheFloor(t, 9, anyOld, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.plainClient(w.servers[0]).say("SET k v"))
		w.stopForUpgrade()
		for _, s := range w.servers {
			s.start()
		}
		for reached := anyOld(w.Seed()); reached < level.Floor; {
			s := w.anyServer()
			w.until(restWithin, func() string { // its replica has the level, but not all others may
				if at := s.member.Audit().Topology.Level; at > reached {
					reached = at
					return ""
				}
				return "the level does not rise"
			})
			w.pass(w.upTo(100 * time.Millisecond))
			s = w.anyServer()
			s.crash(w.OneIn(2))
			w.pass(w.upTo(time.Second))
			s.start()
		}
		w.until(restWithin, w.unrest)
		w.pass(time.Second)
		assert.Equal(t, level.Floor, w.topology().Level, "a rollback to 1.1.0 must remain possible")
		assert.Equal(t, `"v"`, w.plainClient(w.servers[0]).say("GET k"))
		w.compare()
	})
}

func TestOnlyANewNodeMakesAnUpgradedClusterSplit(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 1, Part: 30}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 2, Factor: 3, Segment: 64 << 10, Snapshot: 16 << 10})
		for _, s := range w.servers {
			s.level, s.flags = level.Splits-1, []string{"--auto-split", "yes"}
			s.start()
		}
		w.until(restWithin, w.unrest)
		w.countKeys(t, 1)
		w.stopForUpgrade()
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		w.pass(2 * calmTime)
		require.Len(t, w.topology().Present(), 2)

		added := w.newServer() // it has --shards, which turns auto-split off
		added.start()
		w.pass(2 * calmTime)
		require.Len(t, w.topology().Present(), 2)
		require.Equal(t, "+OK", w.talk(added).do("CONFIG", "SET", "auto-split", "yes"))
		w.pass(calmTime)
		w.peace()
		require.Equal(t, []int{2, 3, 4, 5}, w.topology().Present())
		w.countKeys(t, 2)
	})
}
