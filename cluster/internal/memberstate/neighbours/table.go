package neighbours

import (
	"time"

	"duva/cluster/internal/crossnode/broadcast"
	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/clock"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/peer"
	"duva/raft"
)

// Table has the other nodes. The zero value knows none.
type Table struct {
	known map[raft.NodeID]*Neighbour
	kept  []peer.Address

	round          round
	search         search
	nextComparison time.Duration // see CompareSettings
}

// Neighbour is another node that is or was a member. Only the Table changes its fields.
type Neighbour struct {
	Address      string        // for other nodes; "": not known yet
	Linked       bool          // there is a connection to it
	Heard        time.Duration // when its last pulse came; 0: none has come
	Offset       int64         // see Pulse
	SentinelPort int           // its setting sentinel-port

	life     uint64        // the run of the node that told this one its address; 0: the address is from the topology
	until    time.Duration // the end of the connections, unless the node is still needed
	links    uint64        // number of connections to it so far
	slack    time.Duration // of its last pulse
	clock    time.Duration // see clock.Offset
	origins  uint32        // see Pulse
	rate     rate
	settings heardSettings
}

const (
	// CallAfter is the time without a pulse after which the members of a cluster in memory call the address of another:
	// see clusterjoin.Discovery.Called.
	CallAfter = 400 * time.Millisecond

	// pulseTerm is the time after which the clock and the origins in a pulse no longer count.
	pulseTerm = 5 * time.Second
)

// Silence returns the time since the last pulse of the node, without the pause that this pulse has announced.
func (n *Neighbour) Silence(now time.Duration) time.Duration { return max(0, now-n.Heard-n.slack) }

// Restarted reports whether the node has told this one of a restart that the topology lacks.
func (n *Neighbour) Restarted() bool { return n.life > 1 }

func (n *Neighbour) heardLately(now time.Duration) bool {
	return n.Heard != 0 && now < n.Heard+pulseTerm
}

// Of returns the record of a node, and creates it if there is none.
func (t *Table) Of(id raft.NodeID) *Neighbour {
	if t.known == nil {
		t.known = map[raft.NodeID]*Neighbour{}
	}
	if t.known[id] == nil {
		t.known[id] = new(Neighbour)
	}
	return t.known[id]
}

// Linked reports whether there is a connection to a node.
func (t *Table) Linked(id raft.NodeID) bool { return t.known[id] != nil && t.known[id].Linked }

// Connected records a new connection to a node.
func (t *Table) Connected(id raft.NodeID) {
	n := t.Of(id)
	n.Linked = true
	n.links++
}

// Disconnected records the end of the connection to a node.
func (t *Table) Disconnected(id raft.NodeID) {
	t.Of(id).Linked = false
}

// Hear records the head of a pulse.
func (t *Table) Hear(f groups.Facts, from raft.NodeID, p *Pulse) {
	n := t.Of(from)
	n.Heard, n.slack = f.Now, p.Slack()
	n.Offset, n.origins = p.Offset, p.Origins
	n.clock = clock.Offset(time.UnixMilli(p.Clock), f.Now)
	if !f.Topology.Forgotten(from) {
		n.until = f.Now + lingerTime
	}
}

// HearSentinelPort records the setting sentinel-port of a node.
func (t *Table) HearSentinelPort(from raft.NodeID, port int) { t.Of(from).SentinelPort = port }

// AppendClocks appends the offsets of the clocks in recent pulses, in any order.
func (t *Table) AppendClocks(dst []time.Duration, now time.Duration) []time.Duration {
	for _, n := range t.known {
		if n.heardLately(now) {
			dst = append(dst, n.clock)
		}
	}
	return dst
}

// Answering returns the addresses of the other members that are connected and have been silent for less than patience,
// and the number of the remaining ones.
func (t *Table) Answering(f groups.Facts, patience time.Duration) (addresses []string, absent int) {
	for _, m := range f.Topology.Members {
		if m.ID == f.Self {
			continue
		}
		if n := t.Of(m.ID); n.Linked && n.Silence(f.Now) < patience {
			addresses = append(addresses, m.Peer)
		} else {
			absent++
		}
	}
	return addresses, absent
}

// Audience returns the nodes that receive the messages of this node's clients. removed reports whether the cluster has
// removed this node, and patience is as for Answering.
func (t *Table) Audience(f groups.Facts, removed bool, patience time.Duration) broadcast.Audience {
	all := broadcast.Audience{Self: f.Self, Member: f.IsMember() && !removed, Removed: removed}
	for _, m := range f.Topology.Members {
		switch {
		case m.Highest < level.Broadcast:
			all.Older = true
		case m.ID != f.Self:
			p, n := broadcast.Peer{ID: m.ID}, t.Of(m.ID)
			if n.Linked {
				p.Link, p.Heard = n.links, n.Silence(f.Now) < patience
			}
			all.Peers = append(all.Peers, p)
		}
	}
	return all
}
