package membership

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// The branches of a volatile replica. A node begins in branch 0, in which no group runs, and stays there until it knows
// a better one. For shards that is topology.Shard.Branch + FirstBranch.
const (
	FirstBranch     = 1
	DissolvedBranch = math.MaxUint32 // of all groups, after the meta group has lost its majority
)

const metaGroup raft.Group = 0

func groupOf(shard int) raft.Group { return raft.Group(shard + 1) }

// Testimony is the answer of a member to a Count, as JSON.
type Testimony struct {
	Version raft.Index      // of its topology
	Groups  []raft.Standing // by group
}

// roll has the members of a version of the topology.
type roll struct {
	version raft.Index
	members []Address
}

// Count is one question of a Census to all members.
type Count struct {
	cluster      Cluster
	version      raft.Index // of the topology whose members it asks
	began, ended time.Duration

	witnesses map[raft.NodeID]Testimony // the members that have answered, and this node
	silent    []string                  // addresses
	newcomers []raft.NodeID             // the nodes that have answered in place of members
	led       bool                      // a witness knows a leader of the meta group
	newer     roll                      // the latest one among those of the witnesses
}

// Count begins a count from the members and the testimony of this node, and returns the members to ask.
func (s *Census) Count(f Facts, members []Address, own Testimony) (*Count, []Address) {
	r := s.roll
	if r.version <= f.Version {
		r = roll{f.Version, members}
	}
	c := &Count{cluster: f.Self.Repl, version: r.version, began: f.Now}
	c.witnesses = map[raft.NodeID]Testimony{f.Self.Node: own}
	return c, slices.DeleteFunc(slices.Clone(r.members), func(m Address) bool { return m.Node == f.Self.Node })
}

// Add records the answer from the address of a member. t is nil if it has no complete testimony.
func (c *Count) Add(member Address, answer *Contact, t *Testimony) {
	switch {
	case answer.Err != nil:
		c.silent = append(c.silent, member.Peer)
	case answer.From.Node != member.Node || answer.From.Repl != c.cluster:
		c.newcomers = append(c.newcomers, answer.From.Node)
	case t == nil: // it is too busy to answer, or is leaving
		c.silent = append(c.silent, member.Peer)
	default:
		c.witnesses[member.Node], c.led = *t, c.led || answer.Led
		if t.Version > max(c.version, c.newer.version) {
			c.newer = roll{t.Version, answer.Members}
		}
	}
}

// standings returns the replicas of a group, in the order of their nodes.
func (c *Count) standings(g raft.Group) []raft.Standing {
	all := make([]raft.Standing, len(c.witnesses))
	for i, id := range slices.SortedFunc(maps.Keys(c.witnesses), topology.Compare) {
		if groups := c.witnesses[id].Groups; int(g) < len(groups) { // it may not know of a split
			all[i] = groups[g]
		}
	}
	return all
}

// allIn reports whether all witnesses are in the given branch of a group.
func (c *Count) allIn(g raft.Group, branch uint32) bool {
	return !slices.ContainsFunc(c.standings(g), func(s raft.Standing) bool { return s.Branch != branch })
}

// lost reports whether a group can never have a leader again. The answers of one count come at different times, but if
// they equal those of the count before, they were all true at one moment.
func (c *Count) lost(g raft.Group, before *Count) bool {
	all := c.standings(g)
	return before != nil && before.version == c.version && reflect.DeepEqual(before.standings(g), all) &&
		!raft.Survives(all)
}

// allDissolved reports whether all witnesses have dissolved the cluster, and run no replica any more.
func (c *Count) allDissolved() bool {
	runs := func(s raft.Standing) bool { return s.Branch != 0 && s.Branch != DissolvedBranch }
	for _, t := range c.witnesses {
		if slices.ContainsFunc(t.Groups, runs) {
			return false
		}
	}
	return c.allIn(metaGroup, DissolvedBranch)
}

// findsJoining reports whether a node that is no member yet has answered in place of one.
func (c *Count) findsJoining(t *topology.Topology) bool {
	return slices.ContainsFunc(c.newcomers, func(id raft.NodeID) bool { return t.Member(id) == nil })
}

// foundersOf returns the first replicas of a shard that begins anew: an odd number of the witnesses. It prefers those
// that should hold the shard, and avoids those that are being drained. Placement evens out the shares later.
func (c *Count) foundersOf(t *topology.Topology, shard int) (want []topology.Want) {
	var wanted, others, draining []raft.NodeID
	for i := range t.Members {
		m := &t.Members[(shard+i)%len(t.Members)]
		switch _, runs := c.witnesses[m.ID]; {
		case !runs:
		case m.Draining:
			draining = append(draining, m.ID)
		case t.Shards[shard].Wants(m.ID):
			wanted = append(wanted, m.ID)
		default:
			others = append(others, m.ID)
		}
	}
	all := slices.Concat(wanted, others, draining)
	odd := (max(1, min(len(all), t.Factor)) - 1) | 1
	for _, id := range all[:min(len(all), odd)] {
		want = append(want, topology.Want{Node: id, Voter: true})
	}
	return want
}
