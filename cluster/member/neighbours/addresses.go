package neighbours

import (
	"cmp"
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// lingerTime is how long the connection to another node is kept after it is no longer needed, so that a removed node
// can learn of its removal.
const lingerTime = 5 * time.Second

// Refresh returns the nodes to stay connected to, sorted by ID: the other members, any removed nodes that a local group
// still lists, and any nodes whose lingerTime has not run out yet. It also drops the records that have expired, and
// returns those nodes' IDs in no particular order.
func (t *Table) Refresh(f groups.Facts) (wanted []peer.Address, dropped []raft.NodeID) {
	t.prolongNeeded(f)
	wanted = make([]peer.Address, 0, len(t.known))
	for id, n := range t.known {
		if n.until <= f.Now {
			delete(t.known, id)
			dropped = append(dropped, id)
		} else if id != f.Self {
			wanted = append(wanted, peer.Address{Node: id, Peer: n.Address})
		}
	}
	slices.SortFunc(wanted, func(x, y peer.Address) int { return topology.Compare(x.Node, y.Node) })
	return wanted, dropped
}

// prolongNeeded keeps the needed nodes for another lingerTime, and updates their addresses from the topology.
func (t *Table) prolongNeeded(f groups.Facts) {
	until := f.Now + lingerTime
	if f.Topology.Version == 0 { // a joining node keeps its initial connections until the topology arrives
		for _, p := range t.kept {
			t.Of(p.Node).until = until
		}
	}
	for i := range f.Topology.Members {
		m := &f.Topology.Members[i]
		n := t.Of(m.ID)
		n.until = until
		if n.life <= m.Life {
			n.Address, n.life = m.Peer, 0
		}
	}
	for i := range f.Reports {
		for _, m := range f.Reports[i].Config.Members {
			if n := t.known[m.Node]; n != nil && n.Address != "" {
				n.until = until
			}
		}
	}
}

// Keep records the nodes that this node maintains connections to, and reports whether the list has changed.
func (t *Table) Keep(all []peer.Address) (changed bool) {
	if slices.Equal(all, t.kept) {
		return false
	}
	t.kept = all
	return true
}

// Kept returns the list last passed to Keep.
func (t *Table) Kept() []peer.Address { return t.kept }

// Introduce records the members that another node has reported, while this node has no topology.
func (t *Table) Introduce(members []peer.Address, now time.Duration) {
	for _, p := range members {
		n := t.Of(p.Node)
		n.until = now + lingerTime
		if n.life == 0 { // don't overwrite an address that the node reported itself, which is newer
			n.Address = p.Peer
		}
	}
}

// Greet records the address of another node in this cluster that has connected or replied to this one, unless the
// topology already has that incarnation of the node or a later one. It reports whether it has recorded an address that
// is missing from the list last passed to Keep.
//
// This node needs a connection even to a node that its stale or empty topology doesn't list. That node may lead a group
// that has a replica here, and the replica cannot reply without a connection. A node that was forgotten while it was
// down also learns of its removal from such replies.
func (t *Table) Greet(known *topology.Topology, who *peer.Identity, now time.Duration) (news bool) {
	if m := known.Member(who.Node); m != nil && m.Life >= who.Life {
		if n := t.known[who.Node]; n != nil && m.Life == who.Life {
			n.life = 0 // go back to the topology's address, in case a clone has reported another one
		}
		return false
	}
	n := t.Of(who.Node)
	n.Address, n.life, n.until = who.Peer, who.Life, now+lingerTime
	return !slices.Contains(t.kept, peer.Address{Node: who.Node, Peer: who.Peer})
}

// Address returns a member's latest peer address, which may be newer than the topology's.
func (t *Table) Address(m *topology.Member) string { return cmp.Or(t.Of(m.ID).Address, m.Peer) }

// Addresses returns the latest addresses of all members.
func (t *Table) Addresses(known *topology.Topology) []peer.Address {
	all := make([]peer.Address, len(known.Members))
	for i := range all {
		m := &known.Members[i]
		all[i] = peer.Address{Node: m.ID, Peer: t.Address(m)}
	}
	return all
}

// Others is like Addresses, but omits this node, and returns absent members with an empty address.
func (t *Table) Others(f groups.Facts, absent func(raft.NodeID) bool) (others []peer.Address) {
	for _, member := range t.Addresses(f.Topology) {
		if member.Node == f.Self {
			continue
		}
		if absent(member.Node) {
			member.Peer = ""
		}
		others = append(others, member)
	}
	return others
}
