package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// setFsync gives all servers a policy, also for their later starts, and lets it take effect.
func (w *World) setFsync(t *testing.T, policy string) {
	for _, s := range w.servers {
		s.flags = append(s.flags, "--fsync", policy)
		require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "fsync", policy))
	}
	w.pass(2 * time.Second)
}

// powerCutLosses returns how often a server has logged that a power cut has cost acknowledged writes.
func (w *World) powerCutLosses() (n int) {
	for label, times := range w.labels {
		if strings.Contains(label, "lost the last writes before a power failure") {
			n += times
		}
	}
	return n
}

// The power of all servers fails, and one of them boots last. The world fails if any sets a replica aside.
func TestSimulatedPowerCutsSetNothingAside(t *testing.T) { // cluster:I21
	var all tally
	t.Run("seeds", func(t *testing.T) {
		nodetest.Run(t, nodetest.Options{Bare: true, Usual: 40, Part: 10}, func(t *testing.T, bare *nodetest.World) {
			w := newWorld(bare, drawRollbackPlan(bare, 3, 5))
			for _, s := range w.servers {
				s.start()
			}
			w.until(restWithin, w.unsettled)
			w.setFsync(t, []string{"everysec", "everysec", "no"}[w.Rand.IntN(3)])
			r, late := newRollback(t, w), w.servers[w.Rand.IntN(len(w.servers))]
			for range 1 + w.Rand.IntN(12) {
				w.pass(w.upTo(time.Second))
				r.write(w.servers, 6)
			}
			w.forked = true
			for _, s := range r.others(late) {
				s.crash(true)
			}
			w.pass(w.upTo(6 * time.Second)) // its battery lasts longer
			late.crash(true)
			for _, s := range r.others(late) {
				s.start()
			}
			w.pass(5 * time.Second)
			r.write(r.others(late), []int{0, 2, 60}[w.Rand.IntN(3)])
			r.bringBack([]*server{late})
			w.pass(calmTime)
			w.until(restWithin, w.unsettled)
			all.add(w.labels)
		})
	})
	t.Log(all.String())
}

// The other two disks return without some writes, and on new machines, so they see a power cut in each case.
func TestScenarioOnlyTheLastMomentsBeforeAPowerCutMayBeLost(t *testing.T) { // cluster:I21
	simtest.Slow(t)
	for name, tt := range map[string]struct {
		fsync        string
		age          time.Duration // of the first lost write
		power, aside bool          // at the survivor
	}{
		"everysec":               {"everysec", time.Second, true, false},
		"everysec, older writes": {"everysec", 5 * time.Second, true, true},
		"everysec, no power cut": {"everysec", time.Second, false, true},
		"no":                     {"no", 30 * time.Second, true, false},
		"no, older writes":       {"no", 50 * time.Second, true, true},
		"always":                 {"always", time.Second, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
				w.setFsync(t, tt.fsync)
				r, survivor := newRollback(t, w), w.leaderOf(0)
				for _, s := range r.others(survivor) {
					r.images[s] = s.disk.Seen()
				}
				r.write(w.servers, 5)
				w.pass(tt.age)
				r.write(w.servers, 5)
				restored, _ := r.restoreAll()
				w.pass(5 * time.Second) // the time without a majority does not count
				whole := survivor.disk.Seen()
				survivor.crash(tt.power)
				survivor.newDisk(whole)
				for _, s := range restored {
					s.start()
				}
				w.pass(5 * time.Second)
				require.True(t, r.write(restored, 1))
				survivor.start()
				if tt.aside {
					r.check()
					assert.Len(t, survivor.asideFiles(".rdb"), 1)
					return
				}
				w.pass(calmTime)
				w.settle()
				assert.Empty(t, survivor.asideFiles(""))
				assert.NotContains(t, w.findings(survivor), "critical")
				assert.NotZero(t, w.powerCutLosses())
			})
		})
	}
}
