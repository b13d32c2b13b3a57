package raft

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// world simulates a group in one goroutine: machines, their disks, and a network between them. It checks invariants
// after each step.
type world struct {
	t      testing.TB
	cfg    Options
	rng    *rand.Rand
	now    Time
	nodes  []*node
	events []event
	count  int

	latency  func(from, to *node, msg *Message) Time // Never: the message is lost
	twice    func() bool                             // the message arrives twice
	cutLinks map[[2]int]bool                         // from, to

	// What has happened, for the invariants.
	leaders   map[Term]string      // replica and life
	votes     map[string]ReplicaID // "replica/term" -> candidate
	chains    map[[2]uint64]uint64 // (index, term) -> chain
	committed []Entry              // [i-1]: entry i, once a replica has applied it
	when      []Term               // [i-1]: the term in which entry i was first applied
	known     Index                // highest commit index seen so far
	asked     map[uint64]Index     // read -> known when the read was asked
	open      map[uint64]OutcomeOf // requests without an outcome
	outcomes  map[uint64]Outcome
	proposed  map[string]uint64 // data -> id
	leased    int               // how often checkFollowerLeases has met a holder
	nextID    uint64
	trace     []string
	verbose   bool
	amnesia   bool // more nodes may lose data than the group can spare, so committed entries may be lost
}

type event struct {
	at  Time
	seq int
	do  func()
}

type node struct {
	w      *world
	i      int
	node   NodeID
	life   uint64
	up     bool
	m      *Machine
	out    Output
	wake   Time
	disk   image
	unsent []Outgoing
	unsave []*Save       // in order, not durable yet
	past   []image       // the disk before its last Saves: a power failure under a weak fsync policy may restore one
	ends   map[Seq]Index // end of the log on disk after each Save of this life
	fsync  Time          // how long a Save takes; Never: until flush
	state  []string
	files  map[Index]*file
	halted *Evidence
	skew   uint64 // is added to its next digest
	sticky View
	rate   Time // speed of its clock, in per mille
	offset Time
}

// clock returns the time on the node's own clock. world returns the simulated time at which that clock will show t.
func (n *node) clock() Time { return n.w.now/1000*n.rate + n.offset }
func (n *node) world(t Time) Time {
	if t == Never {
		return Never
	}
	return ((t-n.offset)/n.rate + 1) * 1000
}

// image is the content of a disk, as recovery finds it.
type image struct {
	self, tombstone ReplicaID
	hard            Hard
	floor           Point
	entries         []Entry
	snap            *SnapRef
	history         []Run
	doubt           Doubt
}

type file struct {
	ref    SnapRef
	state  []string
	chunks [][]byte
}

func (d *image) last() Index { return d.floor.Index + Index(len(d.entries)) }

func (d image) clone() image {
	d.entries = slices.Clone(d.entries)
	return d
}

func (d *image) apply(s *Save) {
	if s.Reset != nil {
		d.floor, d.entries, d.self, d.snap = *s.Reset, nil, s.Reset.Self, nil
		if s.Reset.Index == 0 {
			d.doubt = Doubt{}
		}
	}
	if s.Truncate != nil {
		d.entries = d.entries[:*s.Truncate-d.floor.Index]
	}
	d.entries = append(d.entries, s.Entries...)
	if s.Snap != nil {
		d.snap, d.history = s.Snap, s.History
		if s.Snap.Index > d.floor.Index {
			d.entries = slices.Clone(d.entries[s.Snap.Index-d.floor.Index:])
			d.floor = s.Snap.point(d.self)
		}
	}
	if s.Doubt != nil {
		d.doubt = *s.Doubt
	}
	if s.Drop {
		*d = image{tombstone: s.Tombstone}
	}
	d.hard = s.Hard
}

