package nodetest

import (
	"fmt"
	"runtime/debug"
	"testing"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/config"
)

// Options configure Run. The zero value gives a node with the default settings.
type Options struct {
	// Settings are the settings of the node as flags, such as "--shards", "4".
	Settings []string

	// SettingsOf returns further settings for a seed. It may be nil.
	SettingsOf func(seed uint64) []string

	// Bare worlds have no node. The test starts its own, and connects to them with World.Line.
	Bare bool

	// Cores is the number of cores that the node uses. 0 draws it from the seed.
	Cores int

	// Node creates the node; nil means node.New. Tests of package node create nodes with fake owners here.
	Node func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node

	// Crashes allows actors to panic. World.Panics then lists the panics, and they do not fail the test.
	Crashes bool

	// Sharing serves all peers of every other world in one lane, which runs their short commands in shared rounds.
	Sharing bool

	// Seeds is the largest number of seeds to run; 0 sets no limit below -sim.seeds. If Part is not 0, only one in
	// Part of the seeds of -sim.seeds runs.
	Seeds, Part int

	// Usual is the number of seeds without -sim.seeds; 0: 10.
	Usual int

	// Varies says that replies may differ between two runs of a seed, so the run prints no hash for .ci/traces.
	Varies bool
}

// repeatOneIn is the share of seeds that run a second time, to check that they repeat exactly: one in sixteen, beginning with seed 8.
// Tests with fewer seeds run each of them once.
const repeatOneIn = 16

// Run runs f in a new world for each seed, as parallel subtests. A subtest fails if f or a check of the world fails,
// and prints the command that repeats its seed.
func Run(t *testing.T, o Options, f func(t *testing.T, w *World)) {
	t.Helper()
	replay := simtest.ReplayCommand(t)
	all := t
	run := func(t *testing.T, seed uint64) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Parallel()
			if simtest.EndsEarly(all) {
				t.SkipNow()
			}
			sum := runSeed(t, o, seed, replay, f)
			if !o.Varies {
				simtest.PrintTrace(t.Name(), sum)
			}
			if seed%repeatOneIn == repeatOneIn/2 && !t.Failed() {
				if other := runSeed(t, o, seed, replay, f); other != sum {
					t.Errorf("the second run of the seed differs: digest %x, then %x\nreplay: %s%d -v", sum, other, replay, seed)
				}
			}
		})
	}
	if *simtest.OneSeed != 0 {
		run(t, *simtest.OneSeed)
		return
	}
	n := simtest.Seeds(o.Usual)
	if o.Part > 0 {
		n = max(1, n/o.Part)
	}
	if o.Seeds > 0 {
		n = min(n, o.Seeds)
	}
	runAll(t, *simtest.FirstSeed, uint64(n), run)
}

// waitingMax is the largest number of subtests that wait for their turn, each with a goroutine. More seeds run in groups of this size.
const waitingMax = 1000

// runAll calls run for n seeds.
func runAll(t *testing.T, first, n uint64, run func(t *testing.T, seed uint64)) {
	if n > waitingMax {
		for from, end := first, first+n; from < end; from += waitingMax {
			t.Run(fmt.Sprintf("from=%d", from), func(t *testing.T) { runAll(t, from, min(waitingMax, end-from), run) })
		}
		return
	}
	for i := range n {
		run(t, first+i)
	}
}

// runSeed runs one seed and returns the digest of what happened.
func runSeed(t *testing.T, o Options, seed uint64, replay string, f func(t *testing.T, w *World)) uint64 {
	w := newWorld(seed, o)
	w.tracing = *simtest.OneSeed != 0
	defer func() {
		if v := recover(); v != nil {
			w.Failf("panic: %v\n%s", v, debug.Stack())
		}
		if w.fault != "" {
			t.Errorf("seed %d, at %v: %s", seed, w.Elapsed(), w.fault)
		}
		if w.tracing && (t.Failed() || testing.Verbose()) {
			t.Log(w.Trace())
		}
		if t.Failed() {
			t.Logf("replay: %s%d -v", replay, seed)
		}
	}()
	f(t, w)
	if !o.Bare {
		w.checkSums()
		w.checkFiles()
	}
	return w.Digest()
}
