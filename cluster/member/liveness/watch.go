package liveness

import (
	"encoding/hex"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/gossip"
	"duva/raft"
)

// Options of a Watch.
type Options struct {
	Self        peer.Identity // of a member: with the id of its cluster, and with a life that is on disk
	Secret      []byte        // of the cluster; empty: none
	Period, TTL time.Duration // see gossip.Options
}

// Ports connect a Watch with the rest of the node. Its actor calls them, so they must not block.
type Ports struct {
	Log     *slog.Logger
	Packets Packets                            // nil: there is no UDP, and only Heard shows which members answer
	Changed func(node raft.NodeID, alive bool) // a member has died or stopped, or answers again; may be nil
}

// Packets sends and receives datagrams. They may be lost.
type Packets interface {
	Receive(func(from netip.AddrPort, packet []byte)) // called once; the packet belongs to the function
	Send(to netip.AddrPort, packet []byte)            // the packet may change after the call
}

// Watch reports which members answer. Its methods may be called from any goroutine.
type Watch struct {
	sys    *actor.System
	ref    actor.Ref[message]
	states atomic.Pointer[states]
}

type states map[raft.NodeID]gossip.State

// mailbox bounds the messages that wait. Further packets are lost, as on the network.
const mailbox = 1024

// Start starts a Watch without members.
func Start(sys *actor.System, opt Options, ports Ports) *Watch {
	w := &Watch{sys: sys}
	w.states.Store(&states{})
	self := &opt.Self
	g := &gossiper{watch: w, ports: ports, met: map[raft.NodeID]meeting{}, machine: gossip.New(gossip.Options{
		ID: gossip.ID(self.Node), Life: uint32(self.Life), Salt: self.Salt, Cluster: hex.EncodeToString(self.Repl[:]), Secret: opt.Secret,
		Period: opt.Period, TTL: opt.TTL,
	})}
	w.ref = actor.Spawn(sys, "gossiper", mailbox, actor.Receiver[message](g))
	if ports.Packets != nil {
		ports.Packets.Receive(func(from netip.AddrPort, b []byte) { w.ref.TellHere(message{from: from, packet: b}) })
	}
	return w
}

// State returns the state of a node, or gossip.Alive if the node is not known.
func (w *Watch) State(node raft.NodeID) gossip.State { return (*w.states.Load())[node] }

// SetTopology sets the members. t must not change afterwards. A topology that finds the mailbox full is not lost, because
// timers deliver their messages nevertheless.
func (w *Watch) SetTopology(t *topology.Topology) {
	actor.After(w.sys, 0, w.ref, message{topology: t})
}

// Met reports a node that has opened a connection: see peer.Handler.
func (w *Watch) Met(who peer.Identity, from netip.Addr) {
	w.ref.Tell(message{met: &meeting{who, from}})
}

// Heard reports a frame of a node that has connected to this one.
func (w *Watch) Heard(node raft.NodeID) { w.ref.TellHere(message{heard: node}) }

// Leave tells the other members that this node stops. Nothing is sent afterwards.
func (w *Watch) Leave() { w.ref.Tell(message{leave: true}) }

// message is a message to the gossiper. Exactly one kind of it is set; the zero message is the timer's.
type message struct {
	from     netip.AddrPort // of packet
	packet   []byte
	topology *topology.Topology
	met      *meeting
	heard    raft.NodeID
	leave    bool
}

// meeting is the latest connection of another node to this one.
type meeting struct {
	who  peer.Identity
	from netip.Addr
}

// gossiper owns the failure detector.
type gossiper struct {
	watch *Watch
	ports Ports

	topology *topology.Topology // nil: none yet
	met      map[raft.NodeID]meeting
	machine  *gossip.Machine
	out      gossip.Output

	now  gossip.Time
	wake gossip.Time // when the timer fires; 0: there is none
	stop func()      // of the timer
}

// Receive implements actor.Receiver.
func (g *gossiper) Receive(m message) {
	g.now = max(g.now, g.watch.sys.Elapsed())
	switch {
	case m.topology != nil:
		if g.topology != nil && g.topology.Version > m.topology.Version { // messages of timers may overtake each other
			return
		}
		g.topology = m.topology
		g.direct()
	case m.met != nil:
		old, found := g.met[m.met.who.Node]
		if found && old == *m.met || !found && len(g.met) >= 2*raft.MaxMembers {
			return // the limit holds for connections of nodes that are no members
		}
		g.met[m.met.who.Node] = *m.met
		g.direct()
	case g.topology == nil:
		return
	case m.packet != nil:
		g.machine.Receive(g.now, m.from, m.packet, &g.out)
	case m.heard != raft.NodeID{}:
		life := g.met[m.heard].who.Life
		if x := g.topology.Member(m.heard); x != nil {
			life = max(life, x.Life)
		}
		g.machine.Linked(g.now, gossip.ID(m.heard), uint32(life), &g.out)
	case m.leave:
		g.machine.Leave(g.now, &g.out)
	default:
		g.wake = 0
		g.machine.Tick(g.now, &g.out)
	}
	if g.topology != nil {
		g.act()
	}
}

