package health

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// stallTime is how long a new cluster waits for replicas that make no progress. After that, it waits only for a
// second copy.
const stallTime = 10 * time.Second

// FirstCopies makes a new cluster's clients wait until the founding servers have their replicas. Otherwise an
// acknowledged write could exist on only one disk. The zero value waits for nothing.
type FirstCopies struct {
	founders int
	inMemory bool
	stalled  bool           // the replicas have stopped making progress once
	until    time.Duration  // when the replicas count as stalled, unless they make progress
	progress []copyProgress // by group
}

// AwaitFirstCopies starts the wait for a cluster with the given number of founding servers.
func AwaitFirstCopies(founders int, inMemory bool, now time.Duration) FirstCopies {
	return FirstCopies{founders: founders, inMemory: inMemory, until: now + stallTime}
}

// Pending reports whether clients have to wait.
func (c *FirstCopies) Pending() bool { return c.founders > 0 }

// Founders returns the number of founding servers that the cluster is waiting for, or 0 if no wait is pending.
func (c *FirstCopies) Founders() int { return c.founders }

// Update ends the wait if the replicas are complete. Once they have stalled, two voters in each group are enough, or one
// if a group of two has no second voter. At that moment, Update returns the name of a group with too few voters.
// takesOver says whether the cluster is still loading its initial data, such as an RDB file, which counts as progress.
func (c *FirstCopies) Update(f groups.Facts, dead func(raft.NodeID) bool, takesOver bool) (lacking string) {
	if !c.Pending() {
		return ""
	}
	if c.advance(f, dead) || takesOver {
		c.until = f.Now + stallTime
	}
	lacking = c.lacking(f)
	switch {
	case lacking != "" && (f.Now < c.until || c.stalled):
		return ""
	case lacking != "" && c.founders > 1 && placement.Pairs(f.Topology, c.inMemory):
		c.founders, c.stalled = 2, true
	default:
		*c = FirstCopies{}
	}
	return lacking
}

// lacking returns the name of a group with too few voters, or "".
func (c *FirstCopies) lacking(f groups.Facts) string {
	t := f.Topology
	// Don't wait for founding servers that have since been removed from the cluster.
	servers := min(c.founders, max(len(t.Members), c.founders-len(t.Tombstones)))
	// Expect both of two replicas to vote, unless the plan has made one of them a learner.
	unpaired := func(s topology.Shard) bool { return len(s.Want) == 2 && votersIn(s.Want) == 1 }
	enough := placement.Voters(min(servers, t.Factor), !slices.ContainsFunc(t.Shards, unpaired))
	for _, g := range f.Shown.Groups() {
		if t.Version == 0 || groups.Voters(f.Members(g)) < enough {
			return placement.Name(g)
		}
	}
	return ""
}

// advance reports whether the replicas have made progress since the last call. Writing a snapshot, or sending one to a
// live member, also counts as progress, because the new replicas have to wait for it.
func (c *FirstCopies) advance(f groups.Facts, dead func(raft.NodeID) bool) (grown bool) {
	c.progress = sliceutil.Padded(c.progress, len(f.Reports))
	fills := func(m raft.MemberStatus) bool { return m.Filling && !dead(m.Node) }
	for _, g := range f.Shown.Groups() {
		r := &f.Reports[g]
		if c.progress[g].advance(r.View.Last, r.Members) || r.View.Taking || slices.ContainsFunc(r.Members, fills) {
			grown = true
		}
	}
	return grown
}

// copyProgress tracks the replicas of one group in a new cluster.
type copyProgress struct {
	goal    raft.Index // the log's last index when a second member joined; later entries aren't progress
	entries raft.Index // entries up to goal, summed over all members
}

// advance records how much of a group's log its members have received, and reports whether that has increased. The
// first argument is the log's last index.
func (c *copyProgress) advance(last raft.Index, members []raft.MemberStatus) bool {
	if c.goal == 0 && len(members) > 1 {
		c.goal = last
	}
	before, entries := c.entries, raft.Index(0)
	for _, m := range members {
		entries += min(m.Match, c.goal)
	}
	c.entries = max(before, entries)
	return entries > before
}
