package replicatest

import (
	"math/rand/v2"
	"time"

	"duva/raft"
)

// network delivers messages between nodes. It may delay, duplicate, reorder and lose them.
type network struct {
	w    *World
	rand *rand.Rand
	connections

	cut  map[link]bool          // these links lose all messages
	clog map[link][]func()      // messages that wait until the link works again
	last map[link]time.Duration // arrival of the latest message, if the network keeps the order
	old  []sentMessage          // a sample of sent messages, to be repeated much later
}

type link struct{ from, to int }

type sentMessage struct {
	link link
	node raft.NodeID // the receiver's id when the message was sent
	m    raft.Message
}

// oldKept bounds the messages kept for a later repetition, and clogMax those that wait on one link. Further ones
// replace older ones, or are lost.
const (
	oldKept = 64
	clogMax = 1000
)

func (n *network) init(w *World) {
	n.w, n.rand = w, w.stream(ofNetwork)
	n.cut, n.clog, n.last = map[link]bool{}, map[link][]func(){}, map[link]time.Duration{}
	n.connections.init()
}

// send sends a message to the node with the given id.
func (n *network) send(from *node, to raft.NodeID, m *raft.Message) {
	w := n.w
	w.Tally.Messages++
	peer := w.nodes[to[0]-1]
	if peer.id != to {
		return // the node has got a new id since
	}
	l := link{from.i, peer.i}
	p := &w.Plan.Faults
	if n.rand.IntN(16) == 0 {
		s := sentMessage{l, to, m.Clone()}
		if len(n.old) < oldKept {
			n.old = append(n.old, s)
		} else {
			n.old[n.rand.IntN(oldKept)] = s
		}
	}
	if n.cut[l] || n.broken[l] || n.rand.IntN(1000) < p.Drop && !w.healing {
		if w.timeline.on {
			from.say("x> n%d %s", peer.i, showMessage(m))
		}
		return
	}
	if w.timeline.on {
		from.say("-> n%d %s", peer.i, showMessage(m))
	}
	n.carry(l, to, m)
	if n.rand.IntN(1000) < p.Duplicate && !w.healing {
		twice := m.Clone()
		n.carry(l, to, &twice)
		w.sometimes("message doubled")
	}
}

// carry delivers a message after the link's delay.
func (n *network) carry(l link, to raft.NodeID, m *raft.Message) {
	w, p := n.w, &n.w.Plan.Faults
	d := 100*time.Microsecond + time.Duration(n.rand.Int64N(int64(400*time.Microsecond)))
	if !w.healing {
		if p.Reorder {
			d += time.Duration(n.rand.Int64N(int64(5 * time.Millisecond)))
		}
		if n.rand.IntN(1000) < p.Slow {
			d += time.Duration(n.rand.Int64N(int64(400 * time.Millisecond)))
		}
	}
	wait, ok := n.queued(l, m)
	if !ok {
		return
	}
	at := w.now() + wait + d
	if !p.Reorder {
		at = max(at, n.last[l])
		n.last[l] = at
	}
	peer, number := w.nodes[l.to], n.number[l]
	deliver := func() {
		if peer.up && peer.id == to && !n.cut[l] {
			peer.receive(m)
		}
	}
	w.sim.After(at-w.now(), func() {
		waiting, clogged := n.clog[l]
		switch {
		case n.number[l] != number:
			w.sometimes("message lost with its connection")
		case !clogged:
			deliver()
		case len(waiting) < clogMax:
			n.clog[l] = append(waiting, deliver)
		}
	})
}

// replay repeats some old messages.
func (n *network) replay() {
	for range min(8, len(n.old)) {
		s := &n.old[n.rand.IntN(len(n.old))]
		if n.w.nodes[s.link.to].id == s.node && !n.cut[s.link] && !n.broken[s.link] {
			m := s.m.Clone()
			n.carry(s.link, s.node, &m)
		}
	}
	n.w.sometimes("old messages again")
}

// unclog delivers the messages that wait on a link, in random order.
func (n *network) unclog(l link) {
	waiting := n.clog[l]
	delete(n.clog, l)
	n.rand.Shuffle(len(waiting), func(i, j int) { waiting[i], waiting[j] = waiting[j], waiting[i] })
	for _, f := range waiting {
		f()
	}
}

// both cuts the two links between a and b, or restores them.
func (n *network) both(a, b int, cut bool) {
	for _, l := range []link{{a, b}, {b, a}} {
		n.cut[l] = cut
		if !cut {
			delete(n.cut, l)
		}
	}
}

// isolate cuts all links of a node.
func (n *network) isolate(a int) {
	for b := range n.w.nodes {
		if a != b {
			n.both(a, b, true)
		}
	}
}

// heal restores all links.
func (n *network) heal() {
	clear(n.cut)
	clear(n.narrow)
	for a := range n.w.nodes {
		for b := range n.w.nodes {
			if _, ok := n.clog[link{a, b}]; ok {
				n.unclog(link{a, b})
			}
		}
	}
}
