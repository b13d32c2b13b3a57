package cluster

import (
	"duva/cluster/internal/level"
	"duva/cluster/internal/origins/driver/lookups"
	"duva/cluster/peer"
	"duva/raft"
)

// lookupPeers implements lookups.Peers. The runner is the leader of the first slot, so the leader of a replicated
// cluster waits for no other node.
type lookupPeers struct{ m *Member }

// shareLookups connects the origins with those of the other members.
func (m *Member) shareLookups() {
	for _, o := range m.ports.Node.Origins {
		if s, ok := o.(lookups.Sharer); ok {
			s.ShareLookups(lookupPeers{m})
		}
	}
}

// Role implements lookups.Peers.
func (p lookupPeers) Role() lookups.Role {
	if !p.m.linked.Load() {
		return lookups.Alone
	}
	v := p.m.view.Load()
	if len(v.Topology.Shards) == 0 {
		return lookups.Alone
	}
	switch runner := lastLeader(v, v.Topology.Layout().Shard(0)); {
	case runner == nil || runner.Highest < level.Lookups:
	case runner.ID == v.Self.ID:
		return lookups.Runner
	case v.Nodes[runner.ID].Linked:
		return lookups.Receiver
	}
	return lookups.Alone
}

// Send implements lookups.Peers.
func (p lookupPeers) Send(r *lookups.Result) {
	v, frame := p.m.view.Load(), r.Frame()
	for _, to := range v.Topology.Members {
		if to.ID != v.Self.ID && to.Highest >= level.Lookups {
			p.m.links.Send(to.ID, peer.Lookup, frame)
		}
	}
}

// hearLookup passes a result to its origin, unless its sender is no member.
func (m *Member) hearLookup(from raft.NodeID, frame []byte) {
	if !m.linked.Load() || m.view.Load().Topology.Member(from) == nil {
		return
	}
	r, err := lookups.Parse(frame)
	if err != nil || r.Line >= len(m.ports.Node.Origins) {
		return
	}
	if s, ok := m.ports.Node.Origins[r.Line].(lookups.Sharer); ok {
		s.HearLookup(r)
	}
}
