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
		m.fromOutside(answered{func(a *memberActor) { a.neighbour(from).sentinelPort = port }})
	}
}

// showSentinels passes a new view to the clients of Sentinel, and announces a new leader to them.
func (a *memberActor) showSentinels(v *view.View) {
	port := a.m.ports.Sentinel
	if port != nil {
		port.Show(v)
	}
	if !v.HasMaster() {
		return
	}
	earlier := a.lastLed
	a.lastLed, a.lastLedAt = v, a.now()
	if earlier == nil {
		return
	}
	if message := view.Switch(earlier, v); message != nil {
		a.m.Node.Publish(view.SwitchChannel, message)
		if port != nil {
			port.Switched(message)
		}
	}
	for _, event := range view.ReplicaEvents(earlier, v) {
		a.m.Node.Publish(event[0], []byte(event[1]))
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

// sentinelFailover: SENTINEL FAILOVER name
func (a *memberActor) sentinelFailover(reply func(string)) {
	id, fault := a.m.view.Load().Successor()
	if fault != "" {
		reply("-" + fault)
		return
	}
	a.runAtLeader([]string{"cluster", "failover", idText(id)}, a.now()+leaderTime, reply)
}
