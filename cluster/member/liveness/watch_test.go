package liveness

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/gossip"
	"duva/raft"
)

// testNet is a simulated network of nodes that watch each other.
type testNet struct {
	t       *testing.T
	world   *sim.World
	nodes   map[netip.AddrPort]*testNode
	topo    *topology.Topology
	changes []string
	log     bytes.Buffer
	blocked bool // no packet arrives
}

type testNode struct {
	*Watch
	net     *testNet
	receive func(netip.AddrPort, []byte)
	id      peer.Identity
	at      netip.AddrPort
	node    *sim.Node
}

func (x *testNode) Receive(f func(netip.AddrPort, []byte)) { x.receive = f }

func (x *testNode) Send(to netip.AddrPort, packet []byte) {
	packet = bytes.Clone(packet)
	x.net.world.After(time.Millisecond, func() {
		if y := x.net.nodes[to]; y != nil && y.node.Up() && !x.net.blocked {
			y.receive(x.at, packet)
		}
	})
}

func newNet(t *testing.T, hosts ...string) *testNet {
	n := &testNet{t: t, world: sim.New(1), nodes: map[netip.AddrPort]*testNode{}, topo: topology.New(1)}
	for i, host := range hosts {
		at := netip.MustParseAddrPort(fmt.Sprintf("10.0.0.%d:16379", i+1))
		x := &testNode{net: n, at: at, node: n.world.Node(at.String())}
		x.id = peer.Identity{Node: raft.NodeID{byte(i + 1)}, Repl: [20]byte{1}, Client: host + ":6379", Peer: host + ":16379"}
		n.nodes[at] = x
		e := topology.Entry{Kind: topology.JoinEntry, Node: topology.Member{ID: x.id.Node, Life: 1, Highest: 1, Client: x.id.Client, Peer: x.id.Peer}}
		if i == 0 {
			e.Kind, e.Number = topology.CreateEntry, 3
		}
		require.Empty(t, n.topo.Apply(raft.Index(i+1), &e))
	}
	for i := range hosts {
		n.start(i + 1)
	}
	return n
}

func (n *testNet) at(i int) *testNode {
	return n.nodes[netip.MustParseAddrPort(fmt.Sprintf("10.0.0.%d:16379", i))]
}

// start starts a node, and connects it with the others.
func (n *testNet) start(i int) {
	x := n.at(i)
	x.id.Life++
	x.id.Salt = uint32(n.world.Uint64())
	x.Watch = Start(x.node.System(), Options{Self: x.id, Secret: bytes.Repeat([]byte("s"), 32), Period: 100 * time.Millisecond, TTL: 1500 * time.Millisecond}, Ports{
		Log:     slog.New(slog.NewTextHandler(&n.log, nil)),
		Packets: x,
		Changed: func(id raft.NodeID, alive bool) {
			n.changes = append(n.changes, fmt.Sprintf("%d: %d %v", i, id[0], alive))
		},
	})
	x.SetTopology(n.topo)
	for _, y := range n.nodes {
		if y != x && y.Watch != nil && y.node.Up() {
			x.Met(y.id, y.at.Addr())
			y.Met(x.id, x.at.Addr())
		}
	}
}

func TestADeadNodeIsReportedOnceAndReturns(t *testing.T) {
	for _, hosts := range [][]string{{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, {"a.example", "b.example", "c.example"}} {
		n := newNet(t, hosts...)
		n.world.RunFor(5 * time.Second)
		assert.Empty(t, n.changes)

		n.at(3).node.Crash()
		n.world.RunFor(1400 * time.Millisecond)
		assert.Empty(t, n.changes, "not before the ttl")
		n.world.RunFor(300 * time.Millisecond)
		assert.ElementsMatch(t, []string{"1: 3 false", "2: 3 false"}, n.changes)
		assert.Equal(t, gossip.Dead, n.at(1).State(raft.NodeID{3}))
		assert.Equal(t, gossip.Alive, n.at(1).State(raft.NodeID{2}))

		n.changes = nil
		n.at(3).node.Restart()
		n.start(3)
		n.world.RunFor(300 * time.Millisecond)
		assert.ElementsMatch(t, []string{"1: 3 true", "2: 3 true"}, n.changes)
		assert.Equal(t, 2, bytes.Count(n.log.Bytes(), []byte("node is back up")), "%s", &n.log)
	}
}

func TestANodeThatStopsIsGoneAtOnce(t *testing.T) {
	n := newNet(t, "10.0.0.1", "10.0.0.2", "10.0.0.3")
	n.world.RunFor(time.Second)
	n.at(2).Leave()
	n.world.RunFor(10 * time.Millisecond)
	assert.ElementsMatch(t, []string{"1: 2 false", "3: 2 false"}, n.changes)
	assert.Equal(t, gossip.Left, n.at(1).State(raft.NodeID{2}))
}

func TestFramesKeepANodeAliveWhoseUDPIsBlocked(t *testing.T) {
	n := newNet(t, "10.0.0.1", "10.0.0.2")
	n.world.RunFor(time.Second)
	n.blocked = true
	for range 100 {
		n.at(1).Heard(raft.NodeID{2})
		n.at(2).Heard(raft.NodeID{1})
		n.world.RunFor(100 * time.Millisecond)
	}
	assert.Empty(t, n.changes)
	assert.Contains(t, n.log.String(), "check the firewall for the cluster port")
}
