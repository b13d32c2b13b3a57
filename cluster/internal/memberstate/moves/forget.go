package moves

import (
	"slices"
	"time"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// HeardSince reports whether all members but one have either sent a pulse since a time, or count as silent. Until then,
// CheckForget would count the vote of a member that has just died.
func (f Facts) HeardSince(since time.Duration, but raft.NodeID) bool {
	return !slices.ContainsFunc(f.Topology.Members, func(m topology.Member) bool {
		return m.ID != but && m.ID != f.Self && f.Neighbours.Of(m.ID).Heard <= since && !f.Silent(m.ID)
	})
}

// CheckForget returns the reason why an operator must not remove a member, or "".
func (f Facts) CheckForget(id raft.NodeID) string {
	if f.InMemory && f.Silent(id) { // it brings no vote back, and the check for a lost majority may wait for it
		return ""
	}
	return placement.CheckForget(f.Input(), id, f.Members)
}

// RemoveReplaced returns the entry that drains or forgets a silent member at whose address a new member runs, or nil.
//
// The disk of that server was emptied or replaced, so the server has a new id. The cluster then copies the data to the
// new member at once, and does not wait for replace-after. A member that has run before has only moved to that address,
// as containers do, and the silent one will return with another address.
func (f Facts) RemoveReplaced() *topology.Entry {
	members := f.Topology.Members
	for i := range members {
		old := &members[i]
		replaces := func(m topology.Member) bool { return m.Peer == old.Peer && m.ID != old.ID && f.runsFirstLife(&m) }
		switch {
		case !f.Silent(old.ID) || !slices.ContainsFunc(members, replaces):
		case placement.CheckForget(f.Input(), old.ID, f.Members) != "":
		case !f.Topology.Alone(old.ID):
			return &topology.Entry{Kind: topology.ForgetEntry, Node: topology.Member{ID: old.ID}}
		case !old.Draining: // a plan must find other places first
			return &topology.Entry{Kind: topology.DrainEntry, Node: topology.Member{ID: old.ID, Draining: true}}
		}
	}
	return nil
}

// runsFirstLife reports whether a member has never restarted, and answers right now. Of two silent members at one
// address, either may be the new one.
func (f Facts) runsFirstLife(m *topology.Member) bool {
	if m.ID == f.Self {
		return f.Life == 1
	}
	n := f.Neighbours.Of(m.ID)
	answers := n.Heard != 0 && n.Silence(f.Now) < groups.ClaimTerm
	return m.Life == 1 && !n.Restarted() && answers
}