func (d *image) boot(b Boot) Boot {
	b.Self, b.Tombstone, b.Hard, b.Floor, b.Snap, b.Doubt = d.self, d.tombstone, d.hard, d.floor, d.snap, d.doubt
	if d.snap != nil {
		b.History = d.history
	}
	term := d.floor.Term
	for i := range d.entries {
		e := &d.entries[i]
		if e.Term != term {
			b.Runs = append(b.Runs, Run{e.Term, e.Index})
			term = e.Term
		}
		if e.Kind == ConfigEntry {
			c, err := ParseConfiguration(e.Data)
			if err != nil {
				panic(err)
			}
			b.Configs = append(b.Configs, c)
		}
	}
	return b
}

func nodeID(i int) NodeID { return NodeID{byte(i + 1)} }

var testFence = Fence{Repl: [20]byte{'r'}, Group: 7}

// plan describes a simulated group.
type plan struct {
	voters  int
	spares  int // further nodes, without a replica at first
	seed    uint64
	options Options
}

// newWorld starts the nodes of a simulated group.
func newWorld(t testing.TB, p plan) *world {
	w := &world{
		t: t, cfg: p.options, rng: rand.New(rand.NewPCG(p.seed, 1)), leaders: map[Term]string{}, votes: map[string]ReplicaID{}, chains: map[[2]uint64]uint64{},
		asked: map[uint64]Index{}, open: map[uint64]OutcomeOf{}, outcomes: map[uint64]Outcome{}, proposed: map[string]uint64{},
		cutLinks: map[[2]int]bool{},
	}
	w.latency = func(*node, *node, *Message) Time { return Millisecond }
	w.twice = func() bool { return false }
	var ids []NodeID
	for i := range p.voters {
		ids = append(ids, nodeID(i))
	}
	for i := range p.voters + p.spares {
		n := w.newNode(i)
		if i < p.voters {
			n.disk = image{self: ReplicaID(i + 1), floor: Origin(ReplicaID(i+1), ids...)}
		}
		w.nodes = append(w.nodes, n)
		n.start()
	}
	return w
}

func (w *world) newNode(i int) *node {
	return &node{w: w, i: i, node: nodeID(i), files: map[Index]*file{}, fsync: Millisecond / 5, rate: 1000}
}

func (w *world) at(d Time, do func()) {
	w.count++
	w.events = append(w.events, event{w.now + d, w.count, do})
}

func (w *world) logf(format string, args ...any) {
	if w.verbose {
		w.trace = append(w.trace, fmt.Sprintf("%9.3f ", float64(w.now)/1e6)+fmt.Sprintf(format, args...))
	}
}

// run simulates the next d.
func (w *world) run(d Time) {
	end := w.now + d
	for steps := 0; w.next(end); steps++ {
		if steps > 5_000+int(d/Millisecond)*50 {
			w.fail("%d steps in %d simulated ns: the group never rests", steps, d)
		}
	}
	w.now = end
}

// until runs the simulation until cond holds, for 30 simulated seconds at most.
func (w *world) until(what string, cond func() bool) {
	end := w.now + 30_000*Millisecond
	for !cond() {
		if !w.next(end) {
			w.fail("still not true after 30 s: %s", what)
		}
	}
}

// next handles the earliest event or deadline up to end, and reports whether there was one. Events come before
// deadlines.
func (w *world) next(end Time) bool {
	best := -1
	for i := range w.events {
		if e := &w.events[i]; best < 0 || e.at < w.events[best].at || e.at == w.events[best].at && e.seq < w.events[best].seq {
			best = i
		}
	}
	var sleeper *node
	for _, n := range w.nodes {
		if n.up && (sleeper == nil || n.wake < sleeper.wake) {
			sleeper = n
		}
	}
	if best >= 0 && (sleeper == nil || w.events[best].at <= sleeper.wake) {
		e := w.events[best]
		if e.at > end {
			return false
		}
		w.events[best] = w.events[len(w.events)-1]
		w.events = w.events[:len(w.events)-1]
		w.now = max(w.now, e.at)
		e.do()
		return true
	}
	if sleeper == nil || sleeper.wake > end {
		return false
	}
	w.now = max(w.now, sleeper.wake)
	sleeper.step(Input{Kind: InWake})
	return true
}

