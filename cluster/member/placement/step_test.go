package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/topology"
	"duva/raft"
)

// group is a model of a Raft group on the nodes A, B, C and so on. Its leader follows NextStep.
type group struct {
	Group
	now     raft.Time
	leader  raft.ReplicaID
	highest raft.ReplicaID
	members []raft.MemberStatus
	want    []topology.Want
	dead    string // nodes that do not answer
	slow    string // nodes whose learners never catch up

	mayReturn bool // the group is in memory, and its dead nodes are only silent
}

// newGroup returns a group with the members and wanted replicas that the strings name. Capital letters are voters, and
// small ones are learners that have caught up. The first live voter leads.
func newGroup(have, want, dead string) *group {
	g := &group{now: 1000 * millisecond, dead: dead}
	for _, c := range have {
		g.highest++
		g.members = append(g.members, raft.MemberStatus{Member: raft.Member{Replica: g.highest, Node: nodeOf(c), Voter: c < 'a'}, Caught: true})
	}
	for _, c := range want {
		g.want = append(g.want, topology.Want{Node: nodeOf(c), Voter: c < 'a'})
	}
	g.elect(0)
	return g
}

func nodeOf(c rune) raft.NodeID { return raft.NodeID{strings.ToUpper(string(c))[0]} }

func (g *group) isDead(node raft.NodeID) bool { return strings.IndexByte(g.dead, node[0]) >= 0 }

// elect makes the i-th live voter the leader. The new leader lacks the observations of the last one.
func (g *group) elect(i int) {
	var live []raft.ReplicaID
	for _, m := range g.members {
		if m.Voter && !g.isDead(m.Node) {
			live = append(live, m.Replica)
		}
	}
	g.leader = 0
	if len(live) > 0 {
		g.leader = live[i%len(live)]
	}
	g.Group = Group{}
}

func (g *group) String() string {
	names := ""
	for _, m := range g.members {
		name := string(rune(m.Node[0]))
		if !m.Voter {
			name = strings.ToLower(name)
		}
		if m.Replica == g.leader {
			name += "*"
		}
		names += name
	}
	return names
}

func (g *group) voters() (voters, live int) {
	for _, m := range g.members {
		if m.Voter {
			voters++
			if !g.isDead(m.Node) {
				live++
			}
		}
	}
	return voters, live
}

// observe lets the leader hear from all live nodes. Their learners catch up.
func (g *group) observe() {
	for i := range g.members {
		m := &g.members[i]
		if !g.isDead(m.Node) {
			m.Heard = g.now
			m.Caught = m.Caught || strings.IndexByte(g.slow, m.Node[0]) < 0
		}
	}
	g.Observe(g.now, g.leader, g.want, g.members)
	for i := range g.Members {
		g.Members[i].MayReturn = g.mayReturn
	}
}

// step asks for the next step and carries it out. If there is none, it waits for 4 s.
func (g *group) step(t *testing.T) Step {
	g.observe()
	s := NextStep(&g.Group)
	i := slices.IndexFunc(g.members, func(m raft.MemberStatus) bool { return m.Replica == s.Replica })
	switch s.Kind {
	case None:
		for range 4000 * millisecond / prompt {
			g.now += prompt
			g.observe()
		}
		return s
	case AddLearner:
		require.False(t, slices.ContainsFunc(g.members, func(m raft.MemberStatus) bool { return m.Node == s.Node }), "two replicas on a node")
		g.highest++
		g.members = append(g.members, raft.MemberStatus{Member: raft.Member{Replica: g.highest, Node: s.Node}})
	case Promote:
		require.True(t, g.members[i].Caught && !g.members[i].Voter)
		g.members[i].Voter = true
	case Remove:
		require.NotEqual(t, g.leader, s.Replica, "the leader removes itself")
		g.members = slices.Delete(g.members, i, i+1)
	case Transfer:
		require.True(t, g.members[i].Voter)
		if !g.isDead(s.Node) { // otherwise the node has just died, and the leader continues
			g.leader = s.Replica
			g.Group = Group{}
		}
	}
	g.now += 100 * millisecond
	return s
}

// run follows the steps until none follows for 16 seconds. It checks the invariants after each one.
func (g *group) run(t *testing.T, crash func()) (steps []string) {
	start := g.String()
	seen := map[string]bool{}
	for quiet := 0; quiet < 4; {
		s := g.step(t)
		if s.Kind == None {
			quiet++
			continue
		}
		quiet = 0
		steps = append(steps, fmt.Sprintf("%s %s", s.Kind, s.Node[:1]))
		voters, live := g.voters()
		require.Greater(t, live, voters/2, "%s: no majority is alive after %v", start, steps) // cluster:I11
		if crash == nil {
			require.False(t, seen[g.String()], "%s: a state returns after %v", start, steps)
			seen[g.String()] = true
		} else {
			crash()
		}
		require.Less(t, len(steps), 40, "%s: %v", start, steps)
	}
	return steps
}

