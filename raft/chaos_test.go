package raft

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"duva/actor/sim/simtest"
)

var (
	seeds    = flag.Int("raft.seeds", 50, "chaos: how many seeds")
	seed     = flag.Uint64("raft.seed", 0, "chaos: this seed alone, with a trace")
	fromSeed = flag.Uint64("raft.from", 1, "chaos: the first seed")
)

// TestChaos runs groups under random faults and checks the invariants after each step. At the end the faults stop,
// and all replicas must reach one state. To repeat a run: go test ./raft -run Chaos -raft.seed=n
func TestChaos(t *testing.T) {
	if *seed != 0 {
		chaos(t, *seed, true)
		return
	}
	for s := range uint64(simtest.Rounds(*seeds)) {
		if !t.Run(fmt.Sprint(*fromSeed+s), func(t *testing.T) { chaos(t, *fromSeed+s, false) }) {
			t.Fatalf("go test ./raft -run Chaos -raft.seed=%d", *fromSeed+s)
		}
	}
}

// TestAmnesia cuts the power of any number of nodes under a weak fsync policy. Acknowledged writes may be lost then.
// But no term may have two leaders, no replica may vote twice, and replicas that have not halted must agree in the
// end. To repeat a run: go test ./raft -run Amnesia -raft.seed=n
func TestAmnesia(t *testing.T) {
	last := uint64(simtest.Rounds(*seeds)) / 2
	if *seed != 0 {
		*fromSeed, last = *seed, 1
	}
	halted := 0
	for s := *fromSeed; s < *fromSeed+last; s++ {
		if !t.Run(fmt.Sprint(s), func(t *testing.T) { halted += amnesia(t, s) }) {
			t.Fatalf("go test ./raft -run Amnesia -raft.seed=%d", s)
		}
	}
	t.Log(halted, "replicas halted")
}

func amnesia(t *testing.T, number uint64) (halted int) {
	r := rand.New(rand.NewPCG(number, 5))
	w := newWorld(t, plan{voters: []int{1, 2, 3, 3, 3, 5}[r.IntN(6)], seed: number, options: chaosConfig(r)})
	w.verbose, w.amnesia = *seed != 0, true
	for range 150 {
		w.run(Time(r.Int64N(int64(40 * Millisecond))))
		n := w.nodes[r.IntN(len(w.nodes))]
		switch k := r.IntN(40); {
		case !n.up:
			if k < 20 {
				n.start()
			}
		case k == 0:
			for _, n := range w.nodes {
				if n.up && r.IntN(4) > 0 {
					n.forget(r)
				}
			}
			w.run(Time(r.Int64N(int64(5000 * Millisecond))))
		case k == 1:
			n.forget(r)
		case k == 2:
			w.isolate(n.i)
		case k < 6:
			w.heal()
		default:
			n.propose(fmt.Sprint("v", w.nextID))
		}
	}
	w.heal()
	for _, n := range w.nodes {
		if !n.up {
			n.start()
		}
	}
	w.run(10_000 * Millisecond)
	halted = w.halted()
	if halted == 0 {
		w.commit("the end")
		w.level()
	}
	return halted
}

func (w *world) halted() (n int) {
	for _, x := range w.nodes {
		if x.up && x.m.role == Halted {
			n++
		}
	}
	return n
}

// forget simulates a power failure that loses up to six Saves, but no change of term or vote, and no Votes doubt: the log
// syncs these at once under every policy.
func (n *node) forget(r *rand.Rand) {
	past, now := n.past, n.disk.clone()
	n.crash(0)
	if len(past) > 0 {
		old := past[r.IntN(len(past))]
		if old.self == now.self && old.hard.Term == now.hard.Term && old.hard.Vote == now.hard.Vote && old.floor.Index == now.floor.Index &&
			now.doubt.Kind != Votes {
			n.disk = old
		}
	}
	if n.disk.doubt.Kind == NoDoubt {
		n.disk.doubt = Doubt{Kind: Tail, From: n.disk.last() + 1, To: n.disk.last() + 100, Cause: "power cut"}
	}
}

// faults holds the probability of each kind of fault, drawn for each seed.
type faults struct {
	loss, double, slow float64
	crash, part        float64
	members, hand      float64
	disk, power, hints float64
	damage             float64
}

