package groups

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// Table has the knowledge about all groups. It grows when shards split.
type Table struct {
	shown   topology.Topology // see Facts.Shown
	reports Reports
	leaders leaders
	claimed []memberList // by group: the members, if another node leads it
	serving []Serving    // by shard
	masters []masterTime // by shard
}

// memberList has the members of a group according to its leader.
type memberList struct {
	members []raft.Member
	settled bool          // no change of them is under way
	version raft.Index    // of the topology that the leader follows
	until   time.Duration // the list is too old from then on
}

// listTerm is the time for which a memberList is valid.
const listTerm = 3 * time.Second

// NewTable returns the table of a cluster that has begun with a number of shards.
func NewTable(shards int) Table {
	t := Table{shown: *topology.New(shards)}
	t.Extend(shards)
	return t
}

// Extend makes room for the shards whose numbers are below shards.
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

// Has reports whether the table has room for a group. A number from another node must pass this check.
func (t *Table) Has(g raft.Group) bool { return int(g) < len(t.reports) }

// Report returns the latest report of this node's replica of a group. The caller must not change it.
func (t *Table) Report(g raft.Group) *replica.Report { return &t.reports[g] }

// LeadsMeta reports whether this node leads the meta group.
func (t *Table) LeadsMeta() bool { return Leads(&t.reports[Meta].View) }

// Note records the reports of this node's replicas, and takes the memory of serving. It reports whether clients and
// other nodes should learn of a change at once.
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

// DropReplicas records that this node has no replicas any more.
func (t *Table) DropReplicas() { clear(t.reports) }

// Claim says that its sender leads a group. Highest and Yours are 0 while a change of the members is under way.
type Claim struct {
	Group   raft.Group
	Term    raft.Term
	Highest raft.ReplicaID // the highest id ever given in the group
	Yours   raft.ReplicaID // the receiver's replica; 0: it has none
	Members []raft.Member  // the leader of the meta group always gets them, the others once a second
}

// Excludes reports whether the claim proves that the group has removed the receiver's replica, or has never committed
// its addition.
func (c *Claim) Excludes(own raft.ReplicaID) bool {
	if c.Highest == 0 || own == c.Yours {
		return false
	}
	overwritten := raft.Term(own>>16) < c.Term // a leader of a later term has committed without it
	return own <= c.Highest || overwritten
}

// Hear records the claim of another node, and reports whether it is news. version is that of the sender's topology, and
// slack is the time by which its next claim may be later than usual.
func (t *Table) Hear(from raft.NodeID, c *Claim, version raft.Index, slack, now time.Duration) (news bool) {
	news = t.noteBegun(c.Group)
	if !t.Has(c.Group) {
		return news
	}
	news = t.leaders.heard(c.Group, c.Term, from, now) || news
	t.leaders.prolong(c.Group, c.Term, slack)
	if len(c.Members) > 0 {
		t.claimed[c.Group] = memberList{c.Members, c.Highest != 0, version, now + listTerm}
	}
	return news
}

// Disconnected records that a node cannot be reached any more, and reports whether it has led a group.
func (t *Table) Disconnected(node raft.NodeID) (news bool) { return t.leaders.lost(node) }

// Show records a new topology.
func (t *Table) Show(next *topology.Topology) {
	for _, shard := range next.Present() {
		t.noteBegun(Of(shard))
	}
	t.shown = next.Refined(t.shown.Layout())
}

// noteBegun notes that a group exists, so all its ancestors have split. It reports whether that is news.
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
