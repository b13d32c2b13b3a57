package placement

import (
	"cmp"
	"slices"

	"duva/cluster/level"
	"duva/cluster/topology"
	"duva/raft"
)

const (
	millisecond raft.Time = 1e6

	aliveFor = 500 * millisecond    // a member that has answered within this time is alive
	fillFor  = 10_000 * millisecond // a learner whose log has not grown for this long does not delay other steps
	calmFor  = 5_000 * millisecond  // for rule 7 of NextStep: the preferred leader must have kept up, and answered promptly, for this long
	busyFor  = 10_000 * millisecond // ... or have kept up for this long, if the machines are never calm
	longFor  = 30_000 * millisecond // ... or have voted for this long, if it falls behind now and then
	briefly  = 1_000 * millisecond  // ... and have kept up for this long
	prompt   = 250 * millisecond    // after about this time without a message from the leader, others want to lead. Idle members answer 50 ms later
)

// Group is the knowledge of a leader about its group. Observe sets all fields but Pairs, Member.MayReturn and
// Member.Awaited.
type Group struct {
	Now     raft.Time
	Self    raft.ReplicaID // the leader
	Want    []topology.Want
	Members []Member
	Changed raft.Time // when the leader first saw these members with these wanted replicas
	Pairs   bool      // two voters are better than one; see Pairs
}

// Member is a member of a group.
type Member struct {
	raft.MemberStatus
	Grown raft.Time // when its log last grew, or when the leader first saw it
	Well  raft.Time // since when it has been alive and has kept up with the log; 0: it does not
	Votes raft.Time // since when the leader has seen it vote; 0: it does not
	Calm  raft.Time // since when, besides, neither it nor the leader has stood still for long; 0: one of them has just now

	// MayReturn says that the group is in memory, and that the member's node is not known to have ended. Observe clears it.
	MayReturn bool

	// Awaited says that the member need not prove itself before it leads, because another node is stopping. Observe clears it.
	Awaited bool
}

// Observe updates the group with the leader's present knowledge. A new leader begins with an empty Group.
func (g *Group) Observe(now raft.Time, self raft.ReplicaID, want []topology.Want, members []raft.MemberStatus) {
	old := g.Members
	stoodStill := now-g.Now > prompt
	changed := g.Changed
	if !slices.Equal(g.Want, want) || !slices.EqualFunc(old, members, func(o Member, m raft.MemberStatus) bool { return o.Member == m.Member }) {
		changed = now
	}
	*g = Group{Now: now, Self: self, Want: want, Members: make([]Member, len(members)), Changed: changed}
	for i, status := range members {
		m := Member{MemberStatus: status, Grown: now}
		before := i
		if i >= len(old) || old[i].Replica != status.Replica {
			before = slices.IndexFunc(old, func(o Member) bool { return o.Replica == status.Replica })
		}
		if before >= 0 && old[before].Match == m.Match {
			m.Grown = old[before].Grown
		}
		if m.Voter {
			m.Votes = now
			if before >= 0 && old[before].Votes != 0 {
				m.Votes = old[before].Votes
			}
		}
		if g.alive(&m) && m.Caught {
			m.Well = now
			if before >= 0 && old[before].Well != 0 {
				m.Well = old[before].Well
			}
		}
		if m.Well != 0 && !stoodStill && (m.Replica == self || now-m.Heard <= prompt) {
			m.Calm = now
			if before >= 0 && old[before].Calm != 0 {
				m.Calm = old[before].Calm
			}
		}
		g.Members[i] = m
	}
}

// StepKind is the kind of a Step.
type StepKind uint8

const (
	None       StepKind = iota // the group is as wanted, or has to wait
	AddLearner                 // on Node
	Promote                    // Replica
	Remove                     // Replica
	Transfer                   // the leadership to Replica
)

func (k StepKind) String() string {
	return [...]string{"none", "add learner", "promote", "remove", "transfer"}[k]
}

// Step is one change of a group's members, or a transfer of its leadership.
type Step struct {
	Kind    StepKind
	Node    raft.NodeID    // of the replica
	Replica raft.ReplicaID // 0 for AddLearner
}

