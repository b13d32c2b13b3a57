package moves

import (
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// HeardSince reports whether all other members, apart from the excepted one, have either sent a heartbeat since the
// given time or are considered silent. Until then, CheckForget could count the vote of a member that has just died.
func (f Facts) HeardSince(since time.Duration, except raft.NodeID) bool {
	return !slices.ContainsFunc(f.Topology.Members, func(m topology.Member) bool {
		return m.ID != except && m.ID != f.Self && f.Neighbours.Of(m.ID).Heard <= since && !f.Silent(m.ID)
	})
}

// CheckForget returns the reason why an operator must not remove a member, or "" if that is allowed.
func (f Facts) CheckForget(id raft.NodeID) string {
	// A silent member of an in-memory cluster may always be removed. Without a disk, its vote is permanently lost
	// anyway, and the check for a lost quorum may be waiting for it.
	if f.InMemory && f.Silent(id) {
		return ""
	}
	return placement.CheckForget(f.Input(), id, f.Members)
}

// RemoveReplaced returns an entry that drains or forgets a silent member whose address is now used by a new member, or
// nil if there is none.
//
// This happens when a server's disk is wiped or replaced, which gives it a new ID. The cluster then copies the data to
// the new member immediately instead of waiting for replace-after. If the member that now uses the address has run
// before, it has merely moved to that address, as containers do, and the silent member will come back at a different
// one.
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
		case !old.Draining: // it holds a shard's only replica, which must move before it can be forgotten
			return &topology.Entry{Kind: topology.DrainEntry, Node: topology.Member{ID: old.ID, Draining: true}}
		}
	}
	return nil
}

// runsFirstLife reports whether a member has never restarted and is responding right now. If two members at the same
// address are both silent, either could be the new one.
func (f Facts) runsFirstLife(m *topology.Member) bool {
	if m.ID == f.Self {
		return f.Life == 1
	}
	n := f.Neighbours.Of(m.ID)
	answers := n.Heard != 0 && n.Silence(f.Now) < groups.ClaimTTL
	return m.Life == 1 && !n.Restarted() && answers
}
