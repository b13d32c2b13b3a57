package neighbours

import (
	"time"

	"duva/cluster/crossnode/broadcast"
	"duva/cluster/member/clock"
	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/raft"
)

// Table holds what this node knows about the other nodes. The zero value is empty.
type Table struct {
	known map[raft.NodeID]*Neighbour
	kept  []peer.Address

	round          round
	search         search
	nextComparison time.Duration // see CompareSettings
}

// Neighbour is another node that is or was a member. Only the Table may modify its fields.
type Neighbour struct {
	Address      string        // its peer address; "" if not known yet
	Linked       bool          // this node is connected to it
	Heard        time.Duration // when its last pulse (heartbeat) arrived; 0 if none has
	Offset       int64         // see Pulse
	SentinelPort int           // its sentinel-port setting

	life      uint64        // the incarnation that reported Address itself; 0 if Address is secondhand
	until     time.Duration // when to disconnect, unless the node is still needed
	links     uint64        // number of connections to it so far
	slack     time.Duration // the Slack of its last pulse
	clock     time.Duration // see clock.Offset
	origins   uint32        // see Pulse
	rate      rate
	settings  heardSettings
	announced announcement
}

const (
	// CallAfter is how long the members of an in-memory cluster go without a pulse from another member before they
	// contact its address, in case it has restarted. See clusterjoin.Discovery.Called.
	CallAfter = 400 * time.Millisecond

	// pulseTTL is how long the clock and the origins hash in a pulse stay valid.
	pulseTTL = 5 * time.Second
)

// Silence returns the time since the node's last pulse, minus any slack that the pulse announced.
func (n *Neighbour) Silence(now time.Duration) time.Duration { return max(0, now-n.Heard-n.slack) }

// Restarted reports whether the node has reported a restart that is not in the topology yet.
func (n *Neighbour) Restarted() bool { return n.life > 1 }

func (n *Neighbour) heardLately(now time.Duration) bool {
	return n.Heard != 0 && now < n.Heard+pulseTTL
}

// Of returns a node's record, creating it if necessary.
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

// Disconnected records that the connection to a node has closed.
func (t *Table) Disconnected(id raft.NodeID) {
	t.Of(id).Linked = false
}

// Hear records the header of a pulse.
func (t *Table) Hear(f groups.Facts, from raft.NodeID, p *Pulse) {
	n := t.Of(from)
	n.Heard, n.slack = f.Now, p.Slack()
	n.Offset, n.origins = p.Offset, p.Origins
	n.clock = clock.Offset(time.UnixMilli(p.Clock), f.Now)
	if !f.Topology.Forgotten(from) {
		n.until = f.Now + lingerTime
	}
}

// ReceiveSentinelPort records a node's sentinel-port setting.
func (t *Table) ReceiveSentinelPort(from raft.NodeID, port int) { t.Of(from).SentinelPort = port }

// AppendClocks appends the clock offsets from recent pulses, in no particular order.
func (t *Table) AppendClocks(dst []time.Duration, now time.Duration) []time.Duration {
	for _, n := range t.known {
		if n.heardLately(now) {
			dst = append(dst, n.clock)
		}
	}
	return dst
}

// Answering returns the addresses of the other members that are connected and have been silent for less than timeout,
// and the number of other members that are not.
func (t *Table) Answering(f groups.Facts, timeout time.Duration) (addresses []string, absent int) {
	for _, m := range f.Topology.Members {
		if m.ID == f.Self {
			continue
		}
		if n := t.Of(m.ID); n.Linked && n.Silence(f.Now) < timeout {
			addresses = append(addresses, m.Peer)
		} else {
			absent++
		}
	}
	return addresses, absent
}

// Audience returns the nodes that receive the messages published by this node's clients. removed says whether the
// cluster has removed this node, and timeout is as in Answering.
func (t *Table) Audience(f groups.Facts, removed bool, timeout time.Duration) broadcast.Audience {
	all := broadcast.Audience{Self: f.Self, Member: f.IsMember() && !removed, Removed: removed}
	for _, m := range f.Topology.Members {
		if m.ID != f.Self {
			p, n := broadcast.Peer{ID: m.ID}, t.Of(m.ID)
			if n.Linked {
				p.Link, p.Heard = n.links, n.Silence(f.Now) < timeout
			}
			all.Peers = append(all.Peers, p)
		}
	}
	return all
}
