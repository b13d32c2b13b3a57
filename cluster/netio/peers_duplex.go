package netio

import (
	"bytes"
	"context"
	"net"
	"time"

	"duva/cluster/internal/level"
	"duva/cluster/peer"
)

// On a connection that is used in one direction, TCP acknowledges each write with a packet of its own, which costs
// nearly as much as the write. So of two nodes, the one with the higher id sends its Raft frames back on the connection
// Data of the other. They may overtake each other when that connection opens or ends, which Raft allows. All other
// frames depend on their order, and stay on the sender's own connections.

// duplex reports whether a connection carries frames in both directions.
func duplex(conn net.Conn, purpose peer.Purpose, dialler, acceptor peer.Identity) bool {
	_, plain := conn.(*net.TCPConn)
	return plain && purpose == peer.Data && min(dialler.Level, acceptor.Level) >= level.Duplex &&
		bytes.Compare(dialler.Node[:], acceptor.Node[:]) < 0
}

// outletFor returns the outlet for a kind of frames.
func (l *link) outletFor(kind peer.Kind) *outlet {
	back := l.back.Load()
	if back != nil && (kind == peer.RaftData || kind == peer.Bundle || kind == peer.RollCall) {
		return back
	}
	return l.outlet(kind.Purpose())
}

// offerBack lets the link to the dialler send on the connection, as soon as there is such a link. The caller calls end
// when the connection has ended.
func (in *incoming) offerBack() (end func()) {
	p := in.peers
	p.mu.Lock()
	defer p.mu.Unlock()
	in.offer, end = context.WithCancel(p.running)
	in.takeOffer()
	return end
}

// takeOffer begins to send on the connection, if it is offered and its dialler has a link. The caller holds Peers.mu.
func (in *incoming) takeOffer() {
	open := in.offer
	if open == nil || !in.member {
		return
	}
	p := in.peers
	l := (*p.links.Load())[in.peer.Node]
	raw, err := in.conn.(*net.TCPConn).SyscallConn()
	if l == nil || err != nil {
		return
	}
	in.offer = nil
	o := &outlet{link: l, purpose: peer.Data, limit: dataBytes, open: true, conn: raw, wake: make(chan struct{}, 1)}
	o.some = o.waiting.writeSome
	l.back.Store(o)
	p.wg.Go(func() {
		defer context.AfterFunc(open, o.stop)()
		defer context.AfterFunc(l.running, o.stop)()
		_ = o.writeAll(in.conn) // the dialler reports the end
		l.back.CompareAndSwap(o, nil)
		p.mu.Lock()
		defer p.mu.Unlock()
		in.end() // a frame may be incomplete
	})
}

// receiveBack passes the frames that return on an outgoing connection to the node, until the connection ends. Their
// sender is admitted and dismissed like one that has dialled.
func (p *Peers) receiveBack(conn net.Conn, input *peer.Input, from peer.Identity, first peer.Frame) error {
	in := &incoming{peers: p, conn: conn, stream: conn, purpose: peer.Data, peer: from, since: time.Now(), back: true}
	in.plain.Store(true)
	p.mu.Lock()
	p.incoming[in] = struct{}{}
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		in.end()
		delete(p.incoming, in)
	}()
	refusal := p.admit(in)
	if refusal != nil {
		return refusal
	}
	if peer.DoorOf(p.handler).Encrypted || p.handler.Self().Repl != from.Repl { // Keep has not seen the connection
		return net.ErrClosed
	}
	in.arrived = append(in.arrived, first)
	return in.receive(input)
}

// hangUp closes an outgoing connection. Close alone would wait for ever for a loop that reads it.
func hangUp(conn net.Conn) {
	tcp, plain := conn.(*net.TCPConn)
	if plain {
		_ = tcp.CloseRead()
	}
	_ = conn.Close()
}
