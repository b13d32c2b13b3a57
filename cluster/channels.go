package cluster

import (
	"encoding/binary"
	"errors"

	"duva/cluster/node"
	"duva/cluster/peer"
)

// versionChannel is the channel on which each node announces the version of the topology after each change.
const versionChannel = "__cluster__:topology"

// Publish implements node.Cluster. A message travels in one frame, which a node passes to its own subscribers only:
//
//	+--------------------+=========+=========+
//	| length of name (4) | channel | message |
//	+--------------------+=========+=========+
//
// A node that is not connected misses the message, and all other nodes miss a message that is longer than peer.MaxBody.
func (m *Member) Publish(channel, message []byte) { m.publishAs(peer.Publish, channel, message) }

// publishShard implements node.Ports.PublishShard.
func (m *Member) publishShard(channel, message []byte) {
	m.publishAs(peer.PublishShard, channel, message)
}

func (m *Member) publishAs(kind peer.Kind, channel, message []byte) {
	body := make([]byte, 4, 4+len(channel)+len(message))
	binary.LittleEndian.PutUint32(body, uint32(len(channel)))
	body = append(append(body, channel...), message...)
	self := m.self.Load().Node
	for _, to := range m.view.Load().Topology.Members {
		if to.ID != self {
			m.links.Send(to.ID, kind, body)
		}
	}
}

// parsePublished returns the parts of a frame that Publish has sent. message aliases the frame.
func parsePublished(body []byte) (channel string, message []byte, ok bool) {
	if len(body) < 4 {
		return "", nil, false
	}
	length := binary.LittleEndian.Uint32(body)
	if body = body[4:]; uint64(length) > uint64(len(body)) {
		return "", nil, false
	}
	return string(body[:length]), body[length:], true
}

// Forward implements node.Cluster.
func (m *Member) Forward(shard int, proto int8, command []byte, waits bool, reply func(answer []byte, sent bool, err error)) (end func(how string)) {
	v := m.view.Load()
	if to := v.Topology.Member(v.Shards[shard].Leader); to != nil {
		return m.links.Forward(to.Peer, proto, command, waits, reply)
	}
	reply(nil, false, errors.New("no leader of the slot is known"))
	return func(string) {}
}

// forwardTo implements node.Ports.ForwardTo.
func (m *Member) forwardTo(peer string, proto int8, command []byte, reply func(answer []byte, sent bool, err error)) {
	m.links.Forward(peer, proto, command, false, reply)
}

// Line implements node.Cluster.
func (m *Member) Line(shard int) node.Line {
	v := m.view.Load()
	if to := v.Topology.Member(v.Shards[shard].Leader); to != nil {
		return m.links.Line(to.Peer)
	}
	return nil
}
