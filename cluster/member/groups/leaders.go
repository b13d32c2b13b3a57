package groups

import (
	"time"

	"duva/raft"
)

// leaders tracks which node leads each group, based on other nodes' pulses (heartbeats) and on this node's own
// replicas.
type leaders []lead // indexed by group

// lead is a group's most recent known leader. It is never replaced by the leader of an older term, so two nodes cannot
// redirect a client back and forth.
type lead struct {
	term  raft.Term
	node  raft.NodeID
	until time.Duration // when this information expires, on the actor.System.Elapsed clock
}

// ClaimTTL is how long a Claim's sender counts as the leader, unless Table.Hear is given extra slack.
const ClaimTTL = 300 * time.Millisecond

// heard records that a node leads a group in a term, and reports whether that is new information.
func (l leaders) heard(g raft.Group, term raft.Term, node raft.NodeID, now time.Duration) (news bool) {
	if int(g) >= len(l) || term < l[g].term {
		return false
	}
	news = l[g].node != node || l[g].term != term || now >= l[g].until
	l[g] = lead{term, node, now + ClaimTTL}
	return news
}

// prolong extends a claim that has just arrived, by the extra time that its sender may take to repeat it.
func (l leaders) prolong(g raft.Group, term raft.Term, slack time.Duration) {
	if l[g].term == term {
		l[g].until += slack
	}
}

// resigned records that a node no longer leads a group, and reports whether that is new information.
func (l leaders) resigned(g raft.Group, node raft.NodeID) (news bool) {
	if l[g].node != node || l[g].until == 0 {
		return false
	}
	l[g].until = 0
	return true
}

// lost records that a node has become unreachable, and reports whether that changes anything. If the node is alive, its
// next pulse lists the groups that it leads.
func (l leaders) lost(node raft.NodeID) (news bool) {
	for g := range l {
		news = l.resigned(raft.Group(g), node) || news
	}
	return news
}

// of returns a group's leader, and false if no leader is currently known.
func (l leaders) of(g raft.Group, now time.Duration) (raft.NodeID, bool) {
	return l[g].node, now < l[g].until
}

// follow updates a group's leader from the local replica's view, and reports whether anything changed.
func (l leaders) follow(g raft.Group, v *raft.View, self raft.NodeID, now time.Duration) (news bool) {
	newTerm := v.Term > l[g].term
	switch {
	case Leads(v):
		return l.heard(g, v.Term, self, now)
	case newTerm && v.Leader != 0 && v.Leader != v.Self: // the new leader's pulse arrives later
		return l.heard(g, v.Term, v.Node, now)
	case newTerm: // an election has begun
		return l.resigned(g, l[g].node)
	}
	return l.resigned(g, self)
}
