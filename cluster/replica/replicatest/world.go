package replicatest

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"duva/actor/sim"
	"duva/persist/vfs"
	"duva/raft"
)

// World is a simulated cluster of Raft groups. It runs the unchanged actors of package replica on actor/sim, with a
// simulated disk for each node, and with a network, clients and an operator that cause all kinds of faults. The state
// machine is a map of registers.
//
//	clients, operator --calls--> node --messages--> network --> node ...
//	                              |
//	                              +-- disk: after a crash it holds any state that a real disk could
//
// The world checks the invariants after each Step of a machine (ghost.go, check.go, promises.go), and at the end the
// answers to the clients (linear.go). All choices come from the seed, with one random stream for each concern.
type World struct {
	Plan Plan

	sim    *sim.World
	nodes  []*node
	ghosts []*ghost // by group
	net    network
	faults *rand.Rand

	clients []*client
	ops     map[uint64]*op // waiting for an outcome
	lastOp  uint64
	moment  uint64   // counts calls and answers
	healing bool     // the faults have ended
	dark    bool     // all nodes have lost power under a weak policy, so committed entries may be lost
	rotted  *node    // the node whose disk may contain damage; nil: none
	ambush  []ambush // in order of their arrival

	Tally    Tally
	labels   map[string]int
	fault    string // the first failure
	timeline timeline
}

// Tally counts the events of a run.
type Tally struct {
	Steps, Events, Messages, Flushes int
	Operations, Committed, Reads     int
	Refused, Unknown                 int
	Virtual                          time.Duration
}

func (a *Tally) add(b Tally) {
	a.Steps += b.Steps
	a.Events += b.Events
	a.Messages += b.Messages
	a.Flushes += b.Flushes
	a.Operations += b.Operations
	a.Committed += b.Committed
	a.Reads += b.Reads
	a.Refused += b.Refused
	a.Unknown += b.Unknown
	a.Virtual += b.Virtual
}

// stream returns the random stream of one concern.
func (w *World) stream(concern uint64) *rand.Rand {
	return rand.New(rand.NewPCG(w.Plan.Seed, 0x6702<<16|concern))
}

const (
	ofPlan = iota + 1
	ofNetwork
	ofFaults
	ofClients
	ofDisk   = 1000 // + node
	ofActors = 2000 // + node
)

// NewWorld creates a world. RunPlan also runs it.
func NewWorld(p Plan, tracing bool) *World {
	w := &World{Plan: p, sim: sim.New(p.Seed), ops: map[uint64]*op{}, labels: map[string]int{}}
	w.timeline.on = tracing
	w.faults = w.stream(ofFaults)
	w.net.init(w)
	for g := range p.Groups {
		w.ghosts = append(w.ghosts, newGhost(w, raft.Group(g)))
	}
	w.sim.OnPanic = func(p sim.Panic) { w.Failf("%v", p) }
	for i := range p.Nodes {
		n := &node{w: w, i: i, id: raft.NodeID{byte(i + 1)}, sim: w.sim.Node(fmt.Sprint("n", i))}
		n.clock.shown = time.Duration(w.faults.Int64N(int64(time.Hour)))
		n.disk = vfs.NewSim(nil, vfs.Faults{Tears: vfs.AllTears, Garbage: true, Stale: true}, vfs.Seeded(p.Seed^uint64(i+1)<<32))
		n.weather.init(n)
		n.hindered.init(n)
		for g := range p.Groups {
			n.ghosts = append(n.ghosts, newReplicaGhost(n, raft.Group(g)))
		}
		n.states = make([]*register, p.Groups)
		w.nodes = append(w.nodes, n)
	}
	return w
}

// startAll starts the nodes and the clients.
func (w *World) startAll() {
	for _, n := range w.nodes {
		n.start()
	}
	for i := range w.Plan.Clients {
		w.clients = append(w.clients, newClient(w, i))
	}
}

func (w *World) now() time.Duration { return w.sim.Elapsed() }

// Failf records a failure, unless there is one already.
func (w *World) Failf(format string, args ...any) {
	if w.fault == "" {
		w.fault = fmt.Sprintf("at %v: ", w.now()) + fmt.Sprintf(format, args...)
		w.timeline.add(w.now(), -1, "FAILED: "+w.fault)
	}
}

// sometimes counts an event that some run should reach.
func (w *World) sometimes(label string) { w.labels[label]++ }

// run runs the world for d, or until a failure.
func (w *World) run(d time.Duration) {
	done := false
	w.sim.After(d, func() { done = true })
	w.until(func() bool { return done }, d+time.Hour)
}

// until runs the world until cond holds. It returns false after limit or a failure.
func (w *World) until(cond func() bool, limit time.Duration) bool {
	end := w.now() + limit
	for w.fault == "" && !cond() {
		if w.now() > end || !w.sim.Step() {
			return false
		}
		w.Tally.Events++
		for _, n := range w.nodes {
			n.endNow()
		}
	}
	return w.fault == ""
}

// leader returns the node that leads a group in the highest term, or nil.
func (w *World) leader(g raft.Group) (best *node) {
	for _, n := range w.nodes {
		if v := n.view(g); v.Role == raft.Leader && (best == nil || v.Term > best.view(g).Term) {
			best = n
		}
	}
	return best
}

func (w *World) sortedOps() []*op {
	return slices.SortedFunc(maps.Values(w.ops), func(a, b *op) int { return cmp.Compare(a.id, b.id) })
}

// Digest returns a hash of the run, which is equal for equal runs.
func (w *World) Digest() uint64 {
	h := w.sim.TraceHash()
	for _, g := range w.ghosts {
		h = h*0x9E3779B97F4A7C15 ^ g.digest()
	}
	return h
}