// asWanted reports whether the group has exactly its wanted replicas and the preferred leader.
func (g *group) asWanted() bool {
	for _, w := range g.want {
		if !slices.ContainsFunc(g.members, func(m raft.MemberStatus) bool { return m.Node == w.Node && m.Voter == w.Voter && m.Caught }) {
			return false
		}
	}
	shard := topology.Shard{Want: g.want}
	return len(g.members) == len(g.want) && g.member(shard.Preferred()).Replica == g.leader
}

// TestGroupsReachTheirWantedReplicas begins with every possible group of up to four nodes, for all wanted replicas and
// all sets of dead nodes.
func TestGroupsReachTheirWantedReplicas(t *testing.T) { // cluster:I7, cluster:I11
	simtest.Slow(t)
	var all []string // for each node: nothing, a voter or a learner
	for i := range 81 {
		members := ""
		for n := range 4 {
			members += []string{"", string(rune('A' + n)), string(rune('a' + n))}[i%3]
			i /= 3
		}
		if members != strings.ToLower(members) {
			all = append(all, members)
		}
	}
	for _, have := range all {
		for _, dead := range []string{"", "A", "C", "BD"} {
			voters, live := newGroup(have, "", dead).voters()
			if live <= voters/2 {
				continue // it has no leader
			}
			for _, want := range all {
				for _, mayReturn := range slices.Compact([]bool{false, dead != ""}) {
					g := newGroup(have, want, dead)
					g.mayReturn = mayReturn
					steps := g.run(t, nil)
					if !strings.ContainsAny(strings.ToUpper(want), dead+"-") {
						require.True(t, g.asWanted(), "%s, want %s, dead %q: %v ends with %s", have, want, dead, steps, g)
					}
				}
			}
		}
	}
}

// TestAnotherLeaderContinues changes the leader after steps.
func TestAnotherLeaderContinues(t *testing.T) { // cluster:R1, cluster:R4
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 0))
		names := strings.Split("ABCDEFG", "")
		draw := func() string {
			r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			return strings.Join(names[:1+r.IntN(5)], "")
		}
		g := newGroup(draw(), draw(), "")
		crashes := 5
		steps := g.run(t, func() {
			if crashes > 0 && r.IntN(3) == 0 {
				crashes--
				g.elect(r.IntN(5))
			}
		})
		require.True(t, g.asWanted(), "seed %d: %v ends with %s", seed, steps, g)
	}
}

// TestNodesDieBetweenSteps lets nodes die and return at random. The group waits while it has no majority. When all
// nodes are back, it reaches its wanted replicas.
func TestNodesDieBetweenSteps(t *testing.T) { // cluster:R2, cluster:R13
	stuck, seeds := 0, simtest.Rounds(500)
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 0))
		have, want := []string{"A", "AB", "ABC", "ABCDE"}[r.IntN(4)], []string{"ABC", "ABD", "DEF", "BCDEF", "Fab"}[r.IntN(5)]
		g := newGroup(have, want, "")
		for range 60 {
			if r.IntN(6) == 0 {
				g.dead = []string{"", "", "A", "B", "C", "D", "F", "BD"}[r.IntN(8)]
			}
			voters, live := g.voters()
			leads := slices.ContainsFunc(g.members, func(m raft.MemberStatus) bool { return m.Replica == g.leader && !g.isDead(m.Node) })
			switch {
			case live <= voters/2:
				stuck++
				g.leader = 0
				g.now += 1000 * millisecond
			case !leads:
				g.now += 300 * millisecond
				g.elect(r.IntN(5))
			default:
				g.step(t)
			}
		}
		g.dead = ""
		g.elect(0)
		steps := g.run(t, nil)
		require.True(t, g.asWanted(), "seed %d: %s, want %s: %v ends with %s", seed, have, want, steps, g)
	}
	assert.Less(t, stuck, seeds*60/5)
}

// With two voters, the end of one would empty a group in memory, although the silent third one has all its keys.
func TestAGroupInMemoryKeepsASilentVoterUntilItsSuccessorVotes(t *testing.T) { // cluster:I16
	for _, tt := range []struct {
		want, slow string
		mayReturn  bool
		steps      []string
	}{
		{want: "ABD", steps: []string{"add learner D", "remove C", "promote D"}},
		{want: "ABD", mayReturn: true, steps: []string{"add learner D", "promote D", "remove C"}},
		{want: "ADE", slow: "E", mayReturn: true, steps: []string{"add learner D", "add learner E", "promote D", "remove C"}},
	} {
		g := newGroup("ABC", tt.want, "C")
		g.mayReturn, g.slow = tt.mayReturn, tt.slow
		assert.Equal(t, tt.steps, g.run(t, nil), "%+v", tt)
	}
}

