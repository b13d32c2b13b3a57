package groups

import (
	"slices"
	"time"

	"duva/cluster/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// Facts is the knowledge of a node at one instant. It is valid until the next change of its Table, and its readers must
// change nothing.
type Facts struct {
	Self     raft.NodeID
	Now      time.Duration      // since the start of the process
	Topology *topology.Topology // the latest one that the node knows
	Shown    *topology.Topology // for clients: Topology with the splits that have not ended yet
	Reports  Reports

	table *Table
}

// Facts returns the knowledge of the node self, whose latest topology is known.
func (t *Table) Facts(self raft.NodeID, known *topology.Topology, now time.Duration) Facts {
	return Facts{Self: self, Now: now, Topology: known, Shown: &t.shown, Reports: t.reports, table: t}
}

// IsMember reports whether the topology has this node.
func (f Facts) IsMember() bool { return f.Topology.Member(f.Self) != nil }

// Outsider reports whether the cluster has removed this node, although some of its replicas may still have a vote.
func (f Facts) Outsider() bool {
	return f.Reports[Meta].View.Self == 0 || f.Topology.Version != 0 && !f.IsMember()
}

// Serves reports whether this node serves a shard as its leader.
func (f Facts) Serves(shard int) bool { return f.table.serving[shard].leads }

// Leader returns the last known leader of a group, and whether that is known to lead now.
func (f Facts) Leader(g raft.Group) (id raft.NodeID, known bool) { return f.table.leaders.of(g, f.Now) }

// Led reports whether this node knows the present leader of a group.
func (f Facts) Led(g raft.Group) bool {
	_, known := f.Leader(g)
	return known
}

// SomeShardUnled reports whether a shard of the topology has no known leader.
func (f Facts) SomeShardUnled() bool {
	return slices.ContainsFunc(f.Topology.Present(), func(shard int) bool { return !f.Led(Of(shard)) })
}

// HasLedChild reports whether a child of a shard has had a leader. Then a majority has replicas of the children.
func (f Facts) HasLedChild(shard int) bool {
	return f.Shown.HasSplit(shard) && slices.ContainsFunc(f.Shown.Layout().Children(shard), func(child int) bool {
		return f.table.leaders[Of(child)].term != 0 || f.Shown.HasSplit(child)
	})
}

// Members returns the members of a group as its leader has reported them lately, or nil.
func (f Facts) Members(g raft.Group) []raft.Member {
	if list := f.list(g); f.Now < list.until {
		return list.members
	}
	return nil
}

// Settled reports whether no change of a group's members was under way at the last report of its leader.
func (f Facts) Settled(g raft.Group) bool { return f.list(g).settled }

// MetaLeaderHas reports whether another node has led the meta group lately, with this version of the topology.
// Only a claim that has arrived after since counts, because the leader may have moved on after an earlier one.
func (f Facts) MetaLeaderHas(version raft.Index, since time.Duration) bool {
	list := &f.table.claimed[Meta]
	heard := list.until - listTerm
	return f.Now < list.until && heard > since && list.version == version
}

// Needs returns the reason why a forgotten node may not stop yet, or "". version is that of a topology without the
// node: a leader that follows an older one could still make the node a voter.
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

// list returns the last report of a group's leader, which may be this node.
func (f Facts) list(g raft.Group) memberList {
	if r := &f.Reports[g]; Leads(&r.View) {
		return memberList{r.Config.Members, r.View.Version == r.View.Committed, f.Topology.Version, f.Now + listTerm}
	}
	return f.table.claimed[g]
}
