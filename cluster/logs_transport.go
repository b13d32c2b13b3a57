package cluster

import (
	"duva/cluster/internal/level"
	"duva/cluster/peer"
	"duva/raft"
)

// hasLevel reports whether this node belongs to a cluster of at least some level. Any goroutine may call it.
func (m *Member) hasLevel(least int) bool {
	v := m.view.Load()
	return v != nil && v.Topology.Level >= least
}

// rollCallPort returns replica.Ports.RollCall.
func (m *Member) rollCallPort(sender *peer.Sender) func(raft.NodeID, []byte) bool {
	return func(to raft.NodeID, frame []byte) bool {
		return m.hasLevel(level.RollCalls) && sender.SendRollCall(to, frame)
	}
}

// BorrowsFrames implements peer.Borrower.
func (*Member) BorrowsFrames() {}

// BorrowsLongFrames implements peer.LongBorrower.
func (*Member) BorrowsLongFrames() {}

// receiveRaft passes the Raft messages among the frames of another node to the replicas, all in one turn.
func (m *Member) receiveRaft(from raft.NodeID, frames []peer.Frame) {
	h := m.logs.host.Load()
	if h == nil {
		return
	}
	for i := range frames {
		if f := &frames[i]; f.Kind == peer.RollCall {
			h.ReceiveRollCall(from, f.Body)
		}
	}
	repl, messages := &m.self.Load().Repl, peer.Messages{Frames: frames}
	h.ReceiveDecoded(func(msg *raft.Message) bool {
		for body, ok := messages.Next(); ok; body, ok = messages.Next() {
			err := peer.ParseMessageInto(msg, body, from, repl)
			if err == nil {
				return true
			}
			m.log.Warn("a message of another node cannot be read", "node", idText(from), "error", err)
			*msg = raft.Message{}
		}
		return false
	})
}
