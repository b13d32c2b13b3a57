package cluster

import (
	"duva/cluster/internal/level"
	"duva/cluster/peer"
	"duva/raft"
)

// rollCallPort returns replica.Ports.RollCall.
func (m *Member) rollCallPort(sender *peer.Sender) func(raft.NodeID, []byte) bool {
	return func(to raft.NodeID, frame []byte) bool {
		v := m.view.Load()
		return v != nil && v.Topology.Level >= level.RollCalls && sender.SendRollCall(to, frame)
	}
}

// receiveRaft passes the Raft messages among the frames of another node to the replicas, all in one turn.
func (m *Member) receiveRaft(from raft.NodeID, frames []peer.Frame) {
	h := m.logs.host.Load()
	if h == nil {
		return
	}
	repl := &m.self.Load().Repl
	h.ReceiveDecoded(len(frames), func(i int, msg *raft.Message) bool {
		f := &frames[i]
		if f.Kind == peer.RollCall {
			h.ReceiveRollCall(from, f.Body)
		}
		if f.Kind != peer.Raft && f.Kind != peer.RaftData {
			return false
		}
		err := peer.ParseMessageInto(msg, f.Body, from, repl)
		if err != nil {
			m.log.Warn("a message of another node cannot be read", "node", idText(from), "error", err)
		}
		return err == nil
	})
}