func (w *world) fail(format string, args ...any) {
	w.t.Helper()
	for _, n := range w.nodes {
		if n.m != nil {
			w.t.Logf("n%d up=%v view=%+v conf=%v", n.i, n.up, n.m.View(), n.m.config().Members)
			w.logf("   peers %+v\n   snap %+v", n.m.lead.peers, n.m.snap)
		}
	}
	for _, line := range w.trace[max(0, len(w.trace)-400):] {
		w.t.Log(line)
	}
	w.t.Fatalf("%.3f ms: "+format, append([]any{float64(w.now) / 1e6}, args...)...)
}

// start starts a node from its disk.
func (n *node) start() {
	n.life++
	n.up = true
	b := n.disk.boot(Boot{Now: n.clock(), Seed: uint64(n.i)*1000 + n.life + n.w.rng.Uint64N(1e6), Fence: testFence, Node: n.node, Life: n.life})
	n.m = New(n.w.cfg, b)
	n.state, n.past, n.ends = nil, nil, map[Seq]Index{0: n.disk.last()}
	if f := n.files[n.disk.floor.Index]; n.disk.floor.Index > 0 {
		if f == nil || !f.ref.same(n.disk.snap) {
			n.w.fail("n%d: there is no snapshot file for index %d, where its log begins", n.i, n.disk.floor.Index)
		}
		n.install(SnapOrder{Ref: *n.disk.snap})
	}
	n.w.logf("n%d starts life %d term %d last %d commit %d", n.i, n.life, n.disk.hard.Term, n.disk.last(), n.disk.hard.Commit)
	n.step(Input{Kind: InWake})
}

// crash stops a node. Of the Saves that are not durable yet, the first survive ones reach the disk.
func (n *node) crash(survive int) {
	for _, s := range n.unsave[:min(survive, len(n.unsave))] {
		n.disk.apply(s)
	}
	n.w.logf("n%d crashes, %d of %d saves survive", n.i, min(survive, len(n.unsave)), len(n.unsave))
	n.up, n.unsave, n.unsent, n.m = false, nil, nil, nil
	n.w.forget(n)
}

// forget closes the requests of a crashed node, which get no outcome.
func (w *world) forget(n *node) {
	for id := range w.open {
		if id%uint64(len(w.nodes)) == uint64(n.i) {
			delete(w.open, id)
		}
	}
}

// id returns the id of a new request at n. The node can be computed from the id.
func (w *world) id(n *node, of OutcomeOf) uint64 {
	w.nextID++
	id := w.nextID*uint64(len(w.nodes)) + uint64(n.i)
	w.open[id] = of
	return id
}

func (n *node) propose(data string) uint64 {
	id := n.w.id(n, OfProposal)
	n.w.proposed[data] = id
	n.step(Input{Kind: InPropose, Propose: []Proposal{{ID: id, Data: []byte(data), Sum: crc32c([]byte(data))}}})
	return id
}

func (n *node) read() uint64 {
	id := n.w.id(n, OfRead)
	n.w.asked[id] = n.w.known
	n.step(Input{Kind: InRead, Read: []Read{{ID: id}}})
	return id
}

func (n *node) change(c Change) uint64 {
	c.ID = n.w.id(n, OfChange)
	n.step(Input{Kind: InChange, Change: c})
	return c.ID
}

func (n *node) transfer(to ReplicaID) uint64 {
	id := n.w.id(n, OfTransfer)
	n.step(Input{Kind: InTransfer, Transfer: Transfer{id, to}})
	return id
}

