package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// fakeJournal takes the place of the log of a node that stands alone. It is slow, and refuses entries for a while.
type fakeJournal struct{ *fakeCluster }

func (fakeJournal) Complete() bool           { return true }
func (fakeJournal) Filled()                  {}
func (fakeJournal) Rewrite() bool            { return true }
func (fakeJournal) Void() error              { return nil }
func (fakeJournal) Retire() bool             { return true }
func (fakeJournal) End(done func())          { done() }
func (fakeJournal) Delete() error            { return nil }
func (fakeJournal) Facts() node.JournalFacts { return node.JournalFacts{} }

func withSlowLog(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	return startSlowLog(sys, cfg, ports).node
}

func startSlowLog(sys *actor.System, cfg *config.Config, ports node.Ports) *fakeCluster {
	c := &fakeCluster{sys: sys, shards: make([]*fakeLog, node.Whole+1), busy: 20, elsewhere: 20, lost: 100}
	c.shards[node.Whole] = &fakeLog{}
	c.self = actor.Spawn[func()](sys, "log", 1<<16, c)
	ports.Journal = fakeJournal{c}
	c.node = node.New(sys, cfg, ports)
	c.self.Tell(func() { c.lead(node.Whole, true) })
	return c
}

// A node keeps all its promises while its writes wait for a log.
func TestSimulatedJournalKeepsItsPromises(t *testing.T) {
	o := nodetest.Options{SettingsOf: nodetest.Settings, Part: 10, Node: withSlowLog}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.SweepDelay = time.Second // deletions wait for the log
		load := w.Start(plan)
		load.Finish()
		t.Log(load.Tally())
	})
}

// CLIENT PAUSE and DEBUG RELOAD wait for the writes that are in the log already.
func TestPausesAndReloadsWaitForTheJournal(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--enable-debug-command", "yes"}, Part: 25, Node: withSlowLog}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const writes = 300
		var list [][]string
		for range writes {
			list = append(list, []string{"INCR", "n"})
		}
		all := []*nodetest.Pipeline{w.PingPong(list...), w.PingPong(list...), w.PingPong(list...)}
		d := w.Direct()
		for i := range 6 {
			w.RunFor(w.UpTo(20 * time.Millisecond))
			if i%2 == 0 {
				require.Equal(t, "OK", d.Text("DEBUG", []string{"RELOAD", "LOADAOF"}[w.Rand.IntN(2)]))
				continue
			}
			require.Equal(t, "OK", d.Text("CLIENT", "PAUSE", "50", "WRITE"))
			before := d.Text("GET", "n")
			w.RunFor(40 * time.Millisecond)
			require.Equal(t, before, d.Text("GET", "n"), "a write changes a key during a pause")
		}
		for _, p := range all {
			p.Wait()
		}
		require.Equal(t, strconv.Itoa(3*writes), d.Text("GET", "n"))
		assert.Contains(t, d.Text("DEBUG", "RELOAD", "NOSAVE"), "would contradict the log")
		assert.Contains(t, d.Text("DEBUG", "POPULATE", "1"), "without a log")
	})
}

// A full disk refuses writes as Redis does, and INFO shows it until an entry is written again.
func TestAFullDiskRefusesWritesAlone(t *testing.T) {
	var log *fakeCluster
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		log = startSlowLog(sys, cfg, ports)
		return log.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		status := func() string {
			_, after, _ := strings.Cut(d.Text("INFO", "persistence"), "aof_last_write_status:")
			return strings.Fields(after)[0]
		}
		require.Equal(t, "OK", d.Text("SET", "k", "v"))
		log.full = true
		assert.Equal(t, []string{"-MISCONF Errors writing to the AOF file: No space left on device", `"v"`}, w.Pipeline([]string{"SET", "k", "w"}, []string{"GET", "k"}).Wait())
		assert.Equal(t, "err", status())
		log.full = false
		require.Equal(t, "OK", d.Text("SET", "k", "w"))
		assert.Equal(t, "ok", status())
	})
}

// PFCOUNT is no write, so the log does not contain it. It must not change the value then, or a restart returns other bytes.
func TestPFCountChangesNothingBesideALog(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Node: withSlowLog}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		require.Equal(t, int64(1), d.Int("PFADD", "k", "a", "b"))
		before := d.Text("GET", "k")
		require.Equal(t, int64(2), d.Int("PFCOUNT", "k"))
		assert.Equal(t, before, d.Text("GET", "k"))
	})
}