// NextStep returns the next step from the members that a group has to the ones that it should have. The leader asks
// again when the step is done. It is the first possible step in this order:
//
//  1. Remove a member that has lost its data.
//  2. Add a learner for a wanted node without a replica, unless another learner is being filled.
//  3. Remove a learner from a node that is not wanted.
//  4. Remove a dead voter that is not wanted, once a learner can take its place at once. If the voter may return, the learner is
//     promoted first: a group of two in memory would lose all keys with one more node.
//  5. Promote a wanted learner that has caught up, if the number of voters is odd then or after the next step.
//     A single voter stops waiting for a second learner that makes no progress, because its writes are on only one disk.
//  6. Remove a voter that is not wanted, once all wanted ones vote. If it leads, transfer the leadership first.
//  7. Transfer the leadership to the preferred leader, once it has kept up for some seconds and no member is being filled.
//     On busy machines, whose pauses cause elections, this takes twice as long, and half a minute if they are overloaded.
//     A member that is Awaited only has to keep up now.
//
// No step leaves the group without a majority of voters that are alive and have caught up. For rule 6 they must have answered since
// the last change: a group of three that shrinks has two voters for a moment, and needs them both.
func NextStep(g *Group) Step {
	for _, rule := range []func(*Group) (Step, bool){lost, missing, unwantedLearner, deadVoter, promotion, unwantedVoter, preferred} {
		step, found := rule(g)
		if found {
			return step
		}
	}
	return Step{}
}

// HandOver is NextStep for a leader whose node the cluster has forgotten. The node does not learn the topology any more, so
// another voter must lead the group and decide about its members. g.Want has the nodes that still belong to the cluster, as far as the
// leader knows. It prefers them, because another forgotten node would hand the group back.
func HandOver(g *Group) (step Step) {
	voters, _, _ := g.count()
	for i := range g.Members {
		m := &g.Members[i]
		if m.Replica == g.Self || m.Well == 0 || !m.Voter && voters > 1 {
			continue
		}
		next := Step{Kind: Transfer, Node: m.Node, Replica: m.Replica}
		if !m.Voter {
			next.Kind = Promote
		}
		if g.wanted(m) != nil {
			return next
		}
		step = cmp.Or(step, next)
	}
	return step
}

// Heir returns the transfer by which a stopping leader passes its group on, or no step if no other voter keeps up. It
// chooses the node that leads the fewest shards, by the numbers in shares. Otherwise a rolling restart could leave a
// single master, and some libraries would know no other node when that one dies.
func Heir(g *Group, shares map[raft.NodeID]int) (step Step) {
	for i := range g.Members {
		m := &g.Members[i]
		fit := m.Replica != g.Self && m.Voter && g.votes(m) && m.Well != 0
		if fit && (step.Kind == None || shares[m.Node] < shares[step.Node]) {
			step, _ = stepFor(Transfer, m)
		}
	}
	return step
}

func stepFor(kind StepKind, m *Member) (Step, bool) {
	return Step{Kind: kind, Node: m.Node, Replica: m.Replica}, true
}

func lost(g *Group) (Step, bool) {
	for i := range g.Members {
		if m := &g.Members[i]; m.Lost && m.Replica != g.Self && g.safe(m, false) {
			return stepFor(Remove, m)
		}
	}
	return Step{}, false
}

// filling reports whether a wanted learner receives data. One without progress for some seconds does not count.
func (g *Group) filling() bool {
	return slices.ContainsFunc(g.Members, func(m Member) bool {
		return !m.Voter && !m.Lost && !m.Caught && g.wanted(&m) != nil && g.Now-m.Grown < fillFor
	})
}

func missing(g *Group) (Step, bool) {
	limit := level.FewMembers // a member may have an earlier release, unless the cluster has admitted more
	if len(g.Want) > limit {
		limit = raft.MaxMembers
		_, promotes := promotion(g)
		if promotes { // so many additions take too long for a group that lacks voters
			return Step{}, false
		}
	}
	if len(g.Members) >= limit || g.filling() {
		return Step{}, false
	}
	for _, w := range g.Want {
		if g.member(w.Node) == nil {
			return Step{Kind: AddLearner, Node: w.Node}, true
		}
	}
	return Step{}, false
}

func unwantedLearner(g *Group) (Step, bool) {
	for i := range g.Members {
		if m := &g.Members[i]; !m.Voter && g.wanted(m) == nil {
			return stepFor(Remove, m)
		}
	}
	return Step{}, false
}

func deadVoter(g *Group) (Step, bool) {
	voters, ready, outstanding := g.count()
	for i := range g.Members {
		m := &g.Members[i]
		if g.dispensable(m) && (voters%2 == 0 || ready > 0 && !m.MayReturn || outstanding == 0) {
			return stepFor(Remove, m)
		}
	}
	return Step{}, false
}

// dispensable reports whether the member is a dead voter that is not wanted, and that the majority does not need.
func (g *Group) dispensable(m *Member) bool {
	return m.Voter && !g.votes(m) && !g.alive(m) && g.safe(m, false)
}

