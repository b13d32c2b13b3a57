package cluster

import (
	"errors"
	"slices"
	"sync"

	"duva/actor"
	"duva/cluster/crossnode/broadcast"
	"duva/cluster/level"
	"duva/cluster/member/view"
	"duva/cluster/node"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// versionChannel is the channel on which each node announces the version of the topology after each change.
const versionChannel = "__cluster__:topology"

// broadcast implements node.Ports.Broadcast. The frames of a batch share one write to each peer if their publishers
// wait for them. Any other frame leaves at once: after its reply, the client may publish again at another node.
func (m *Member) broadcast(to [20]byte, frame []byte) {
	if !broadcast.Awaited(frame) {
		m.links.Send(to, peer.Broadcast, frame)
		return
	}
	copied, kept := peer.Split(frame)
	m.links.Queue(to, peer.Broadcast, copied, kept)
	if m.unflushed.add(to) && !m.sys.Postpone(actor.Emit, m.flushBroadcasts) {
		m.flushBroadcasts()
	}
}

// flushBroadcasts writes the frames that broadcast has queued.
func (m *Member) flushBroadcasts() {
	var room [8]raft.NodeID
	for _, to := range m.unflushed.take(room[:0]) {
		m.links.Flush(to)
	}
}

// unflushed is the set of peers for which broadcast has queued frames.
type unflushed struct {
	mu    sync.Mutex
	peers []raft.NodeID
}

// add adds a peer, and reports whether the set was empty.
func (u *unflushed) add(id raft.NodeID) (first bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	first = len(u.peers) == 0
	if !slices.Contains(u.peers, id) {
		u.peers = append(u.peers, id)
	}
	return first
}

// take moves the peers to the end of a list.
func (u *unflushed) take(list []raft.NodeID) []raft.NodeID {
	u.mu.Lock()
	defer u.mu.Unlock()
	list, u.peers = append(list, u.peers...), u.peers[:0]
	return list
}

// hearBroadcast handles a frame of broadcast. If this node cannot answer yet, the sender repeats its probe.
func (m *Member) hearBroadcast(from raft.NodeID, frame []byte) {
	if m.linked.Load() {
		m.Node.HearBroadcast(from, frame)
	}
}

// showAudience tells the server which nodes receive its messages, if that has changed.
func (a *memberActor) showAudience() {
	now := a.neighbours.Audience(a.known(), a.life.forgotten, silentTime)
	now.Epochs = a.topo.Level >= level.Epochs
	for i, p := range now.Peers {
		now.Peers[i].Dead = p.Link == 0 && a.m.dead(p.ID) // a process that stands still keeps its connections
	}
	if !now.Equal(a.audience) {
		a.audience = now
		a.m.Node.SetAudience(now)
	}
}

// Forward implements node.Cluster.
func (m *Member) Forward(shard int, proto int8, command []byte, waits bool, reply func(answer []byte, sent bool, err error)) (end func(how string)) {
	v := m.view.Load()
	if to := lastLeader(v, shard); to != nil {
		return m.links.Forward(to.Peer, proto, command, waits, reply)
	}
	reply(nil, false, errors.New("no leader of the slot is known"))
	return func(string) {}
}

// forwardTo implements node.Ports.ForwardTo.
func (m *Member) forwardTo(peer string, proto int8, command []byte,
	reply func(answer []byte, sent bool, err error)) (end func(how string)) {
	return m.links.Forward(peer, proto, command, false, reply)
}

// Line implements node.Cluster.
func (m *Member) Line(shard int) node.Line {
	v := m.view.Load()
	if to := lastLeader(v, shard); to != nil {
		return m.links.Line(to.Peer)
	}
	return nil
}

// LineTo implements node.Cluster.
func (p memberPort) LineTo(peer string) node.Line { return p.links.Line(peer) }

// lastLeader returns the last known leader of a shard, or nil. The shard may be one of a cluster that the node has
// left.
func lastLeader(v *view.View, shard int) *topology.Member {
	if shard >= len(v.Shards) {
		return nil
	}
	return v.Topology.Member(v.Shards[shard].Leader)
}
