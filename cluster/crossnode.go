package cluster

import (
	"slices"

	"duva/cluster/internal/crossnode/clienthints"
	"duva/cluster/internal/level"
	"duva/cluster/peer"
	"duva/raft"
)

// hintLinks implements clienthints.Links.
type hintLinks struct{ m *Member }

// Peers implements clienthints.Links.
func (l hintLinks) Peers() (peers []clienthints.NodeID) {
	if !l.m.linked.Load() {
		return nil
	}
	self := l.m.self.Load().Node
	for _, m := range l.m.view.Load().Topology.Members {
		if m.ID != self && m.Highest >= level.Hints {
			peers = append(peers, m.ID)
		}
	}
	return peers
}

// Holders implements clienthints.Links.
func (l hintLinks) Holders(slot int) []clienthints.NodeID {
	peers := l.Peers()
	if len(peers) == 0 {
		return nil
	}
	t := l.m.view.Load().Topology
	if len(t.Shards) == 0 { // the node has just left its cluster
		return nil
	}
	shard := &t.Shards[t.Layout().Shard(slot)]
	return slices.DeleteFunc(peers, func(id clienthints.NodeID) bool { return !shard.Wants(id) })
}

// Send implements clienthints.Links.
func (l hintLinks) Send(to clienthints.NodeID, frame []byte) { l.m.links.Send(to, peer.Hint, frame) }

// hearHint passes a hint to the server, unless its sender is no member.
func (m *Member) hearHint(from raft.NodeID, frame []byte) {
	if m.linked.Load() && m.view.Load().Topology.Member(from) != nil {
		m.Node.HearHint(from, frame)
	}
}