func promotion(g *Group) (Step, bool) {
	voters, ready, outstanding := g.count()
	replaces := slices.ContainsFunc(g.Members, func(m Member) bool { return g.dispensable(&m) }) // rule 4 follows
	for i := range g.Members {
		m := &g.Members[i]
		if voters == 1 && (m.Calm == 0 || m.Heard < g.Changed) {
			continue // a single voter depends on the second one at once, and the change may be that it has been replaced
		}
		alone := voters == 1 && g.Pairs && g.Now-m.Well >= fillFor && !g.filling()
		if g.ready(m) && (voters%2 == 0 || ready > 1 || outstanding == 1 || replaces || alone) && g.safe(m, true) {
			return stepFor(Promote, m)
		}
	}
	return Step{}, false
}

func unwantedVoter(g *Group) (Step, bool) {
	_, _, outstanding := g.count()
	if outstanding > 0 {
		return Step{}, false
	}
	step, found := removeVoter(g, func(m *Member) bool { return g.wanted(m) == nil })
	if found { // its node may be about to stop, so it leaves before others that only become learners
		return step, true
	}
	return removeVoter(g, func(*Member) bool { return true })
}

// removeVoter removes one of the chosen members that should not vote.
func removeVoter(g *Group, chosen func(*Member) bool) (Step, bool) {
	for i := range g.Members {
		m := &g.Members[i]
		if !m.Voter || g.votes(m) || !chosen(m) || !g.safeSince(m, false, g.Changed) {
			continue
		}
		if m.Replica != g.Self {
			return stepFor(Remove, m)
		}
		for _, w := range g.Want { // the preferred leader comes first
			to := g.member(w.Node)
			if w.Voter && to.Well != 0 {
				return stepFor(Transfer, to)
			}
		}
	}
	return Step{}, false
}

func preferred(g *Group) (Step, bool) {
	if g.filling() || slices.ContainsFunc(g.Members, func(m Member) bool { return m.Filling && g.alive(&m) }) {
		return Step{}, false
	}
	for _, w := range g.Want {
		if w.Voter {
			m := g.member(w.Node)
			if m == nil || !m.Voter || m.Replica == g.Self || m.Well == 0 {
				break
			}
			if m.Awaited {
				return stepFor(Transfer, m)
			}
			if m.Calm != 0 && g.Now-m.Calm >= calmFor || g.Now-m.Well >= busyFor || g.Now-m.Votes >= longFor && g.Now-m.Well >= briefly {
				return stepFor(Transfer, m)
			}
			break
		}
	}
	return Step{}, false
}

func (g *Group) alive(m *Member) bool {
	return m.Replica == g.Self || !m.Lost && m.Heard != 0 && g.Now-m.Heard <= aliveFor
}

func (g *Group) member(node raft.NodeID) *Member {
	i := slices.IndexFunc(g.Members, func(m Member) bool { return m.Node == node })
	if i < 0 {
		return nil
	}
	return &g.Members[i]
}

// wanted returns the wanted replica on the member's node, or nil.
func (g *Group) wanted(m *Member) *topology.Want {
	i := slices.IndexFunc(g.Want, func(w topology.Want) bool { return w.Node == m.Node })
	if i < 0 {
		return nil
	}
	return &g.Want[i]
}

// votes reports whether the member should be a voter.
func (g *Group) votes(m *Member) bool {
	w := g.wanted(m)
	return w != nil && w.Voter
}

// ready reports whether the member is a learner that should vote and can.
func (g *Group) ready(m *Member) bool { return !m.Voter && m.Well != 0 && g.votes(m) }

// count returns the number of voters, of learners that are ready to vote, and of wanted voters that do not vote yet.
func (g *Group) count() (voters, ready, outstanding int) {
	for i := range g.Members {
		m := &g.Members[i]
		if m.Voter {
			voters++
		}
		if g.ready(m) {
			ready++
		}
	}
	for _, w := range g.Want {
		if !w.Voter {
			continue
		}
		m := g.member(w.Node)
		if m == nil || !m.Voter {
			outstanding++
		}
	}
	return voters, ready, outstanding
}

// safe reports whether a majority of the voters is alive and has caught up after the member has become a voter, or after
// it has been removed.
func (g *Group) safe(changed *Member, voter bool) bool { return g.safeSince(changed, voter, 0) }

// safeSince is like safe, but counts only the members that have answered a message which the leader sent at the given time or later.
func (g *Group) safeSince(changed *Member, voter bool, since raft.Time) bool {
	voters, well := 0, 0
	for i := range g.Members {
		m := &g.Members[i]
		if m == changed && voter || m != changed && m.Voter {
			voters++
			if m.Well != 0 && (m.Replica == g.Self || m.Heard >= since) {
				well++
			}
		}
	}
	return well > voters/2
}