// step steps the machine and carries out the resulting work.
func (n *node) step(in Input) {
	if !n.up {
		return
	}
	w := n.w
	n.m.Step(n.clock(), &in, &n.out)
	out := &n.out
	n.wake = max(w.now, n.world(out.Wake))
	if v := out.View; v.Role != n.sticky.Role || v.Term != n.sticky.Term || v.Self != n.sticky.Self {
		w.logf("n%d is %v %x in term %d, leader %x", n.i, v.Role, v.Self, v.Term, v.Leader)
		n.sticky = v
	}
	if out.Halt != nil {
		h := *out.Halt
		n.halted = &h
		w.logf("n%d halts: %v %+v", n.i, h.Kind, h)
	}
	if out.Save != nil {
		s := out.Save.Clone()
		n.unsave = append(n.unsave, s)
		if s.Reset != nil && s.Reset.Index == 0 || s.Drop {
			n.state = nil
		}
		if n.fsync != Never {
			n.saveLater(s.Seq)
		}
	}
	for i := range out.Send {
		o := out.Send[i]
		o.Message = o.Message.Clone()
		if o.After == 0 {
			o.After = n.m.disk.saved
		}
		n.unsent = append(n.unsent, o)
	}
	n.carryOut()
	w.check(n)
	n.release()
}

func (n *node) carryOut() {
	w, out, life := n.w, &n.out, n.life
	if span := out.Apply; span.From != span.To {
		ents := n.entries(span)
		for _, e := range ents {
			w.applies(n, e)
		}
		w.at(Millisecond/20, func() {
			if n.life == life {
				n.step(Input{Kind: InApplied, Applied: span.To})
			}
		})
	}
	for _, o := range out.Done {
		w.answer(n, o)
	}
	for _, l := range out.Load {
		w.at(Millisecond/5, func() {
			if n.life == life && n.up {
				n.step(Input{Kind: InLoaded, Loaded: n.load(l)})
			}
		})
	}
	for _, o := range out.Snap {
		n.snapOrder(o)
	}
}

// entries returns entries to be applied, from memory or from disk.
func (n *node) entries(s Span) []Entry {
	if ents, ok := n.m.Entries(s); ok {
		return ents
	}
	d := n.disk.clone()
	for _, s := range n.unsave {
		d.apply(s)
	}
	if s.From < d.floor.Index || s.To > d.last() {
		n.w.fail("n%d: %v is not in the log %d..%d", n.i, s, d.floor.Index, d.last())
	}
	return d.entries[s.From-d.floor.Index : s.To-d.floor.Index]
}

func (n *node) load(l LoadOrder) Loaded {
	d := &n.disk
	if l.After < d.floor.Index || l.After >= d.last() {
		return Loaded{After: l.After}
	}
	chain := d.floor.Chain
	for i := range d.entries[:l.After-d.floor.Index] {
		chain = NextChain(chain, &d.entries[i])
	}
	return Loaded{l.After, chain, slices.Clone(d.entries[l.After-d.floor.Index:])}
}

// saveLater makes the Saves up to seq durable after the time that the disk takes.
func (n *node) saveLater(seq Seq) {
	life := n.life
	n.w.at(n.fsync, func() {
		if n.life == life && n.up {
			n.saved(seq)
		}
	})
}

func (n *node) saved(seq Seq) {
	for len(n.unsave) > 0 && n.unsave[0].Seq <= seq {
		n.past = append(n.past[max(0, len(n.past)-5):], n.disk.clone())
		n.disk.apply(n.unsave[0])
		n.ends[n.unsave[0].Seq] = n.disk.last()
		n.unsave = n.unsave[1:]
		if n.disk.hard.Last != n.disk.last() {
			n.w.fail("n%d: the hard state says that the log ends at %d, but it ends at %d", n.i, n.disk.hard.Last, n.disk.last())
		}
	}
	n.w.checkDisk(n)
	n.step(Input{Kind: InSaved, Saved: seq})
}