func chaosConfig(r *rand.Rand) Options {
	c := Options{Lease: r.IntN(3) == 0, Window: []int{1, 2, 3, 8}[r.IntN(4)]}
	c.AppendBytes = []int{100, 300, 2000, 1 << 20}[r.IntN(4)]
	c.SnapshotBytes = []int{500, 1500, 5000, 1 << 20}[r.IntN(4)]
	c.CacheBytes = []int{1, 500, 1 << 20}[r.IntN(3)]
	c.TailBytes = []int{2000, 1 << 20}[r.IntN(2)]
	c.PostponedMax, c.ReadsMax = []int{1, 5, 0}[r.IntN(3)], []int{2, 10, 0}[r.IntN(3)]
	c.RunsMax, c.RoundsMax, c.ChunkWindow = []int{1, 2, 0}[r.IntN(3)], r.IntN(4), []int{1, 2, 3, 8}[r.IntN(4)]
	c.Guards, c.Release, c.Frugal = r.IntN(4) > 0, uint64(r.IntN(2)), r.IntN(2) == 0
	if r.IntN(3) == 0 {
		c.Whims = Whims(r.IntN(16))
	}
	if r.IntN(2) == 0 {
		c.Lag, c.Frugal, c.Announce = Time(1+r.IntN(10))*Millisecond, true, r.IntN(2) == 0
		if !c.Announce {
			c.BatchBytes = 500 * r.IntN(4)
		}
	}
	return c
}

func draw(r *rand.Rand) faults {
	rate := func(most float64) float64 {
		if r.IntN(2) == 0 {
			return 0
		}
		return most * r.Float64()
	}
	return faults{
		loss: rate(0.2), double: rate(0.2), slow: rate(0.3), crash: rate(0.03), part: rate(0.05),
		members: rate(0.1), hand: rate(0.03), disk: rate(0.05), power: rate(0.03), hints: rate(0.1),
		damage: rate(0.01),
	}
}

func chaos(t *testing.T, seed uint64, verbose bool) {
	r := rand.New(rand.NewPCG(seed, 2))
	w := newWorld(t, plan{voters: 1 + r.IntN(5), spares: r.IntN(3), seed: seed, options: chaosConfig(r)})
	w.verbose = verbose
	f := draw(r)
	for _, n := range w.nodes {
		n.offset = Time(r.Int64N(int64(1000 * Millisecond)))
		if r.IntN(2) == 0 {
			n.rate += Time(r.IntN(11)) - 5 // the speeds of two clocks differ by 10 per mille at most, as Options.LeaseDrift allows
		}
		n.crash(0)
		n.start()
	}
	reorder := r.IntN(2) == 0
	w.latency = func(from, to *node, m *Message) Time {
		if r.Float64() < f.loss {
			return Never
		}
		d := Millisecond
		if reorder {
			d += Time(r.Int64N(int64(5 * Millisecond)))
		}
		if r.Float64() < f.slow {
			d += Time(r.Int64N(int64(400 * Millisecond)))
		}
		return d
	}
	w.twice = func() bool { return r.Float64() < f.double }
	for range 400 {
		w.run(Time(r.Int64N(int64(30 * Millisecond))))
		w.mischief(r, f)
		if seed%2 == 0 {
			w.compareAtRandom(r)
		}
	}
	w.latency = func(*node, *node, *Message) Time { return Millisecond }
	w.twice = func() bool { return false }
	w.heal()
	w.cfg.Whims = 0
	for _, n := range w.nodes {
		n.fsync = Millisecond / 5
		if n.up {
			n.m.cfg.Whims = 0
			n.flush()
			n.step(Input{Kind: InDisk, Disk: DiskWell})
			n.step(Input{Kind: InDisk, Disk: DiskRoom})
		} else {
			n.start()
		}
		if n.halted != nil {
			w.fail("n%d halted: %v %+v", n.i, n.halted.Kind, *n.halted)
		}
	}
	w.endRepairs()
	w.run(1500 * Millisecond)
	for w.settled().removeLost() {
		w.run(500 * Millisecond)
	}
	w.commit("the end")
	w.level()
	w.run(1500 * Millisecond)
	for id, of := range w.open {
		w.fail("raft:I18: request %d (%v) has no outcome", id, of)
	}
}

