package cluster

import (
	"net/netip"
	"sync/atomic"
	"time"

	"duva/cluster/member/liveness"
	"duva/cluster/member/view"
	"duva/cluster/peer"
	"duva/config"
	"duva/gossip"
	"duva/raft"
)

// watchNodes starts the failure detector. It needs the number of the node's life, which comes from the log.
func (m *Member) watchNodes(self peer.Identity) {
	m.watch.Store(liveness.Start(m.sys, liveness.Options{
		Self: self, Secret: config.SecretIn(m.ports.Secret), Period: m.cfg.Heartbeat, TTL: m.cfg.TTL,
	}, liveness.Ports{
		Log: m.log, Packets: m.ports.Packets,
		Changed: func(raft.NodeID, bool) { m.ref.Tell(answered{(*memberActor).publish}) },
	}))
}

// Met implements peer.Handler.
func (m *Member) Met(who peer.Identity, from netip.Addr) {
	if w := m.watch.Load(); w != nil {
		w.Met(who, from)
	}
	m.ref.Tell(met{who})
}

// health returns the state of a member as the failure detector sees it, or view.Online while the detector does not run.
func (m *Member) health(id raft.NodeID) view.Health {
	w := m.watch.Load()
	if w == nil {
		return view.Online
	}
	switch state := w.State(id); {
	case state >= gossip.Dead:
		return view.Dead
	case state == gossip.Suspect:
		return view.Suspect
	}
	return view.Online
}

// dead reports whether the failure detector has given a member up.
func (m *Member) dead(id raft.NodeID) bool { return m.health(id) == view.Dead }

// effectiveTTL returns the time after which the failure detector reports a silent member as dead.
func effectiveTTL(cfg *config.Config, members int) time.Duration {
	return gossip.Options{Period: cfg.Heartbeat, TTL: cfg.TTL}.EffectiveTTL(members)
}

// datagrams is the port for gossip. A node that moves to another cluster starts another liveness.Watch. The port passes
// each packet to the latest one.
type datagrams struct {
	liveness.Packets
	receive atomic.Pointer[func(netip.AddrPort, []byte)]
}

// Receive implements liveness.Packets.
func (d *datagrams) Receive(f func(from netip.AddrPort, packet []byte)) {
	if d.receive.Swap(&f) == nil {
		d.Packets.Receive(func(from netip.AddrPort, packet []byte) { (*d.receive.Load())(from, packet) })
	}
}
