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

// The branches of a volatile replica. A node begins in branch 0, in which no group runs, and stays there until it knows
// a better one. For shards that is topology.Shard.Branch + FirstBranch.
const (
	FirstBranch     = 1
	DissolvedBranch = math.MaxUint32 // of all groups, after the meta group has lost its majority
)

const metaGroup raft.Group = 0

func groupOf(shard int) raft.Group { return raft.Group(shard + 1) }

// ReplicaStates is the answer of a member to a Poll, as JSON.
type ReplicaStates struct {
	Version raft.Index      // of its topology
	Groups  []raft.Standing // by group
}

// memberList has the members of a version of the topology.
type memberList struct {
	version raft.Index
	members []Address
}

// Poll is one question of a QuorumLossCheck to all members.
type Poll struct {
	cluster      Cluster
	version      raft.Index // of the topology whose members it asks
	began, ended time.Duration

	answers   map[raft.NodeID]ReplicaStates // the members that have answered, and this node
	silent    []string                      // addresses
	newcomers []raft.NodeID                 // the nodes that have answered in place of members
	led       bool                          // an answering member knows a leader of the meta group
	newer     memberList                    // the latest one among those of the answering members
}

// NewPoll begins a poll from the members and the replica states of this node, and returns the members to ask.
func (s *QuorumLossCheck) NewPoll(f Facts, members []Address, own ReplicaStates) (*Poll, []Address) {
	r := s.members
	if r.version <= f.Version {
		r = memberList{f.Version, members}
	}
	p := &Poll{cluster: f.Self.Repl, version: r.version, began: f.Now}
	p.answers = map[raft.NodeID]ReplicaStates{f.Self.Node: own}
	return p, slices.DeleteFunc(slices.Clone(r.members), func(m Address) bool { return m.Node == f.Self.Node })
}

// Add records the answer from the address of a member. t is nil if it has not described all its replicas.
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

// standings returns the replicas of a group, in the order of their nodes.
func (p *Poll) standings(g raft.Group) []raft.Standing {
	all := make([]raft.Standing, len(p.answers))
	for i, id := range slices.SortedFunc(maps.Keys(p.answers), topology.Compare) {
		if groups := p.answers[id].Groups; int(g) < len(groups) { // it may not know of a split
			all[i] = groups[g]
		}
	}
	return all
}

// allIn reports whether all answering members are in the given branch of a group.
func (p *Poll) allIn(g raft.Group, branch uint32) bool {
	return !slices.ContainsFunc(p.standings(g), func(s raft.Standing) bool { return s.Branch != branch })
}

// lost reports whether a group can never have a leader again. The answers of one poll come at different times, but if
// they equal those of the poll before, they were all true at one moment.
func (p *Poll) lost(g raft.Group, before *Poll) bool {
	all := p.standings(g)
	return before != nil && before.version == p.version && reflect.DeepEqual(before.standings(g), all) &&
		!raft.Survives(all)
}

// allDissolved reports whether all answering members have dissolved the cluster, and run no replica any more.
func (p *Poll) allDissolved() bool {
	runs := func(s raft.Standing) bool { return s.Branch != 0 && s.Branch != DissolvedBranch }
	for _, t := range p.answers {
		if slices.ContainsFunc(t.Groups, runs) {
			return false
		}
	}
	return p.allIn(metaGroup, DissolvedBranch)
}

// findsJoining reports whether a node that is no member yet has answered in place of one.
func (p *Poll) findsJoining(t *topology.Topology) bool {
	return slices.ContainsFunc(p.newcomers, func(id raft.NodeID) bool { return t.Member(id) == nil })
}

// foundersOf returns the first replicas of a shard that begins anew: an odd number of the answering members. It prefers
// those that should hold the shard, and avoids those that are being drained. Placement evens out the shares later.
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