// direct gives the members to the machine.
func (g *gossiper) direct() {
	if g.topology == nil {
		return
	}
	maps.DeleteFunc(g.met, func(id raft.NodeID, _ meeting) bool { return g.topology.Forgotten(id) })
	all := make([]gossip.Member, len(g.topology.Members))
	for i := range all {
		m := &g.topology.Members[i]
		all[i] = gossip.Member{ID: gossip.ID(m.ID), Life: uint32(m.Life), Address: g.addressOf(m)}
	}
	g.machine.SetMembers(g.now, all, &g.out)
}

// addressOf returns the address for packets to a member. If the member has announced a host name, its IP address is that from which it
// has connected to this node. The connection may also have a newer address than the topology.
func (g *gossiper) addressOf(m *topology.Member) netip.AddrPort {
	met, address := g.met[m.ID], m.Peer
	if met.who.Life > m.Life {
		address = met.who.Peer
	}
	host, text, _ := net.SplitHostPort(address)
	port, _ := strconv.ParseUint(text, 10, 16)
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.IsUnspecified() {
		ip = met.from
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(port))
}

// sharedWake is the interval of the heartbeats between replicas, which leave at multiples of it. The machine's timer ends at
// such a multiple if possible, so that an idle node wakes up once for both.
const sharedWake = 50 * time.Millisecond

// act carries out the output of the machine.
func (g *gossiper) act() {
	for _, to := range g.out.To {
		if g.ports.Packets != nil {
			g.ports.Packets.Send(to, g.out.Packet)
		}
	}
	for _, e := range g.out.Events {
		g.report(e)
	}
	if len(g.out.Events) > 0 || g.wake == 0 {
		g.publish()
	}
	if g.wake == 0 || g.out.Wake < g.wake {
		if g.stop != nil { // also after a tick: it may come from an earlier timer that was stopped too late
			g.stop()
		}
		g.wake = max(g.out.Wake, g.now+time.Millisecond)
		if shared := g.wake.Truncate(sharedWake); shared > g.now {
			g.wake = shared
		}
		g.stop = actor.After(g.watch.sys, g.wake-g.now, g.watch.ref, message{})
	}
}

// report logs an event. It has nothing else to do: the leader of the meta group replaces dead nodes, and the handshakes
// between nodes detect copied data directories.
func (g *gossiper) report(e gossip.Event) {
	id, address := hex.EncodeToString(e.ID[:]), ""
	if m := g.topology.Member(raft.NodeID(e.ID)); m != nil {
		address = m.Client
	}
	switch e.Kind {
	case gossip.Died:
		g.ports.Log.Warn("node is down or unreachable", "node", id, "address", address)
	case gossip.Departed:
		g.ports.Log.Info("node shut down", "node", id, "address", address)
	case gossip.Returned:
		g.ports.Log.Info("node is back up", "node", id, "address", address)
	case gossip.Clone:
		g.ports.Log.Error("two processes are using the same node ID",
			"node", id, "address", e.Address, "other", e.Other)
	case gossip.Silent:
		g.ports.Log.Warn("no UDP packets of a node arrive: check the firewall for the cluster port, or finish "+
			"rotating cluster-secret-file", "node", id, "address", address)
	case gossip.Crowded:
		g.ports.Log.Warn("the cluster has more nodes than its failure detector was designed for")
	}
}

// publish publishes the states of the members, if one has changed.
func (g *gossiper) publish() {
	old, now := *g.watch.states.Load(), states{}
	for id, state := range g.machine.View {
		now[raft.NodeID(id)] = state
	}
	if maps.Equal(old, now) {
		return
	}
	g.watch.states.Store(&now)
	for id, state := range g.machine.View {
		was, is := old[raft.NodeID(id)] < gossip.Dead, state < gossip.Dead
		if was != is && g.ports.Changed != nil {
			g.ports.Changed(raft.NodeID(id), is)
		}
	}
}
