package clusterjoin

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/raft"
)

// searchModel has the nodes of one deployment in memory. Their questions are answered one by one, in any order. A
// stranger may have the address of the last node. The first one then keeps running, and answers.
type searchModel struct {
	t    *testing.T
	rand *rand.Rand
	now  time.Duration

	join     []string
	nodes    []*seeker
	stranger *Contact
	clusters byte // created so far
}

type seeker struct {
	Discovery
	self    Process
	asks    []string // in the present round
	answers []Contact
}

func (m *searchModel) restart(i int) {
	m.nodes[i] = &seeker{
		Targets: m.join, MayFound: true,
		self: Process{Node: raft.NodeID{byte(m.rand.Uint32()), byte(i)}, Shards: 1 | MemoryMark, Peer: m.join[i]},
	}
}

func (m *searchModel) members(of Cluster) (all []Address) {
	for _, n := range m.nodes {
		if n.self.Repl == of && of != (Cluster{}) {
			all = append(all, Address{n.self.Node, n.self.Peer})
		}
	}
	return all
}

func (m *searchModel) facts(n *seeker) Facts {
	return Facts{Self: n.self, Now: m.now, Members: len(m.members(n.self.Repl))}
}

// ask returns the answer of an address.
func (m *searchModel) ask(address string, lossy bool) Contact {
	i := slices.Index(m.join, address)
	switch {
	case lossy && i > 0 && m.rand.IntN(10) == 0:
		return Contact{Target: address, Peer: address, Err: errSilent}
	case m.stranger != nil && address == m.stranger.Peer:
		return *m.stranger
	}
	n := m.nodes[i]
	f := m.facts(n)
	return Contact{
		Target: address, Peer: address, From: n.self, Member: !f.Unjoined(), Led: !f.Unjoined(), Claims: n.Claims,
		Members: m.members(n.self.Repl), Deployment: n.Deployment.Info(f, m.join),
	}
}

// advance takes the next step of a random node.
func (m *searchModel) advance(lossy bool) {
	m.now += 20 * time.Millisecond
	n := m.nodes[m.rand.IntN(len(m.nodes))]
	switch {
	case !m.facts(n).Unjoined() || m.stranger != nil && n.self.Peer == m.stranger.Peer:
	case n.asks == nil:
		n.asks, n.answers = n.Begin(m.now), nil
	case len(n.answers) < len(n.asks):
		n.answers = append(n.answers, m.ask(n.asks[len(n.answers)], lossy))
	default:
		n.asks = nil
		m.carryOut(n, n.Decide(m.facts(n), n.answers))
	}
}

func (m *searchModel) carryOut(n *seeker, d Decision) {
	switch d.Step {
	case Found:
		require.Empty(m.t, m.members(Cluster{m.clusters}), "invariant 1: a second cluster is created")
		m.clusters++
		n.self.Repl = Cluster{m.clusters}
	case Join:
		require.Equal(m.t, Cluster{m.clusters}, d.Through.From.Repl, "invariant 2: a node joins another cluster")
		n.self.Repl = d.Through.From.Repl
	}
	for _, o := range m.nodes {
		o.Deployment.RecordMembers(o.self.Repl, m.members(o.self.Repl))
	}
}

// churn advances the nodes while answers are lost and nodes without a cluster restart.
func (m *searchModel) churn() {
	for range 500 {
		m.advance(true)
		if i := 1 + m.rand.IntN(100); i < len(m.nodes) && m.facts(m.nodes[i]).Unjoined() {
			m.restart(i)
		}
	}
}

// settle advances the nodes until all are members.
func (m *searchModel) settle() {
	for limit := m.now + time.Minute; len(m.members(Cluster{m.clusters})) < len(m.nodes); m.advance(false) {
		require.Less(m.t, m.now, limit, "the nodes form no cluster")
	}
}

