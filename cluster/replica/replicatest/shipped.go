package replicatest

import (
	"bytes"
	"math/rand/v2"

	"duva/cluster/internal/bufpool"
	"duva/cluster/replica"
	"duva/persist"
	"duva/raft"
)

// Three out of four simulated worlds use the options that a real server sets, and the rest use the packages' defaults.
// Splits, comparisons and volatile Hosts need the server's state machines, so package clustertest covers those.

// drawShipped randomly picks a real server's options.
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

// shipped reports whether the world uses a real server's options.
func (p *Plan) shipped() bool { return p.Raft.Guards }

// addShipped adds a real server's options for one run of the node.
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
	var routine []raft.Outgoing // held until the next Flush, so that other messages overtake them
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

// rollCall is the message kind for carrying a replica.Ports.RollCall frame in Data.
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

// copyOf returns a copy of m that shares no entries with it, because a Host reuses their memory.
func copyOf(m *raft.Message) *raft.Message {
	c := m.Clone()
	for i := range c.Entries {
		c.Entries[i].Data = bufpool.Own(c.Entries[i].Data)
	}
	return &c
}
