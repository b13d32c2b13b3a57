package replicatest

import (
	"bytes"
	"math/rand/v2"

	"duva/cluster/internal/bufpool"
	"duva/cluster/replica"
	"duva/persist"
	"duva/raft"
)

// Three of four worlds run the options that a server sets, and the rest the defaults of the packages. Splits,
// comparisons and volatile Hosts need the server's state machines, so package clustertest runs those.

// drawShipped draws the options of a server.
func (p *Plan) drawShipped(r *rand.Rand) {
	c := &p.Raft
	if r.IntN(4) == 0 {
		return
	}
	c.Guards, c.Release, c.Announce = true, 1, r.IntN(2) == 0
	if c.Lag != 0 && !c.Announce {
		c.BatchBytes = 2000
	}
	if r.IntN(2) == 0 {
		c.Window, c.ChunkWindow = 8, 8
	}
}

// shipped reports whether the world runs the options of a server.
func (p *Plan) shipped() bool { return p.Raft.Guards }

// addShipped completes the options for one life of the node.
func (n *node) addShipped(opt *replica.Options, log *persist.Options) {
	p := &n.w.Plan
	if !p.shipped() {
		return
	}
	log.Short = p.Nodes == 1
	log.Capacity = func() int64 { return p.LogMax }
	log.Level = func() int { return int(min(n.lives, 3)) }
	opt.LendEntries, opt.RecyclesLong = true, true
	opt.Recycles = func(raft.Group) bool { return true }

	ports, send := &opt.Ports, opt.Ports.Send
	var routine []raft.Outgoing // wait for the next Flush, so other messages overtake them
	ports.Histories = func() bool { return n.lives > p.Seed%3 }
	ports.SendRoutine = func(to raft.NodeID, m *raft.Message) {
		routine = append(routine, raft.Outgoing{Node: to, Message: m.Clone()})
	}
	ports.Flush = func() {
		for i := range routine {
			send(routine[i].Node, &routine[i].Message)
		}
		routine = nil
	}
	if p.Raft.Lag != 0 {
		ports.RollCall = func(to raft.NodeID, frame []byte) bool {
			send(to, &raft.Message{Kind: rollCall, Node: n.id, Data: bytes.Clone(frame)})
			return true
		}
	}
}

// rollCall is the kind of a message whose Data is a frame of replica.Ports.RollCall.
const rollCall raft.MessageKind = 0

// receive passes a message from the network to the Host.
func (n *node) receive(m *raft.Message) {
	if m.Kind == rollCall {
		n.w.sometimes("roll call")
		n.host.ReceiveRollCall(m.Node, m.Data)
		return
	}
	n.host.Receive(copyOf(m))
}

// copyOf returns a message that shares no entry with m, because a Host uses their memory again.
func copyOf(m *raft.Message) *raft.Message {
	c := m.Clone()
	for i := range c.Entries {
		c.Entries[i].Data = bufpool.Own(c.Entries[i].Data)
	}
	return &c
}
