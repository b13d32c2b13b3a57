package health

import (
	"slices"
	"time"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/placement"
	"duva/raft"
)

// stallTime is the time that a new cluster waits for copies that make no progress. Then it accepts commands anyway.
const stallTime = 10 * time.Second

// FirstCopies keeps the clients of a new cluster waiting until the servers that form it have their copies. Otherwise an
// acknowledged write would be on one disk only. The zero value waits for nothing.
type FirstCopies struct {
	founders int
	until    time.Duration  // the end of the wait, unless the copies make progress
	progress []copyProgress // by group
}

// AwaitFirstCopies begins the wait of a cluster that a number of servers form.
func AwaitFirstCopies(founders int, now time.Duration) FirstCopies {
	return FirstCopies{founders: founders, until: now + stallTime}
}

// Pending reports whether clients have to wait.
func (c *FirstCopies) Pending() bool { return c.founders > 0 }

// Founders returns the number of servers that form the cluster, or 0 if the wait is not pending.
func (c *FirstCopies) Founders() int { return c.founders }

// Update ends the wait if the copies are complete or have stalled. In the second case it returns the name of a group
// that lacks one. takesOver reports whether the cluster still takes over a dump, which counts as progress.
func (c *FirstCopies) Update(f groups.Facts, dead func(raft.NodeID) bool, takesOver bool) (lacking string) {
	if !c.Pending() {
		return ""
	}
	if c.advance(f, dead) || takesOver {
		c.until = f.Now + stallTime
	}
	lacking = c.lacking(f)
	if lacking != "" && f.Now < c.until {
		return ""
	}
	*c = FirstCopies{}
	return lacking
}

// lacking returns the name of a group with too few voters, or "".
func (c *FirstCopies) lacking(f groups.Facts) string {
	t := f.Topology
	servers := min(c.founders, max(len(t.Members), c.founders-len(t.Tombstones))) // a forgotten server gets no copy
	enough := (min(servers, t.Factor) - 1) | 1                                    // an odd number of replicas votes
	for _, g := range f.Shown.Groups() {
		if t.Version == 0 || groups.Voters(f.Members(g)) < enough {
			return placement.Name(g)
		}
	}
	return ""
}

// advance reports whether the copies have grown since the last call. A snapshot that is being written counts, too,
// because the copies wait for it.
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

// copyProgress follows the copies of one group of a new cluster.
type copyProgress struct {
	goal    raft.Index // the end of the log when the first other member came. Later entries must not prolong the wait
	entries raft.Index // up to goal, of all members together
}

// advance records the members of a group whose log ends at last, and reports whether they have got more of it.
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