// flush makes all Saves durable now.
func (n *node) flush() {
	if len(n.unsave) > 0 {
		n.saved(n.unsave[len(n.unsave)-1].Seq)
	}
}

// release sends the messages whose Saves are durable.
func (n *node) release() {
	saved := n.m.disk.saved
	var rest []Outgoing
	for _, o := range n.unsent {
		if o.After > saved {
			rest = append(rest, o)
			continue
		}
		n.w.checkLeaving(n, &o)
		n.w.post(n, o)
	}
	n.unsent = rest
}

func (w *world) post(from *node, o Outgoing) {
	for _, to := range w.nodes {
		if to.node != o.Node {
			continue
		}
		times := 1
		if w.twice() {
			times = 2
		}
		for range times {
			d := w.latency(from, to, &o.Message)
			if d == Never || w.cutLinks[[2]int{from.i, to.i}] {
				w.logf("n%d x> n%d %s", from.i, to.i, show(&o.Message))
				continue
			}
			w.logf("n%d -> n%d %s", from.i, to.i, show(&o.Message))
			w.at(d, func() {
				if to.up {
					to.step(Input{Kind: InReceive, Receive: o.Message.Clone()})
				}
			})
		}
	}
}

func show(m *Message) string {
	return fmt.Sprintf("%v %x->%x t%d r%d prev %d/%d commit %d match %d granted %v n=%d runs=%v doubt=%d chunk=%d", m.Kind, m.From, m.To, m.Term, m.Round, m.Prev, m.PrevTerm, m.Commit, m.Match, m.Granted, len(m.Entries), m.Runs, m.Doubt, m.Chunk)
}

// cut blocks messages between two nodes in both directions.
func (w *world) cut(a, b int)    { w.cutLinks[[2]int{a, b}], w.cutLinks[[2]int{b, a}] = true, true }
func (w *world) oneWay(a, b int) { w.cutLinks[[2]int{a, b}] = true }
func (w *world) isolate(a int) {
	for i := range w.nodes {
		w.cut(a, i)
	}
}
func (w *world) heal() { clear(w.cutLinks) }

// leader returns the node that leads in the highest term, or nil.
func (w *world) leader() (best *node) {
	for _, n := range w.nodes {
		if n.up && n.m.role == Leader && (best == nil || n.m.term > best.m.term) {
			best = n
		}
	}
	return best
}

// settled waits for a leader that has committed an entry of its term.
func (w *world) settled() *node {
	w.until("a leader that has committed", func() bool { l := w.leader(); return l != nil && l.m.settled() })
	return w.leader()
}

// commit proposes data at the leader until it is committed.
func (w *world) commit(data string) Outcome {
	for try := 0; ; try++ {
		id := w.settled().propose(data)
		w.until("an outcome of "+data, func() bool { _, ok := w.outcomes[id]; return ok })
		if o := w.outcomes[id]; o.Result == Committed {
			return o
		}
		if w.outcomes[id].Result == Unknown || try > 20 {
			w.fail("proposal %q: %+v", data, w.outcomes[id])
		}
	}
}

func (w *world) wait(id uint64) Outcome {
	w.until("an outcome", func() bool { _, ok := w.outcomes[id]; return ok })
	return w.outcomes[id]
}

// level waits until all live members have applied the same entries, and compares their states.
func (w *world) level() {
	w.until("all equal", func() bool {
		l := w.leader()
		if l == nil || l.m.commit != l.m.log.last {
			return false
		}
		for _, v := range l.m.config().Members {
			for _, n := range w.nodes {
				if n.up && n.m.self == v.Replica && n.m.applied != l.m.applied {
					return false
				}
			}
		}
		return l.m.applied == l.m.commit
	})
	want := w.leader().state
	for _, n := range w.nodes {
		if n.up && n.m.self != 0 && n.m.applied == w.leader().m.applied {
			require.Equal(w.t, want, n.state)
		}
	}
}
