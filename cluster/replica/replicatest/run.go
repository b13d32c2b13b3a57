package replicatest

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/raft"
)

// Run runs a world for each seed, on all cores. A failure prints the seed, the plan and the command that repeats the
// run. A run of one seed also prints the timeline, and with -sim.shrink the fewest faults that still cause the failure.
// With -sim.labels the test fails if no seed has reached a label of want.
func Run(t *testing.T, plan func(seed uint64) Plan, want []string) Tally {
	t.Helper()
	s := &runner{test: t.Name(), plan: plan, labels: map[string]int{}}
	if *simtest.OneSeed != 0 {
		s.run(*simtest.OneSeed)
	} else {
		s.runAll(*simtest.FirstSeed, uint64(simtest.Seeds(0)))
	}
	again := simtest.ReplayCommand(t)
	slices.SortFunc(s.failed, func(a, b *World) int { return cmp.Compare(a.Plan.Seed, b.Plan.Seed) })
	for _, w := range s.failed {
		t.Errorf("%s\n%v\nreplay: %s%d -v", w.fault, w.Plan, again, w.Plan.Seed)
	}
	if *simtest.OneSeed != 0 {
		if len(s.failed) > 0 && *shrink {
			w := Shrink(s.failed[0])
			t.Logf("the fewest faults that still fail:\n%s\n%v", w.fault, w.Plan)
			s.last = w
		}
		if t.Failed() || testing.Verbose() {
			t.Logf("%v\n%s", s.last.Plan, s.last.timeline.draw(timelineShown))
		}
	}
	if testing.Verbose() {
		for _, label := range slices.Sorted(maps.Keys(s.labels)) {
			t.Logf("%8d %s", s.labels[label], label)
		}
	}
	for _, label := range want {
		if *checkLabels && s.labels[label] == 0 {
			t.Errorf("no seed reached: %s", label)
		}
	}
	return s.tally
}

var (
	shrink      = flag.Bool("sim.shrink", false, "with -sim.seed: look for the fewest faults that still cause the failure")
	checkLabels = flag.Bool("sim.labels", false, "fail if no run reaches one of the expected events")
)

// runner runs many seeds and collects their results.
type runner struct {
	test string
	plan func(seed uint64) Plan
	done atomic.Uint64 // seeds that are complete or under way

	mu     sync.Mutex
	tally  Tally
	labels map[string]int
	failed []*World
	last   *World
}

// failuresMax is the number of failures that ends a run.
const failuresMax = 5

// againEvery is the interval of the seeds that run twice, to check that a seed always gives the same run.
const againEvery = 50

func (s *runner) runAll(from, n uint64) {
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := s.done.Add(1); i <= n && s.run(from+i-1); i = s.done.Add(1) {
			}
		})
	}
	workers.Wait()
}

