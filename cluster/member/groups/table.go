package groups

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// Table holds what this node knows about all groups. It grows when shards split.
type Table struct {
	shown   topology.Topology // see Facts.Shown
	reports Reports
	leaders leaders
	claimed []memberList // by group: the members, if another node leads it
	serving []Serving    // by shard
	masters []masterTime // by shard
}

// memberList holds a group's members as reported by its leader.
type memberList struct {
	members []raft.Member
	settled bool          // no membership change is in progress
	version raft.Index    // the topology version that the leader follows
	until   time.Duration // when the list expires
}

// listTTL is how long a memberList is valid.
const listTTL = 3 * time.Second

// NewTable returns the table for a cluster that was created with the given number of shards.
func NewTable(shards int) Table {
	t := Table{shown: *topology.New(shards)}
	t.Extend(shards)
	return t
}

// Extend makes room for all shard numbers below shards.
func (t *Table) Extend(shards int) {
	for g := len(t.reports); g <= shards; g++ {
		t.reports = append(t.reports, replica.Report{Group: raft.Group(g)})
	}
	t.leaders = sliceutil.Padded(t.leaders, shards+1)
	t.claimed = sliceutil.Padded(t.claimed, shards+1)
	t.serving = sliceutil.Padded(t.serving, shards)
	t.masters = sliceutil.Padded(t.masters, shards)
}

// Shards returns the number of shards for which the table has room.
func (t *Table) Shards() int { return len(t.serving) }

// Has reports whether the table has room for a group. Group numbers received from other nodes must be checked with it.
func (t *Table) Has(g raft.Group) bool { return int(g) < len(t.reports) }

// Report returns the latest report from this node's replica of a group. The caller must not modify it.
func (t *Table) Report(g raft.Group) *replica.Report { return &t.reports[g] }

// LeadsMeta reports whether this node leads the meta group.
func (t *Table) LeadsMeta() bool { return Leads(&t.reports[Meta].View) }

// Note records the reports from this node's replicas, and takes ownership of the serving slice. It reports whether
// there is a change that clients and other nodes should learn of immediately.
func (t *Table) Note(all []replica.Report, serving []Serving, self raft.NodeID, now time.Duration) (news bool) {
	t.Extend(len(serving))
	serving = sliceutil.Padded(serving, len(t.serving))
	news = !slices.Equal(t.serving, serving)
	t.serving = serving
	for i := range all {
		r := &all[i]
		before := &t.reports[r.Group].View
		news = news || r.View.Odd != before.Odd || r.View.Loading != before.Loading
		t.reports[r.Group] = *r
		if r.View.Self != 0 {
			news = t.noteBegun(r.Group) || news
		}
		news = t.leaders.follow(r.Group, &r.View, self, now) || news
	}
	return news
}

// DropReplicas records that this node no longer has any replicas.
func (t *Table) DropReplicas() { clear(t.reports) }

// Claim announces that its sender leads a group. Highest and Yours are 0 during a membership change.
type Claim struct {
	Group   raft.Group
	Term    raft.Term
	Highest raft.ReplicaID // the highest replica ID ever assigned in the group
	Yours   raft.ReplicaID // the receiver's replica; 0 if it has none
	Members []raft.Member  // always sent to the meta group's leader, but only periodically to other nodes
}

// Excludes reports whether the claim proves that the group has removed the receiver's replica, or has never committed
// its addition.
func (c *Claim) Excludes(own raft.ReplicaID) bool {
	if c.Highest == 0 || own == c.Yours {
		return false
	}
	// A replica ID's high bits hold the term in which it was added. If that term is older than the claim's, a later
	// leader has committed a configuration without the replica.
	overwritten := raft.Term(own>>16) < c.Term
	return own <= c.Highest || overwritten
}

// Hear records another node's claim, and reports whether it contains new information. version is the sender's topology
// version, and slack is how much later than usual its next claim may arrive.
func (t *Table) Hear(from raft.NodeID, c *Claim, version raft.Index, slack, now time.Duration) (news bool) {
	news = t.noteBegun(c.Group)
	if !t.Has(c.Group) {
		return news
	}
	news = t.leaders.heard(c.Group, c.Term, from, now) || news
	t.leaders.prolong(c.Group, c.Term, slack)
	if len(c.Members) > 0 {
		t.claimed[c.Group] = memberList{c.Members, c.Highest != 0, version, now + listTTL}
	}
	return news
}

// Disconnected records that a node has become unreachable, and reports whether it was leading a group.
func (t *Table) Disconnected(node raft.NodeID) (news bool) { return t.leaders.lost(node) }

// Show records a new topology.
func (t *Table) Show(next *topology.Topology) {
	for _, shard := range next.Present() {
		t.noteBegun(Of(shard))
	}
	t.shown = next.WithLayout(t.shown.Layout())
}

// noteBegun records that a group exists, which means that all its ancestors have split. It reports whether that is new.
func (t *Table) noteBegun(g raft.Group) (news bool) {
	shard := Shard(g)
	for l := t.shown.Layout(); l.Names(shard) && l.Shard(l.FirstSlot(shard)) < shard; l = t.shown.Layout() {
		parent := l.Shard(l.FirstSlot(shard))
		t.shown.Split(parent)
		t.Extend(len(t.shown.Shards))
		for _, child := range l.Children(parent) {
			t.masters[child] = t.masters[parent]
		}
		news = true
	}
	return news
}
