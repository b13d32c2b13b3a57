package cluster

import (
	"encoding/binary"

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
	a.lastLed = v
	if earlier == nil {
		return
	}
	if message := view.Switch(earlier, v); message != nil {
		a.m.Node.Publish(view.SwitchChannel, message)
		if port != nil {
			port.Switched(message)
		}
	}
}
