package replicatest

import (
	"fmt"

	"duva/persist"
	"duva/raft"
)

// The invariants of raft/README.md are checked against ghost state. It combines what the machines, logs and clients
// show, which no single one of them knows. The amortised cost of each check is O(1).

// place describes an entry, with the hash of the log up to it.
type place struct {
	term  raft.Term
	chain uint64
	bytes int // size of its data
}

// ghost records the history of a group.
type ghost struct {
	w  *World
	id raft.Group

	leaders   map[raft.Term]string            // by term: the leader's replica and life
	votes     map[vote]raft.ReplicaID         // raft:I8
	chains    map[placeKey]uint64             // raft:I3
	committed []place                         // [i-1] is entry i, recorded when the first machine considered it committed
	when      []raft.Term                     // [i-1] is the term of that machine
	states    map[raft.Index]uint64           // raft:I16
	commands  map[uint64]raft.Index           // by id: the index at which it was first applied
	configs   map[placeKey]raft.Configuration // raft:I11
	homes     map[raft.ReplicaID]raft.NodeID  // raft:I29
	settled   raft.Term                       // the highest term in which a leader has committed (raft:I13)

	ops    map[uint64]*op                   // all proposals
	lost   map[raft.ReplicaID]persist.State // replicas on lost disks, whose copies had counted
	called []*op                            // all proposals and reads, in the order of their calls
}

type vote struct {
	replica raft.ReplicaID
	term    raft.Term
}

type placeKey struct {
	index raft.Index
	term  raft.Term
}

func newGhost(w *World, id raft.Group) *ghost {
	return &ghost{w: w, id: id, leaders: map[raft.Term]string{}, votes: map[vote]raft.ReplicaID{}, chains: map[placeKey]uint64{},
		states: map[raft.Index]uint64{}, commands: map[uint64]raft.Index{}, configs: map[placeKey]raft.Configuration{}, ops: map[uint64]*op{},
		homes: map[raft.ReplicaID]raft.NodeID{}, lost: map[raft.ReplicaID]persist.State{}}
}

// history records an operation.
func (g *ghost) history(op *op) {
	g.called = append(g.called, op)
	if op.of == raft.OfProposal {
		g.ops[op.id] = op
	}
}

// known returns the highest index that any replica considers committed.
func (g *ghost) known() raft.Index { return raft.Index(len(g.committed)) }

func (g *ghost) digest() uint64 {
	if n := len(g.committed); n > 0 {
		return g.committed[n-1].chain ^ uint64(n)
	}
	return 0
}

// replicaGhost records the state of one group's replica on one node, during the node's present life.
type replicaGhost struct {
	n    *node
	g    *ghost
	m    *raft.Machine
	view raft.View

	logGhost
	ends map[raft.Seq]raft.Index // by Save: the last index after it, which a later Save may truncate again
	kept keptGhost
}

// logGhost is a copy of a replica's log without the data of its entries.
type logGhost struct {
	self   raft.ReplicaID
	floor  raft.Index // log[0] is the next entry
	chain  uint64     // hash of the log up to floor
	log    []place
	config raft.Index // version of the newest configuration in the log
}

func newReplicaGhost(n *node, g raft.Group) *replicaGhost {
	return &replicaGhost{n: n, g: n.w.ghosts[g]}
}

func (r *replicaGhost) fail(format string, args ...any) {
	r.n.w.Failf("n%d group %d: %s", r.n.i, r.g.id, fmt.Sprintf(format, args...))
}

func (r *replicaGhost) last() raft.Index { return r.floor + raft.Index(len(r.log)) }

// at returns entry i of the log, or false if the log does not contain it.
func (r *replicaGhost) at(i raft.Index) (place, bool) {
	if i <= r.floor || i > r.last() {
		return place{}, false
	}
	return r.log[i-r.floor-1], true
}

func (r *replicaGhost) chainAt(i raft.Index) (uint64, bool) {
	if i == r.floor {
		return r.chain, true
	}
	p, ok := r.at(i)
	return p.chain, ok
}

// Opened implements replica.Watch.
func (n *node) Opened(log *persist.Log) {
	n.checkRecovered(log)
	n.log = log
	for _, r := range n.ghosts {
		r.open(log)
	}
	n.opened(log)
}

func (r *replicaGhost) open(log *persist.Log) {
	r.view = raft.View{}
	r.logGhost = logGhost{log: r.log[:0]}
	r.ends = map[raft.Seq]raft.Index{}
	st := log.State(persist.Group(r.g.id))
	if st == nil || st.Replica == 0 {
		return
	}
	r.self, r.floor, r.chain = raft.ReplicaID(st.Replica), raft.Index(st.Floor.Index), st.Floor.Chain
	if len(st.Configs) > 0 {
		r.config = raft.Index(st.Configs[len(st.Configs)-1].Index)
	}
	for after := st.Floor.Index; after < st.Hard.Last && st.Doubt.Kind != persist.Votes; {
		entries, chain, err := log.Load(st.Group, after, 1<<20)
		if err != nil || len(entries) == 0 {
			if r.n.weather.rotten {
				return // the machine must find the damage itself
			}
			r.fail("raft:I28: entries after %d of %+v: %v", after, st.Hard, err)
			return
		}
		for i := range entries {
			e := &entries[i]
			chain = raft.NextChain(chain, &raft.Entry{Index: raft.Index(e.Index), Term: raft.Term(e.Term), Kind: raft.EntryKind(e.Kind), Sum: e.Sum})
			r.log = append(r.log, place{raft.Term(e.Term), chain, len(e.Data)})
			after = e.Index
		}
	}
}

// Flushing implements replica.Watch.
func (n *node) Flushing(log *persist.Log, saves []persist.Save) {
	n.guard.flight, n.guard.depth = saves, n.yields
	n.flushes.begin(n, log.Number()+1, saves)
}

// Flushed implements replica.Watch.
func (n *node) Flushed(log *persist.Log) {
	n.w.Tally.Flushes++
	n.flushed()
	n.flushes.end()
	if n.weather.sample() {
		n.compareScan(log)
	}
}
