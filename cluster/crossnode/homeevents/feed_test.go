package homeevents

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testCluster has nodes whose frames wait until the test delivers them.
type testCluster struct {
	nodes  []*testNode
	leader NodeID
	flight []func()
}

type testNode struct {
	*Feed
	cluster *testCluster
	id      NodeID
	heard   []Event
	gaps    int
}

// newTestCluster returns nodes whose replicas are at position 1.
func newTestCluster(nodes byte) *testCluster {
	c := new(testCluster)
	for id := range nodes {
		n := &testNode{cluster: c, id: NodeID{id}}
		n.Feed = New(n)
		n.Continue(1, true)
		c.nodes = append(c.nodes, n)
	}
	return c
}

func (n *testNode) Leader() NodeID         { return n.cluster.leader }
func (n *testNode) Publish(e Event)        { n.heard = append(n.heard, e) }
func (n *testNode) Missed(time.Duration)   { n.gaps++ }
func (n *testNode) Elapsed() time.Duration { return 0 }

func (n *testNode) Send(to NodeID, frame []byte) {
	c := n.cluster
	c.flight = append(c.flight, func() { c.nodes[to[0]].Receive(n.id, frame) })
}

func (n *testNode) Peers() (ids []NodeID) {
	for _, other := range n.cluster.nodes {
		if other != n {
			ids = append(ids, other.id)
		}
	}
	return ids
}

// applyThrough applies entries, which have up to two events each.
func (n *testNode) applyThrough(last Position) {
	for p := n.own.through + 1; n.Applying() && p <= last; p++ {
		for db := range int(p % 3) {
			n.Add(Event{At: p, DB: db, Name: "hset", Key: "k", Fields: "1:f"})
		}
		n.Applied(p)
	}
}

func (c *testCluster) settle() {
	for _, n := range c.nodes {
		n.Tick()
	}
	for ; len(c.flight) > 0; c.flight = c.flight[1:] {
		c.flight[0]()
	}
}

func TestEachNodePublishesEachEventOnceWhileOneReplicaHasIt(t *testing.T) {
	for seed := range uint64(300) {
		r, c, last := rand.New(rand.NewPCG(seed, 0)), newTestCluster(4), Position(1)
		for range 300 {
			n := c.nodes[1+r.IntN(3)]
			switch step := r.IntN(14); {
			case step == 0:
				last++
				c.nodes[0].applyThrough(last)
			case step == 1:
				n.applyThrough(min(last, n.own.through+2))
			case step == 2:
				n.End()
			case step == 3:
				n.Begin(1+Position(r.Uint64N(uint64(last))), false)
			case step == 4:
				n.Tick()
			case step == 5:
				c.leader = n.id
			case len(c.flight) > 0: // frames are lost, repeated and reordered
				i := r.IntN(len(c.flight))
				if step != 6 {
					c.flight[i]()
				}
				if step != 7 {
					c.flight = slices.Delete(c.flight, i, i+1)
				}
			}
		}
		c.leader = NodeID{}
		c.settle()
		c.settle()
		for _, n := range c.nodes {
			n.applyThrough(last)
			require.Zero(t, n.gaps, "seed %d", seed)
			require.Equal(t, c.nodes[0].heard, n.heard, "seed %d", seed)
		}
	}
}

func TestANodeReportsAGapOnlyBeyondTheHistory(t *testing.T) {
	long := strings.Repeat("k", answerBytes/3)
	for _, tt := range []struct{ entries, heard, gaps int }{{10, 20, 0}, {13, 0, 1}} {
		c := newTestCluster(2)
		leader, far := c.nodes[0], c.nodes[1]
		far.End()
		for p := range Position(tt.entries) {
			leader.Add(Event{At: 2 + p, Key: long})
			leader.Add(Event{At: 2 + p, Key: long})
			leader.Applied(2 + p)
		}
		c.settle()
		assert.Equal(t, tt.heard, len(far.heard))
		assert.Equal(t, tt.gaps, far.gaps)
		assert.LessOrEqual(t, leader.Bytes(), historyBytes)
		assert.Greater(t, leader.Bytes(), historyBytes/2)
	}
}

func FuzzFrame(f *testing.F) {
	f.Add(frame{kind: answer, asked: 1, through: 2, events: []Event{{At: 2, Name: "del", Key: "k"}}}.encode())
	f.Add([]byte{byte(answer), 1, 1, 2, 2, 0, 9})
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, ok := parse(b); ok {
			again, _ := parse(m.encode())
			require.Equal(t, m, again)
		}
	})
}