// C still counts as alive when the group begins to shrink. If B left first, A and C would be the voters, and they would never have a majority.
func TestAGroupThatShrinksDoesNotRelyOnAVoterThatHasJustDied(t *testing.T) { // cluster:I11
	g := newGroup("ABC", "ABC", "")
	require.Empty(t, g.run(t, nil))
	g.now += 10 * millisecond
	g.dead, g.want = "C", g.want[:1]
	assert.Equal(t, []string{"remove C", "remove B"}, g.run(t, nil))
}

func TestStepsInTheirOrder(t *testing.T) {
	for _, tt := range []struct {
		name, have, want, dead, slow string
		steps                        string
	}{
		{name: "1 grows to 3", have: "A", want: "ABC", steps: "add learner B, add learner C, promote B, promote C"},
		{name: "1 of 3 votes while a learner is slow", have: "A", want: "ABC", slow: "C", steps: "add learner B, add learner C"},                 // cluster:R12
		{name: "D replaces C", have: "ABC", want: "ABD", steps: "add learner D, promote D, remove C"},                                            // cluster:R1
		{name: "D replaces the leader", have: "ABC", want: "BCD", steps: "add learner D, promote D, transfer B, remove A"},                       // cluster:R1
		{name: "D replaces C, which is dead", have: "ABC", want: "ABD", dead: "C", steps: "add learner D, remove C, promote D"},                  // cluster:R13
		{name: "a dead node leaves", have: "ABC", want: "AB", dead: "C", steps: "remove C"},                                                      // cluster:K5
		{name: "a wanted node is dead", have: "ABC", want: "ABD", dead: "D", steps: "add learner D"},                                             // cluster:R2
		{name: "a dead learner does not delay others", have: "A", want: "ABCd", dead: "B", steps: "add learner B, add learner C, add learner D"}, // cluster:R8
		{name: "the preferred leader leads", have: "ABC", want: "CAB", steps: "transfer C"},
		{name: "2 nodes swap their roles", have: "Ab", want: "Ba", steps: "promote B, transfer B, remove A, add learner A"},
		{name: "a node leaves before another one stops voting", have: "ABC", want: "Ab", steps: "remove C, remove B, add learner B"},
		{name: "3 nodes become 5", have: "ABC", want: "ABCDE", steps: "add learner D, add learner E, promote D, promote E"},
		{name: "all is well", have: "ABCd", want: "ABCd"},
	} {
		g := newGroup(tt.have, tt.want, tt.dead)
		g.slow = tt.slow
		assert.Equal(t, tt.steps, strings.Join(g.run(t, nil), ", "), tt.name)
	}
}

// TestLeadsReturnLaterWhileTheMachinesAreBusy lets the preferred leader answer late every few seconds, or the leader itself.
func TestLeadsReturnLaterWhileTheMachinesAreBusy(t *testing.T) {
	var g *group
	wait := func(d raft.Time, late string) Step {
		for end := g.now + d; g.now < end; g.now += 50 * millisecond {
			if late != "" && g.now%(3000*millisecond) == 0 {
				if late == "A" { // the leader
					g.now += 400 * millisecond
				} else {
					g.Observe(g.now+300*millisecond, g.leader, g.want, g.members)
				}
			}
			g.observe()
			s := NextStep(&g.Group)
			if s.Kind != None {
				return s
			}
		}
		return Step{}
	}
	for _, late := range []string{"A", "C"} {
		g = newGroup("ABC", "CAB", "")
		assert.Equal(t, None, wait(9_000*millisecond, late).Kind, "%s is late", late)
		assert.Equal(t, Transfer, wait(3_000*millisecond, late).Kind, "%s is late", late)
	}
	g = newGroup("ABC", "CAB", "")
	assert.Equal(t, Transfer, wait(6_000*millisecond, "").Kind)

	g = newGroup("ABC", "CAB", "") // C does not answer for more than half a second, again and again
	begun, s := g.now, Step{}
	for s.Kind == None && g.now < begun+60_000*millisecond {
		g.dead = "C"
		s = wait(1_000*millisecond, "")
		g.dead = ""
		if s.Kind == None {
			s = wait(4_000*millisecond, "")
		}
	}
	assert.Equal(t, Transfer, s.Kind, "an overloaded node never leads again")
	assert.InDelta(t, 30, float64(g.now-begun)/1e9, 5, "seconds")
}

