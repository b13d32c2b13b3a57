package groups

import (
	"time"

	"duva/raft"
)

// leaders knows which node leads each group, from pulses and from this node's own replicas.
type leaders []lead // by group

// lead is the leader of a group in the highest term that this node knows. An older term never replaces it, so two nodes
// do not redirect a client back and forth.
type lead struct {
	term  raft.Term
	node  raft.NodeID
	until time.Duration // the end of the time for which this is certain, by actor.System.Elapsed
}

// ClaimTerm is the time for which a Claim is valid.
const ClaimTerm = 300 * time.Millisecond

// heard notes that a node leads a group in a term, and reports whether this is news.
func (l leaders) heard(g raft.Group, term raft.Term, node raft.NodeID, now time.Duration) (news bool) {
	if int(g) >= len(l) || term < l[g].term {
		return false
	}
	news = l[g].node != node || l[g].term != term || now >= l[g].until
	l[g] = lead{term, node, now + ClaimTerm}
	return news
}

// prolong extends a lead that a slow pulse has just named.
func (l leaders) prolong(g raft.Group, term raft.Term, slack time.Duration) {
	if l[g].term == term {
		l[g].until += slack
	}
}

// resigned notes that a node has ceased to lead a group, and reports whether this is news.
func (l leaders) resigned(g raft.Group, node raft.NodeID) (news bool) {
	if l[g].node != node || l[g].until == 0 {
		return false
	}
	l[g].until = 0
	return true
}

// lost notes that a node cannot be reached any more, and reports whether this is news. If the node is alive, its next
// pulse names the groups that it leads.
func (l leaders) lost(node raft.NodeID) (news bool) {
	for g := range l {
		news = l.resigned(raft.Group(g), node) || news
	}
	return news
}

// of returns the leader of a group, or false if none is known at the time now.
func (l leaders) of(g raft.Group, now time.Duration) (raft.NodeID, bool) {
	return l[g].node, now < l[g].until
}

// follow learns from the view of this node's replica of a group, and reports whether it has news.
func (l leaders) follow(g raft.Group, v *raft.View, self raft.NodeID, now time.Duration) (news bool) {
	newTerm := v.Term > l[g].term
	switch {
	case Leads(v):
		return l.heard(g, v.Term, self, now)
	case newTerm && v.Leader != 0 && v.Leader != v.Self: // the pulse of the next leader comes later
		return l.heard(g, v.Term, v.Node, now)
	case newTerm: // an election has begun
		return l.resigned(g, l[g].node)
	}
	return l.resigned(g, self)
}
