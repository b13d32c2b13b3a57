package cluster

import (
	"encoding/binary"
	"time"

	"duva/cluster/peer"
	"duva/cluster/view"
	"duva/raft"
)

// A node of a replicated server tells each node to which it connects the value of its setting sentinel-port, for SENTINEL SENTINELS.
//
//	SentinelPort  | port (2) |

// SentinelPort serves the port of the setting sentinel-port. Its methods must not block.
type SentinelPort interface {
	// Show replaces the view from which the port answers.
	Show(v *view.View)
	// Switched sends a message to the subscribers of view.SwitchChannel.
	Switched(message []byte)
}

// tellSentinelPort sends this node's sentinel-port to another node.
func (m *Member) tellSentinelPort(to raft.NodeID) {
	if m.cfg.Replicated {
		m.links.Send(to, peer.SentinelPort, binary.LittleEndian.AppendUint16(nil, uint16(m.cfg.SentinelPort)))
	}
}

// hearSentinelPort handles a frame of tellSentinelPort.
func (m *Member) hearSentinelPort(from raft.NodeID, body []byte) {
	if len(body) == 2 {
		port := int(binary.LittleEndian.Uint16(body))
		m.fromOutside(answered{func(a *memberActor) { a.neighbours.HearSentinelPort(from, port) }})
	}
}

// sentinelEvents tells the clients of Sentinel about failovers. They wait for the message +switch-master, but a node
// has only successive views of its cluster. So it compares each view that has a leader with the last such one. Views
// without a leader are skipped, because the message names both the old master and the new one.
type sentinelEvents struct {
	lastLed   *view.View    // the last view of a replicated server with a leader; nil: there was none
	lastLedAt time.Duration // when it was published
}

// show passes a new view to the clients of Sentinel, and announces a new leader to them.
func (s *sentinelEvents) show(m *Member, v *view.View) {
	port := m.ports.Sentinel
	if port != nil {
		port.Show(v)
	}
	if !v.HasMaster() {
		return
	}
	earlier := s.lastLed
	s.lastLed, s.lastLedAt = v, m.sys.Elapsed()
	if earlier == nil {
		return
	}
	if message := view.Switch(earlier, v); message != nil {
		m.Node.Publish(view.SwitchChannel, message)
		if port != nil {
			port.Switched(message)
		}
	}
	for _, event := range view.ReplicaEvents(earlier, v) {
		m.Node.Publish(event[0], []byte(event[1]))
		if port, ok := port.(announcer); ok {
			port.Announce(event[0], []byte(event[1]))
		}
	}
}

// announcer is a SentinelPort that has further channels.
type announcer interface {
	Announce(channel string, message []byte)
}

// leaderlessTime is the time without a leader after which a replicated node fails the checks of load balancers.
const leaderlessTime = 5 * time.Second

// longLeaderless reports whether no view has had a leader within leaderlessTime.
func (s *sentinelEvents) longLeaderless(now time.Duration) bool {
	return s.lastLed == nil || now-s.lastLedAt > leaderlessTime
}

// sentinelFailover: SENTINEL FAILOVER name
func (a *memberActor) sentinelFailover(reply func(string)) {
	id, fault := a.m.view.Load().Successor()
	if fault != "" {
		reply("-" + fault)
		return
	}
	a.runAtLeader([]string{"cluster", "failover", idText(id)}, a.now()+leaderTime, reply)
}
