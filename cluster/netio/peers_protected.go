package netio

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"duva/cluster/peer"
)

// With peer.Door.Confined, a node talks only to the nodes of its own host. The exception is a member that the node
// already knows on another host, so that removing a password or enabling protected mode cannot split a running cluster.

// screen returns the peer.Options.Screen for a connection.
func (p *Peers) screen(conn net.Conn) func(*peer.Identity) *peer.Refusal {
	return func(who *peer.Identity) *peer.Refusal {
		if p.allows(hostOf(conn.LocalAddr()), hostOf(conn.RemoteAddr()), who) {
			return nil
		}
		// Every release can decode this reason.
		return &peer.Refusal{Reason: peer.WrongSecret, Text: "the node " + p.handler.Self().Client + " is in " +
			"protected mode, and rejects nodes on other hosts: give all nodes a password or the same " +
			"cluster-secret-file, or set protected-mode no"}
	}
}

func hostOf(a net.Addr) netip.Addr { return a.(*net.TCPAddr).AddrPort().Addr().Unmap() }

// allows reports whether protected mode permits a connection between two IP addresses, with who at the remote end.
func (p *Peers) allows(local, remote netip.Addr, who *peer.Identity) bool {
	if remote.IsLoopback() || !p.handler.Door().Confined {
		return true
	}
	// Nodes that listen on all interfaces reach each other at the host's own address. A proxy on this host has that
	// address too, but the node behind it announces another one.
	self := p.handler.Self()
	if remote == local && p.sameHost(self.Peer, who.Peer) {
		return true
	}
	member := (*p.links.Load())[who.Node]
	return member != nil && who.Repl == self.Repl && !p.sameHost(self.Peer, *member.address.Load())
}

// sameHost reports whether the address other has the same host as own, or a loopback address.
func (p *Peers) sameHost(own, other string) bool {
	own, _ = splitTarget(own)
	other, _ = splitTarget(other)
	if strings.EqualFold(own, other) {
		return true
	}
	ctx, cancel := context.WithTimeout(p.running, handshakeTime/2)
	defer cancel()
	c := joinCheck{resolve: resolver(ctx)}
	return c.isLoopback(other) || c.shareAddress(own, other)
}

// AllowsPacket reports whether protected mode permits a gossip packet from an IP address. Packets don't announce a
// host, so any address but a loopback address must belong to a node that this one talks to.
func (p *Peers) AllowsPacket(from netip.Addr) bool {
	if from.IsLoopback() || !p.handler.Door().Confined {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for in := range p.incoming {
		if in.member && hostOf(in.conn.RemoteAddr()) == from {
			return true
		}
	}
	for _, l := range *p.links.Load() {
		if at, err := netip.ParseAddrPort(*l.address.Load()); err == nil && at.Addr().Unmap() == from {
			return true
		}
	}
	return false
}

// shareAddress reports whether two hosts have an IP address in common.
func (c joinCheck) shareAddress(a, b string) bool {
	others := c.addresses(b)
	return slices.ContainsFunc(c.addresses(a), func(ip netip.Addr) bool { return slices.Contains(others, ip) })
}
