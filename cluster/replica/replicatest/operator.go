package replicatest

import (
	"math/rand/v2"
	"slices"

	"duva/cluster/internal/sliceutil"
	"duva/raft"
)

// operate asks the leader of a group for a change or transfer, as an operator would.
func (w *World) operate(kind FaultKind, g raft.Group, r *rand.Rand) {
	l := w.leader(g)
	if l == nil || l.host == nil {
		return
	}
	c := l.ghosts[g].m.Configuration()
	if len(c.Members) == 0 {
		return
	}
	member := c.Members[r.IntN(len(c.Members))]
	switch kind {
	case FaultTransfer:
		w.transfer(l, g, member.Replica)
	case FaultRepair:
		w.repair(l, g, c)
	default:
		ch := raft.Change{Base: c.Version}
		switch r.IntN(3) {
		case 0:
			ch.Kind, ch.Node = raft.AddLearner, w.nodes[r.IntN(len(w.nodes))].id
		case 1:
			ch.Kind, ch.Replica = raft.Promote, member.Replica
		default:
			ch.Kind, ch.Replica = raft.Remove, member.Replica
			if member.Voter && (votersOf(c) <= min(3, w.Plan.Voters) || !w.canSpare(g, c, member)) {
				return
			}
		}
		w.change(l, g, ch)
	}
}

// sound reports whether a member has its disk, and neither doubts its content nor has halted.
func (w *World) sound(g raft.Group, m raft.Member) bool {
	n := w.nodes[m.Node[0]-1]
	return n.id == m.Node && n.sure(g, m.Replica) && n.view(g).Role != raft.Halted
}

// canSpare reports whether a majority of the other voters is sound. Otherwise the group could never elect a leader without this voter.
func (w *World) canSpare(g raft.Group, c raft.Configuration, voter raft.Member) bool {
	sound := sliceutil.Count(c.Members, func(m raft.Member) bool { return m.Voter && m != voter && w.sound(g, m) })
	return sound > (votersOf(c)-1)/2
}

// tellRemoved informs replicas that are no longer members, or whose addition was overwritten. On a real node the
// topology does this, because a learner sends no messages to which its group could answer.
func (w *World) tellRemoved(l *node, g raft.Group, c raft.Configuration) {
	v := l.view(g)
	if v.Committed != c.Version || !v.Settled {
		return
	}
	for _, n := range w.nodes {
		self := n.view(g).Self
		overwritten := raft.Term(self>>16) < v.Term // a leader of a later term has committed without it
		if self == 0 || self > c.Highest && !overwritten || isMember(c, self) {
			continue
		}
		m := raft.Message{Kind: raft.MsgGone, Fence: raft.Fence{Repl: replID, Group: g}, To: self, Node: l.id, Subject: self}
		n.host.Receive(&m)
		w.sometimes("informed by the topology")
	}
}

func isMember(c raft.Configuration, id raft.ReplicaID) bool {
	return slices.ContainsFunc(c.Members, func(m raft.Member) bool { return m.Replica == id })
}

func votersOf(c raft.Configuration) int {
	return sliceutil.Count(c.Members, func(m raft.Member) bool { return m.Voter })
}

func (w *World) operation(n *node, g raft.Group, of raft.OutcomeOf) *op {
	w.lastOp++
	op := &op{id: w.lastOp, node: n, group: g, of: of}
	w.ops[op.id] = op
	return op
}

func (w *World) change(l *node, g raft.Group, c raft.Change) {
	c.ID = w.operation(l, g, raft.OfChange).id
	if !l.host.Change(g, c) {
		delete(w.ops, c.ID)
	}
}

func (w *World) transfer(l *node, g raft.Group, to raft.ReplicaID) *op {
	op := w.operation(l, g, raft.OfTransfer)
	if !l.host.Transfer(g, raft.Transfer{ID: op.id, To: to}) {
		delete(w.ops, op.id)
		op.result = raft.NotExecuted
	}
	return op
}

// operated counts the outcome of a change or transfer.
func (w *World) operated(op *op, o *raft.Outcome) {
	if o.Result != raft.Committed {
		w.labels["refused: "+o.Why.String()]++
		return
	}
	if op.of == raft.OfTransfer {
		w.sometimes("leadership handed over")
	} else {
		w.sometimes("change committed")
	}
}

// repair takes one step towards a group of the planned size on sound disks, and reports whether a step was necessary.
func (w *World) repair(l *node, g raft.Group, c raft.Configuration) bool {
	w.tellRemoved(l, g, c)
	holds := map[raft.NodeID]bool{}
	voters := votersOf(c)
	for _, m := range c.Members {
		n := w.nodes[m.Node[0]-1]
		holds[m.Node] = true
		gone := n.id != m.Node || n.view(g).Role == raft.Halted && n.view(g).Self == m.Replica
		if gone && (voters > 1 || !m.Voter) { // its disk is lost or damaged
			w.change(l, g, raft.Change{Base: c.Version, Kind: raft.Remove, Replica: m.Replica})
			return true
		}
	}
	for _, m := range c.Members {
		if m.Voter {
			continue
		}
		kind := raft.Promote
		if voters >= w.Plan.Voters {
			kind = raft.Remove
		}
		w.change(l, g, raft.Change{Base: c.Version, Kind: kind, Replica: m.Replica})
		return true
	}
	if voters > w.Plan.Voters {
		for _, m := range c.Members {
			if m.Node != l.id {
				w.change(l, g, raft.Change{Base: c.Version, Kind: raft.Remove, Replica: m.Replica})
				return true
			}
		}
	}
	if voters < w.Plan.Voters {
		for _, n := range w.nodes {
			if !holds[n.id] {
				w.change(l, g, raft.Change{Base: c.Version, Kind: raft.AddLearner, Node: n.id})
				return true
			}
		}
	}
	return false
}
