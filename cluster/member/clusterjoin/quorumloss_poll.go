package clusterjoin

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// A branch identifies one history of an in-memory group, which gets a new branch when it starts over. A node starts in
// branch 0, in which no group runs, and stays there until it learns the current one. For a shard, that is
// topology.Shard.Branch + FirstBranch.
const (
	FirstBranch     = 1
	DissolvedBranch = math.MaxUint32 // used for all groups after the meta group has lost its quorum
)

const metaGroup raft.Group = 0

func groupOf(shard int) raft.Group { return raft.Group(shard + 1) }

// ReplicaStates is a member's answer to a Poll. It is sent as JSON.
type ReplicaStates struct {
	Version raft.Index      // its topology version
	Groups  []raft.Standing // by group
}

// memberList holds the members in one version of the topology.
type memberList struct {
	version raft.Index
	members []Address
}

// Poll is one round in which a QuorumLossCheck asks all members for their state.
type Poll struct {
	cluster      Cluster
	version      raft.Index // the topology version whose members are asked
	began, ended time.Duration

	answers   map[raft.NodeID]ReplicaStates // from this node and the members that answered
	silent    []string                      // the addresses that didn't answer
	newcomers []raft.NodeID                 // the nodes that answered instead of members
	led       bool                          // an answering member knows the meta group's leader
	newer     memberList                    // the latest member list received, if newer than the one polled
}

// NewPoll starts a poll, given this node's member list and replica states, and returns the members to ask.
func (s *QuorumLossCheck) NewPoll(f Facts, members []Address, own ReplicaStates) (*Poll, []Address) {
	r := s.members
	if r.version <= f.Version {
		r = memberList{f.Version, members}
	}
	p := &Poll{cluster: f.Self.Repl, version: r.version, began: f.Now}
	p.answers = map[raft.NodeID]ReplicaStates{f.Self.Node: own}
	return p, slices.DeleteFunc(slices.Clone(r.members), func(m Address) bool { return m.Node == f.Self.Node })
}

// Add records the answer from a member's address. t is nil if the answer doesn't describe all of its replicas.
func (p *Poll) Add(member Address, answer *Contact, t *ReplicaStates) {
	switch {
	case answer.Err != nil:
		p.silent = append(p.silent, member.Peer)
	case answer.From.Node != member.Node || answer.From.Repl != p.cluster:
		p.newcomers = append(p.newcomers, answer.From.Node)
	case t == nil: // it is too busy to answer, or is leaving
		p.silent = append(p.silent, member.Peer)
	default:
		p.answers[member.Node], p.led = *t, p.led || answer.Led
		if t.Version > max(p.version, p.newer.version) {
			p.newer = memberList{t.Version, answer.Members}
		}
	}
}

// standings returns the states of a group's replicas, sorted by node ID.
func (p *Poll) standings(g raft.Group) []raft.Standing {
	all := make([]raft.Standing, len(p.answers))
	for i, id := range slices.SortedFunc(maps.Keys(p.answers), topology.Compare) {
		if groups := p.answers[id].Groups; int(g) < len(groups) { // the node may not know about a split
			all[i] = groups[g]
		}
	}
	return all
}

// allIn reports whether all answering members are in the given branch of a group.
func (p *Poll) allIn(g raft.Group, branch uint32) bool {
	return !slices.ContainsFunc(p.standings(g), func(s raft.Standing) bool { return s.Branch != branch })
}

// lost reports whether a group can never have a leader again. The answers in one poll arrive at different times, but if
// they match the previous poll's, there was a moment at which they were all true.
func (p *Poll) lost(g raft.Group, before *Poll) bool {
	all := p.standings(g)
	return before != nil && before.version == p.version && reflect.DeepEqual(before.standings(g), all) &&
		!raft.CanElect(all)
}

// allDissolved reports whether all answering members have dissolved the cluster and stopped all their replicas.
func (p *Poll) allDissolved() bool {
	runs := func(s raft.Standing) bool { return s.Branch != 0 && s.Branch != DissolvedBranch }
	for _, t := range p.answers {
		if slices.ContainsFunc(t.Groups, runs) {
			return false
		}
	}
	return p.allIn(metaGroup, DissolvedBranch)
}

// findsJoining reports whether a node that is not a member yet has answered instead of a member.
func (p *Poll) findsJoining(t *topology.Topology) bool {
	return slices.ContainsFunc(p.newcomers, func(id raft.NodeID) bool { return t.Member(id) == nil })
}

// foundersOf returns the initial replicas of a shard that starts over: an odd number of the answering members. It
// prefers members that should hold the shard, and avoids those being drained. Placement rebalances later.
func (p *Poll) foundersOf(t *topology.Topology, shard int) (want []topology.Want) {
	var wanted, others, draining []raft.NodeID
	for i := range t.Members {
		m := &t.Members[(shard+i)%len(t.Members)]
		switch _, runs := p.answers[m.ID]; {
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
