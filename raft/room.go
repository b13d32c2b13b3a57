package raft

import "math"

// A full disk still accepts commands that delete keys, but only up to a limit that differs between replicas. Followers
// report their remaining room in heartbeat responses. A leader can therefore reject a command that no majority could
// store, and can hand over leadership before it would have to reject one that a majority could.

// A leader looks for a successor when its room is below roomMargin, and the successor must have that much more.
const roomMargin = 1 << 20

// SetRoom sets how many bytes of commands this replica can still append. It only matters after DiskFull.
func (m *Machine) SetRoom(bytes int64) { m.room = uint64(max(0, bytes)) }

// toldRoom returns Message.Match for a HeartbeatResp: the room plus one, or 0 if the disk is not full.
func (m *Machine) toldRoom() Index {
	if !m.disk.full {
		return 0
	}
	return Index(m.room + 1)
}

// FollowersHaveRoom reports whether, as far as the leader knows, enough followers for a quorum have room for a command
// of this size.
func (m *Machine) FollowersHaveRoom(bytes int) bool {
	return uint64(bytes) < m.quorumOf(math.MaxUint64, func(p *peer) uint64 {
		if p.room == 0 {
			return math.MaxUint64
		}
		return p.room
	})
}

// YieldsForRoom reports whether this leader is nearly out of room, and could hand over leadership to a voter whose disk
// is also full, but has more room.
func (m *Machine) YieldsForRoom() bool { return m.roomier() != nil }

// roomier returns the voter that YieldsForRoom describes, or nil.
func (m *Machine) roomier() (best *peer) {
	if !m.disk.full || m.room >= roomMargin {
		return nil
	}
	bestRoom := m.room + roomMargin
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		if p.voter && p.doubt == NoDoubt && p.state == streaming && m.answers(p) && p.room > bestRoom {
			best, bestRoom = p, p.room
		}
	}
	return best
}
