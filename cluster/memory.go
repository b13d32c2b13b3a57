package cluster

import (
	"duva/cluster/internal/level"
	"duva/cluster/peer"
	"duva/raft"
)

// tellMemory implements node.Ports.TellMemory.
func (m *Member) tellMemory(report []byte) {
	if !m.linked.Load() {
		return
	}
	sharers := m.sharers.Load()
	if sharers != nil {
		for _, to := range *sharers {
			m.links.Send(to, peer.Memory, report)
		}
		return
	}
	self := m.self.Load().Node
	for _, to := range m.view.Load().Topology.Members {
		if to.ID != self && to.Highest >= level.MemoryReports {
			m.links.Send(to.ID, peer.Memory, report)
		}
	}
}

// hearMemory passes the report of a member to the node: see node.Node.HearMemory. A node that has been removed limits no shard.
func (m *Member) hearMemory(from raft.NodeID, report []byte) {
	if report != nil && m.view.Load().Topology.Member(from) == nil {
		return
	}
	if err := m.Node.HearMemory(from, report); err != nil {
		m.log.Warn("a message of another node cannot be read", "node", idText(from), "error", err)
	}
}