// strangerAt returns the answer of a node of another deployment, whose cluster has members at some addresses.
func strangerAt(address string, members ...string) *Contact {
	c := &Contact{Target: address, Peer: address, Member: true, Led: true,
		Deployment: &DeploymentInfo{Join: []string{"x"}}}
	c.From = Process{Node: raft.NodeID{0, 0, 1}, Repl: Cluster{0, 1}, Shards: 1 | MemoryMark, Peer: address}
	for _, member := range members {
		c.Members = append(c.Members, Address{Peer: member})
	}
	return c
}

func TestModelADeploymentFormsOneClusterOfItsOwn(t *testing.T) { // cluster:I20
	for seed := range simtest.Rounds(500) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			m := &searchModel{t: t, rand: rand.New(rand.NewPCG(uint64(seed), 0))}
			m.join = []string{"a", "b", "c", "d", "e"}[:2+m.rand.IntN(4)]
			m.nodes = make([]*seeker, len(m.join))
			for i := range m.nodes {
				m.restart(i)
			}
			m.churn()
			m.settle()

			last := len(m.nodes) - 1
			m.stranger = strangerAt(m.join[last], []string{"x", m.join[last], "y"}[:m.rand.IntN(4)]...)
			if m.rand.IntN(2) == 0 {
				m.stranger.Deployment = nil
			}
			for i, before := range m.nodes {
				m.restart(i)
				if i == 0 || i < last && m.rand.IntN(2) == 0 {
					m.nodes[i].Discovery = before.ForNextCluster()
				}
			}
			m.churn()
			m.stranger = nil
			m.settle()
		})
	}
}

func TestAClusterBesideALedOneIsForeign(t *testing.T) { // cluster:I20
	join, other := []string{"a", "b"}, strangerAt("b", "b") // its members look like those of a successor
	for _, led := range []bool{false, true} {
		s := Discovery{Targets: []string{"b"}}
		f := Facts{Self: Process{Repl: Cluster{1}, Shards: 1 | MemoryMark, Peer: "a"}, Members: 2, Led: true}
		s.Deployment.RecordMembers(f.Self.Repl, []Address{{Peer: "a"}, {Peer: "b"}})
		s.Deployment.Observe(f, join, other)
		f.Now, f.Led = coexistence, led
		s.Deployment.Observe(f, join, other)

		f.Self.Repl, s = Cluster{}, s.ForNextCluster()
		s.Begin(f.Now)
		assert.Equal(t, !led, s.Decide(f, []Contact{*other}).Step == Join)

		told := Discovery{Targets: join}
		told.Begin(f.Now)
		relative := Contact{Peer: "a", From: Process{Node: raft.NodeID{1}}, Deployment: s.Deployment.Info(f, join)}
		assert.Equal(t, !led, told.Decide(f, []Contact{relative, *other}).Step == Join, "a relative knows it")

		s.Invite("b")
		s.Begin(f.Now)
		assert.Equal(t, Join, s.Decide(f, []Contact{*other}).Step, "after CLUSTER MEET")
	}
}

func TestANewNodeFollowsOnlyTheCallOfItsOwnCluster(t *testing.T) { // cluster:I20
	f := Facts{Self: Process{Node: raft.NodeID{1}, Shards: 1 | MemoryMark, Peer: "a"}}
	for member, want := range map[string]Step{"b": Join, "y": Confirm} {
		s, caller := Discovery{Targets: []string{"a", "b"}, MayFound: true}, strangerAt("x", "x", "a", member)
		s.Begin(0)
		f.Now = quietTime
		s.Called(f, caller.From, "x")
		require.Equal(t, []string{"a", "b", "x"}, s.Begin(f.Now))
		fellow := Process{Node: raft.NodeID{2}, Shards: f.Self.Shards, Peer: "b"}
		d := s.Decide(f, []Contact{{Peer: "a", From: f.Self}, {Peer: "b", From: fellow}, *caller})
		assert.Equal(t, want, d.Step, "the caller has the member %s", member)
	}
}
