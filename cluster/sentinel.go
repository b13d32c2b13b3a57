package cluster

import (
	"encoding/binary"
	"time"

	"duva/cluster/member/view"
	"duva/cluster/peer"
	"duva/raft"
)

// Each node of a replicated server sends its sentinel-port setting to every node that it connects to, for use in
// SENTINEL SENTINELS:
//
//	SentinelPort  | port (2) |

// SentinelPort is the server that listens on sentinel-port. Its methods must not block.
type SentinelPort interface {
	// Show replaces the view used to answer commands.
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

// hearSentinelPort handles a frame sent by tellSentinelPort.
func (m *Member) hearSentinelPort(from raft.NodeID, body []byte) {
	if len(body) == 2 {
		port := int(binary.LittleEndian.Uint16(body))
		m.fromOutside(answered{func(a *memberActor) { a.neighbours.ReceiveSentinelPort(from, port) }})
	}
}

// sentinelEvents notifies Sentinel clients of failovers. They wait for a +switch-master message, but a node only has
// successive views of its cluster, so we compare each view that has a leader with the previous such view. Leaderless
// views are skipped, because the message must contain both the old and the new master.
type sentinelEvents struct {
	lastLed   *view.View    // the last replicated view that had a leader, or nil
	lastLedAt time.Duration // when lastLed was published
}

// show passes a new view to the Sentinel port, and announces leader and replica changes to Sentinel clients.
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

// announcer is implemented by a SentinelPort that can publish on other channels too.
type announcer interface {
	Announce(channel string, message []byte)
}

// leaderlessTime is how long a replicated node can be without a leader before it reports itself as a replica, so that
// load balancers notice.
const leaderlessTime = 5 * time.Second

// longLeaderless reports whether no view has had a leader within leaderlessTime.
func (s *sentinelEvents) longLeaderless(now time.Duration) bool {
	return s.lastLed == nil || now-s.lastLedAt > leaderlessTime
}

// sentinelFailover implements SENTINEL FAILOVER.
func (a *memberActor) sentinelFailover(reply func(string)) {
	id, errReply := a.m.view.Load().Successor()
	if errReply != "" {
		reply("-" + errReply)
		return
	}
	a.runAtLeader([]string{"cluster", "failover", idText(id)}, a.now()+leaderTime, reply)
}
