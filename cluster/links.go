package cluster

import (
	"slices"
	"sync/atomic"

	"duva/cluster/peer"
	"duva/raft"
)

// countedLinks wraps peer.Links to count the messages that this node sends, for CLUSTER INFO.
type countedLinks struct {
	peer.Links
	sent atomic.Int64
}

// Send implements peer.Links.
func (l *countedLinks) Send(to raft.NodeID, kind peer.Kind, body []byte) {
	l.sent.Add(1)
	l.Links.Send(to, kind, body)
}

// Queue implements peer.Links.
func (l *countedLinks) Queue(to raft.NodeID, kind peer.Kind, body []byte) {
	l.sent.Add(1)
	l.Links.Queue(to, kind, body)
}

// QueueCopy implements peer.Copier.
func (l *countedLinks) QueueCopy(to raft.NodeID, kind peer.Kind, begin, end []byte) {
	if c, ok := l.Links.(peer.Copier); ok {
		l.sent.Add(1)
		c.QueueCopy(to, kind, begin, end)
		return
	}
	if len(begin) >= peer.Shared {
		begin = slices.Clone(begin)
	}
	l.QueueJoined(to, kind, begin, end)
}

// QueueParts implements peer.Lender.
func (l *countedLinks) QueueParts(to raft.NodeID, kind peer.Kind, parts [][]byte) {
	if lender, ok := l.Links.(peer.Lender); ok {
		l.sent.Add(1)
		lender.QueueParts(to, kind, parts)
		return
	}
	l.Queue(to, kind, slices.Concat(parts...))
}

// QueueWithHead is like QueueParts, but takes a frame header already computed by peer.HeadOfParts.
func (l *countedLinks) QueueWithHead(to raft.NodeID, head [peer.HeadBytes]byte, parts [][]byte) {
	type headLender interface {
		QueueWithHead(raft.NodeID, [peer.HeadBytes]byte, [][]byte)
	}
	if lender, ok := l.Links.(headLender); ok {
		l.sent.Add(1)
		lender.QueueWithHead(to, head, parts)
		return
	}
	l.QueueParts(to, peer.Kind(head[peer.HeadBytes-1]), parts)
}

// Congested implements peer.Gauge.
func (l *countedLinks) Congested(to raft.NodeID) bool { return peer.Congested(l.Links, to) }

// QueueJoined implements peer.Joiner.
func (l *countedLinks) QueueJoined(to raft.NodeID, kind peer.Kind, begin, end []byte) {
	l.sent.Add(1)
	peer.QueueJoined(l.Links, to, kind, begin, end)
}