// run runs one seed, and reports whether to continue with further ones.
func (s *runner) run(seed uint64) bool {
	w := RunPlan(s.plan(seed), *simtest.OneSeed != 0)
	simtest.PrintTrace(fmt.Sprintf("%s/seed=%d", s.test, seed), w.Digest())
	if w.fault == "" && (seed%againEvery == 1 || *simtest.OneSeed != 0) {
		if other := RunPlan(s.plan(seed), false); other.Digest() != w.Digest() {
			w.Failf("raft:I25: two runs of the seed differ: %x, then %x", w.Digest(), other.Digest())
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tally.add(w.Tally)
	for label, n := range w.labels {
		s.labels[label] += n
	}
	s.last = w
	if w.fault != "" {
		s.failed = append(s.failed, w)
	}
	return len(s.failed) < failuresMax
}

// Shrink looks for the fewest faults with which a world fails in the same way. It leaves out halves of the list, then
// quarters and so on, and then each kind of network fault.
func Shrink(w *World) *World {
	best := w
	try := func(p Plan) bool {
		other := RunPlan(p, true)
		if other.Kind() != w.Kind() {
			return false
		}
		best = other
		return true
	}
	leaveOut := func(part int) {
		for from := 0; from < len(best.Plan.Faults.Events); {
			p := best.Plan
			p.Faults.Events = slices.Delete(slices.Clone(p.Faults.Events), from, min(from+part, len(p.Faults.Events)))
			if !try(p) {
				from += part
			}
		}
	}
	for part := len(w.Plan.Faults.Events); part > 0; part /= 2 {
		leaveOut(part)
	}
	for n := 0; n != len(best.Plan.Faults.Events); { // a fault may have become unnecessary after others were left out
		n = len(best.Plan.Faults.Events)
		leaveOut(1)
	}
	for _, mild := range []func(*Faults){
		func(f *Faults) { f.Drop = 0 }, func(f *Faults) { f.Duplicate = 0 }, func(f *Faults) { f.Slow = 0 },
		func(f *Faults) { f.Reorder = false }, func(f *Faults) { f.Disconnect = 0 }, func(f *Faults) { f.SyncMax = 100 * time.Microsecond },
	} {
		p := best.Plan
		mild(&p.Faults)
		try(p)
	}
	return best
}

// invariantID finds the name of the broken invariant in a failure.
var invariantID = regexp.MustCompile(`raft:I[0-9]+`)

// Kind returns the kind of a failure: "fails" and the broken invariant, if the failure names one, or "" without a
// failure.
func (w *World) Kind() string {
	if w.fault == "" {
		return ""
	}
	return "fails " + invariantID.FindString(w.fault)
}

// timelineShown is the number of lines that a failure shows of the timeline.
const timelineShown = 3000

// RunPlan runs one world: first with faults, then without them until all groups are at rest.
func RunPlan(p Plan, tracing bool) (w *World) {
	w = NewWorld(p, tracing)
	defer func() {
		if v := recover(); v != nil {
			w.Failf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	w.startAll()
	for _, f := range p.Faults.Events {
		w.sim.After(f.At, func() { w.strike(f) })
	}
	w.run(p.Duration)
	w.peace()
	w.Tally.Virtual = w.now()
	w.judgeHistories()
	w.blackout()
	return
}

// These are the time limits of raft:I26.
const (
	leaderWithin = 5 * 300 * time.Millisecond
	writeWithin  = 10 * 300 * time.Millisecond
	levelWithin  = 20 * time.Second
)

// peace ends all faults and checks raft:I26.
func (w *World) peace() {
	w.healing = true
	w.net.heal()
	clear(w.net.last) // the backlog of a narrow link could hold up new messages for many seconds
	for _, n := range w.nodes {
		n.weather.calm()
		n.calmActors()
		n.clock.set(w.now(), 0, 0)
		n.sim.Pause(0)
	}
	for _, n := range w.nodes {
		if !n.up {
			n.start()
		}
	}
	w.run(4 * time.Second) // pauses and stalls end, messages on the way arrive
	for g := range w.ghosts {
		id := raft.Group(g)
		if !w.until(func() bool { l := w.leader(id); return l != nil && l.view(id).Settled }, leaderWithin) {
			w.Failf("raft:I26: group %d has no leader: %s", g, w.views(id))
		}
	}
	w.repairAll()
	w.lateAnswers()
	w.repairAll()
	w.run(3 * time.Second) // logs delete the entries of removed replicas, so the disks get space again
	for g := range w.ghosts {
		w.write(raft.Group(g))
	}
	w.comeToRest("")
	w.checkLogs()
	w.allLead()
	w.twoFaults()
	w.comeToRest(" after its last faults")
	w.checkFiles()
	w.checkQueues()
}

// comeToRest waits until the world is level. A replica may find old damage only now, and must then be replaced.
func (w *World) comeToRest(when string) {
	if w.until(w.level, levelWithin) {
		return
	}
	if w.rotted != nil {
		w.repairAll()
	}
	if !w.until(w.level, levelWithin) {
		w.Failf("raft:I26: not at rest%s: %s", when, w.unrest())
	}
}

// write commits one write in a group. Time in which a member refuses writes does not count, up to cleanWithin: see
// checkLogs.
func (w *World) write(g raft.Group) {
	for took, refused := time.Duration(0), time.Duration(0); w.fault == "" && took < writeWithin && refused < cleanWithin; {
		began, refuses := w.now(), w.refuses(g)
		if l := w.leader(g); l != nil {
			op := &op{node: l, group: g, of: raft.OfProposal, kind: setOp, value: int64(w.lastOp + 1)}
			if w.submit(op) && w.until(func() bool { return op.result != 0 }, writeWithin) && op.result == raft.Committed {
				return
			}
		}
		w.run(10 * time.Millisecond)
		if refuses {
			refused += w.now() - began
		} else {
			took += w.now() - began
		}
	}
	w.Failf("raft:I26: group %d commits no write: %s%s", g, w.views(g), w.overfull())
}

// repairAll brings all groups to their planned size, as an operator would.
func (w *World) repairAll() {
	for range 200 {
		busy := false
		for g := range w.ghosts {
			id := raft.Group(g)
			if l := w.leader(id); l == nil || w.repair(l, id, l.ghosts[g].m.Configuration()) {
				busy = true
			}
		}
		if !busy || w.fault != "" {
			return
		}
		w.run(100 * time.Millisecond)
	}
	w.Failf("raft:I26: membership is not repaired: %s", w.unrest())
}

// level reports whether no operation is open and all members of each group have applied the same entries.
func (w *World) level() bool { return w.restless() == nil }

// unrest returns the reason why the world is not level.
func (w *World) unrest() string {
	if what := w.restless(); what != nil {
		return what()
	}
	return ""
}

// restless looks for a reason why the world is not level. It returns a function that describes it, or nil.
func (w *World) restless() (what func() string) {
	if len(w.ops) > 0 {
		return func() string {
			return fmt.Sprintf("%d operations are open, the first %+v", len(w.ops), *w.sortedOps()[0])
		}
	}
	for g, ghost := range w.ghosts {
		id := raft.Group(g)
		l := w.leader(id)
		if l == nil {
			return func() string { return fmt.Sprintf("group %d has no leader", g) }
		}
		for _, m := range l.ghosts[g].m.Configuration().Members {
			n := w.nodes[m.Node[0]-1]
			if s := n.register(id); n.id != m.Node || s == nil || s.at != ghost.known() || n.view(id).Self != m.Replica {
				return func() string {
					return fmt.Sprintf("group %d: n%d has not applied all of %d entries: %s", g, n.i, ghost.known(), w.views(id))
				}
			}
		}
	}
	return nil
}

// overfull describes the entries that logs above their budget cannot delete.
func (w *World) overfull() (s string) {
	for _, n := range w.nodes {
		for g := range w.ghosts {
			if v := n.view(raft.Group(g)); n.log.Overfull() && v.Floor < v.Last {
				s += fmt.Sprintf("\n  n%d keeps entries of group %d: %s", n.i, g, w.views(raft.Group(g)))
			}
		}
	}
	return s
}

// views describes a group on all nodes.
func (w *World) views(g raft.Group) (s string) {
	for _, n := range w.nodes {
		v := n.view(g)
		at := raft.Index(0)
		if r := n.register(g); r != nil {
			at = r.at
		}
		s += fmt.Sprintf("\n  n%d up %v log %d of %d %x: %v %x term %d leader %x vote %x last %d durable %d commit %d applied %d state %d floor %d config %d doubt %d refuses %v installing %v",
			n.i, n.up, n.log.Bytes(), n.log.Budget(), n.id[:2], v.Role, v.Self, v.Term, v.Leader, v.Vote, v.Last, v.Durable, v.Commit, v.Applied, at, v.Floor, v.Version, v.Doubt, v.Refuses, v.Installing)
	}
	return s
}

// judgeHistories checks for each key that the answers to all clients are linearizable.
func (w *World) judgeHistories() {
	for _, g := range w.ghosts {
		byKey := map[uint16][]Call{}
		for _, op := range g.called {
			c := Call{Called: op.called, Ended: op.ended, Kind: CallKind(op.kind), Value: op.value, Answer: op.answer, Known: op.answered}
			_, took := g.commands[op.id]
			switch {
			case op.of == raft.OfRead && op.result != raft.Committed:
				continue
			case op.of == raft.OfProposal && op.result != raft.Committed && !took:
				continue // all replicas are level, so a command that none has applied has no effect
			}
			byKey[op.key] = append(byKey[op.key], c)
		}
		for _, key := range slices.Sorted(maps.Keys(byKey)) {
			switch calls := byKey[key]; Linearizable(calls) {
			case NotLinearizable:
				w.Failf("group %d: the history of key %d is not linearizable: %d calls", g.id, key, len(calls))
			case TooLong:
				w.sometimes("history too long for the search")
			default:
				w.sometimes("history judged")
			}
		}
	}
}