// mischief makes a few random requests and faults.
func (w *world) mischief(r *rand.Rand, f faults) {
	n := w.nodes[r.IntN(len(w.nodes))]
	l := w.leader()
	if l != nil && r.IntN(2) == 0 {
		n = l
	}
	strike := func(p float64) bool { return r.Float64() < p }
	if !n.up {
		if strike(0.2) {
			n.start()
		}
		return
	}
	for range r.IntN(4) {
		n.propose(fmt.Sprint("v", w.nextID, "-", n.i))
	}
	if r.IntN(2) == 0 {
		n.read()
		if w.cfg.Lease {
			n.step(Input{Kind: InLease})
		}
	}
	if strike(f.crash) {
		n.crash(r.IntN(3))
		return
	}
	if strike(f.power) && w.weakCut(n, r) {
		return
	}
	if strike(f.damage) && w.spare(n) {
		n.crash(0)
		n.disk.doubt = Doubt{Kind: Votes, Cause: "damage"}
		return
	}
	if strike(f.hints) {
		n.step(Input{Kind: InPeer, Peer: PeerEvent{PeerEventKind(1 + r.IntN(int(PeerLeaves))), w.nodes[r.IntN(len(w.nodes))].node}})
	}
	if strike(f.disk / 2) {
		n.step(Input{Kind: InDisk, Disk: []DiskEvent{DiskWell, DiskStalled, DiskFull, DiskRoom}[r.IntN(4)]})
	}
	if strike(f.disk) {
		n.fsync = []Time{Millisecond / 5, 20 * Millisecond, 200 * Millisecond, Millisecond / 5}[r.IntN(4)]
	}
	if strike(f.hand) {
		n.transfer(0)
	}
	if strike(f.part) {
		a, b := r.IntN(len(w.nodes)), r.IntN(len(w.nodes))
		switch r.IntN(5) {
		case 0:
			w.isolate(a)
		case 1:
			w.oneWay(a, b)
		case 2:
			w.cut(a, b)
		default:
			w.heal()
		}
	}
	if l != nil && l.up && strike(f.members) {
		w.randomChange(r, l)
	}
	if l != nil && l.up && strike(0.2) {
		l.removeLost()
	}
}

// weakCut simulates a power failure under a weak fsync policy: the node loses its last Saves although they were
// reported as durable, but no change of term or vote. Only one node at a time is in doubt, because the group can
// spare no more.
func (w *world) weakCut(n *node, r *rand.Rand) bool {
	if !w.spare(n) || len(n.past) == 0 {
		return false
	}
	old := n.past[r.IntN(len(n.past))]
	if old.self != n.disk.self || old.hard.Term != n.disk.hard.Term || old.hard.Vote != n.disk.hard.Vote || old.floor.Index != n.disk.floor.Index {
		return false
	}
	n.crash(0)
	n.disk, n.past = old, nil
	n.disk.doubt = Doubt{Kind: Tail, From: old.last() + 1, To: old.last() + 100, Cause: "power cut"}
	return true
}

// spare reports whether the group can do without n for ever. No replica may hold an uncommitted configuration, not even
// one that the leader has replaced: while its holder has not learned that, it may count on other voters than the rest.
func (w *world) spare(n *node) bool {
	l := w.leader()
	if l == nil || l.m.config().voters() < 3 || n.disk.self == 0 {
		return false
	}
	for _, o := range w.nodes {
		if o.disk.doubt.Kind != NoDoubt || o.up && o.m.config().Version > l.m.commit {
			return false
		}
		for i := range o.disk.entries {
			if e := &o.disk.entries[i]; e.Kind == ConfigEntry && e.Index > l.m.commit {
				return false
			}
		}
	}
	return true
}

// removeLost removes a lost member, as the cluster does. It reports whether there was one.
func (n *node) removeLost() bool {
	for _, s := range n.m.Members(nil) {
		if s.Lost {
			n.change(Change{Base: n.m.config().Version, Kind: Remove, Replica: s.Replica})
			return true
		}
	}
	return false
}

// randomChange makes a random membership change that leaves at least one member.
func (w *world) randomChange(r *rand.Rand, l *node) {
	c := l.m.config()
	v := c.Members[r.IntN(len(c.Members))]
	for _, n := range w.nodes {
		if n.disk.doubt.Kind == Votes {
			return // only its replacement is allowed now: a majority of the others must stay alive
		}
	}
	switch r.IntN(3) {
	case 0:
		l.change(Change{Base: c.Version, Kind: AddLearner, Node: w.nodes[r.IntN(len(w.nodes))].node})
	case 1:
		l.change(Change{Base: c.Version, Kind: Promote, Replica: v.Replica})
	default:
		if len(c.Members) > 2 || !v.Voter {
			l.change(Change{Base: c.Version, Kind: Remove, Replica: v.Replica})
		}
	}
}