func TestAForgottenLeaderHandsOver(t *testing.T) {
	for have, want := range map[string]string{"ABC": "transfer B", "Ab": "promote B", "A": "none "} {
		g := newGroup(have, "", "")
		for i := range g.members {
			g.members[i].Heard = g.now
		}
		g.Observe(g.now, g.leader, nil, g.members)
		s := HandOver(&g.Group)
		assert.Equal(t, want, fmt.Sprintf("%s %s", s.Kind, strings.Trim(string(s.Node[:1]), "\x00")), have)
	}
}

// A and B are both forgotten. If each chose the other, they would pass the lead back and forth for ever.
func TestAForgottenLeaderPrefersAMember(t *testing.T) {
	g := newGroup("ABC", "c", "")
	g.observe()
	assert.Equal(t, nodeOf('C'), HandOver(&g.Group).Node)
}

func TestTheHeirKeepsUpAndLeadsTheFewestShards(t *testing.T) {
	shares := map[raft.NodeID]int{nodeOf('B'): 6, nodeOf('C'): 2, nodeOf('D'): 1}
	for _, tt := range []struct{ have, want, dead, heir string }{
		{"ABC", "ABC", "", "C"},
		{"ACB", "ABC", "", "C"},
		{"ABC", "ABC", "C", "B"},
		{"ABCd", "ABCD", "", "C"},
		{"ABCD", "ABC", "", "C"},
		{"Ab", "Ab", "", "\x00"},
	} {
		g := newGroup(tt.have, tt.want, tt.dead)
		g.observe()
		heir := Heir(&g.Group, shares)
		assert.Equal(t, tt.heir, string(heir.Node[:1]), "%+v", tt)
	}
}

func TestLostReplicasAreReplaced(t *testing.T) {
	g := newGroup("ABC", "ABC", "")
	g.members[1].Lost, g.members[1].Caught = true, false
	assert.Equal(t, "remove B, add learner B, promote B", strings.Join(g.run(t, nil), ", "))
	assert.True(t, g.asWanted())
}

func TestMetaGroupHasOddVoters(t *testing.T) {
	c := found(t, 1, 3)
	for n, voters := range []int{1, 1, 3, 3, 5, 5, 5} {
		if n > 0 {
			c.join(n + 1)
		}
		want := Meta(&Input{Topology: c.Topology}, id(1), nil)
		assert.Len(t, want, n+1)
		assert.Equal(t, id(1), want[0].Node)
		assert.Equal(t, voters, len(slices.DeleteFunc(want, func(w topology.Want) bool { return !w.Voter })), "%d nodes", n+1)
	}

	have := []raft.Member{{Node: id(1), Voter: true}, {Node: id(6), Voter: true}, {Node: id(7), Voter: true}, {Node: id(5), Voter: true}, {Node: id(2), Voter: true}}
	votes := func(in Input) (s string) {
		in.Topology = c.Topology
		for _, w := range Meta(&in, id(6), have) {
			if w.Voter {
				s += fmt.Sprint(w.Node[0], " ")
			}
		}
		return s
	}
	assert.Equal(t, "6 1 2 5 7 ", votes(Input{}), "voters stay, and the leader is the first")
	assert.Equal(t, "6 1 5 7 2 ", votes(Input{Silent: []raft.NodeID{id(2)}}))
	assert.Equal(t, "6 1 5 7 4 ", votes(Input{Silent: []raft.NodeID{id(2), id(3)}, Dead: []raft.NodeID{id(2)}}))
}

func TestForgetNeedsAMajorityWithoutTheNode(t *testing.T) { // cluster:N3
	c := found(t, 2, 3)
	for n := 2; n <= 4; n++ {
		c.join(n)
	}
	have := map[raft.Group][]raft.Member{}
	voters := func(nodes ...int) (all []raft.Member) {
		for _, n := range nodes {
			all = append(all, raft.Member{Node: id(n), Voter: true})
		}
		return all
	}
	check := func(n int, silent ...raft.NodeID) string {
		return CheckForget(&Input{Topology: c.Topology, Silent: silent}, id(n), func(g raft.Group) []raft.Member { return have[g] })
	}
	have[0], have[1], have[2] = voters(1, 2, 3), voters(1, 2, 3), voters(1)
	assert.Empty(t, check(3))
	assert.Empty(t, check(4, id(2)), "it has no replica")
	assert.Contains(t, check(3, id(2)), "would leave the meta group without a majority: CLUSTER DRAIN it first")
	c.forget(3)
	assert.Contains(t, check(2), "without a majority")
	have[0], have[1] = voters(1, 2), voters(1, 2)
	assert.Contains(t, check(2), "without a majority", "if it stopped now, node 1 could not remove it")
	have[0], have[1] = voters(1), voters(1)
	assert.Empty(t, check(2))
	assert.Contains(t, check(1), "is the last replica of the meta group")
	have[2] = nil
	assert.Regexp(t, "^shard 1 has no leader now; .* recover.md", check(2))
}
