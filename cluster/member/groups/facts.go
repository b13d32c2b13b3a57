package groups

import (
	"slices"
	"time"

	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// Facts is a read-only view of what a node knows at one instant. It is valid until its Table next changes.
type Facts struct {
	Self     raft.NodeID
	Now      time.Duration      // time since the process started
	Topology *topology.Topology // the latest topology that the node knows
	Shown    *topology.Topology // what clients see: Topology plus the splits that are not in it yet
	Reports  Reports

	table *Table
}

// Facts returns the view of the node with the given ID and latest topology.
func (t *Table) Facts(self raft.NodeID, known *topology.Topology, now time.Duration) Facts {
	return Facts{Self: self, Now: now, Topology: known, Shown: &t.shown, Reports: t.reports, table: t}
}

// IsMember reports whether this node is in the topology.
func (f Facts) IsMember() bool { return f.Topology.Member(f.Self) != nil }

// Outsider reports whether this node has no replica of the meta group or is missing from the topology, typically
// because the cluster has removed it. Some of its replicas may still have a vote.
func (f Facts) Outsider() bool {
	return f.Reports[Meta].View.Self == 0 || f.Topology.Version != 0 && !f.IsMember()
}

// Serves reports whether this node serves a shard as its leader.
func (f Facts) Serves(shard int) bool { return f.table.serving[shard].leads }

// Leader returns a group's last known leader, and whether that node is known to be the leader now.
func (f Facts) Leader(g raft.Group) (id raft.NodeID, known bool) { return f.table.leaders.of(g, f.Now) }

// Led reports whether this node knows a group's current leader.
func (f Facts) Led(g raft.Group) bool {
	_, known := f.Leader(g)
	return known
}

// HasLeaderlessShard reports whether any shard in the topology has no known leader.
func (f Facts) HasLeaderlessShard() bool {
	return slices.ContainsFunc(f.Topology.Present(), func(shard int) bool { return !f.Led(Of(shard)) })
}

// HasLedChild reports whether a shard's child has had a leader, which implies that a majority has replicas of the
// children.
func (f Facts) HasLedChild(shard int) bool {
	return f.Shown.HasSplit(shard) && slices.ContainsFunc(f.Shown.Layout().Children(shard), func(child int) bool {
		return f.table.leaders[Of(child)].term != 0 || f.Shown.HasSplit(child)
	})
}

// Members returns a group's members as recently reported by its leader, or nil.
func (f Facts) Members(g raft.Group) []raft.Member {
	if list := f.list(g); f.Now < list.until {
		return list.members
	}
	return nil
}

// Settled reports whether no membership change was in progress when the group's leader last reported.
func (f Facts) Settled(g raft.Group) bool { return f.list(g).settled }

// MetaLeaderHas reports whether another node recently led the meta group with this topology version. Only heartbeats
// that arrived after the given time count, because the leader may have moved to a newer version since an earlier one.
func (f Facts) MetaLeaderHas(version raft.Index, since time.Duration) bool {
	list := &f.table.claimed[Meta]
	heard := list.until - listTTL
	return f.Now < list.until && heard > since && list.version == version
}

// Needs returns the reason why a node removed by CLUSTER FORGET may not stop yet, or "". The version is that of a
// topology without the node. A leader that follows an older version could still make the node a voter.
func (f Facts) Needs(id raft.NodeID, version raft.Index) string {
	isVoter := func(m raft.Member) bool { return m.Node == id && m.Voter }
	for _, g := range f.Shown.Groups() {
		switch list := f.list(g); {
		case f.Now >= list.until:
			return placement.Name(g) + " has no leader now"
		case !list.settled || list.version < version || slices.ContainsFunc(list.members, isVoter):
			return placement.Name(g) + " may still need its vote"
		}
	}
	return ""
}

// list returns the last report from a group's leader, which may be this node.
func (f Facts) list(g raft.Group) memberList {
	if r := &f.Reports[g]; Leads(&r.View) {
		return memberList{r.Config.Members, r.View.Version == r.View.Committed, f.Topology.Version, f.Now + listTTL}
	}
	return f.table.claimed[g]
}
