package clusterjoin

import (
	"net"
	"slices"

	"duva/cluster/topology"
)

// Quarantine keeps a server on a copy of a data directory away from the cluster that the copy came from. While the
// original is down, only the join setting distinguishes such a copy from a node that has moved. So a node that restarts
// at a new address does not contact the addresses in its log until join has led it to a member that vouches for it.
//
// Quarantined nodes talk to each other, but don't vouch for each other. A cluster that has moved as a whole therefore
// starts, and so does a copy of a whole cluster, but neither contacts the old addresses.
//
// The zero value avoids no address.
type Quarantine struct {
	Avoided []string // the peer addresses that the node must not contact
	Left    string   // its own peer address in the topology at the time; "" if the node has inherited the quarantine
}

// Active reports whether the node is quarantined.
func (q *Quarantine) Active() bool { return len(q.Avoided) > 0 }

// Avoids reports whether the node must not contact a peer address.
func (q *Quarantine) Avoids(address string) bool { return slices.Contains(q.Avoided, address) }

// Add avoids the addresses that another quarantined node avoids, because the two will share a topology.
func (q *Quarantine) Add(avoided []string) { q.Avoided = remember(q.Avoided, maxAddresses, avoided...) }

// Needless reports whether the topology has members, and none but this node is at an avoided address.
func (q *Quarantine) Needless(self Process, members []topology.Member) bool {
	avoided := func(m topology.Member) bool { return m.ID != self.Node && q.Avoids(m.Peer) }
	return len(members) > 0 && !slices.ContainsFunc(members, avoided)
}

// Hide returns the members without the avoided addresses, so that neither clients nor gossip use them.
func (q *Quarantine) Hide(self Process, members []topology.Member) []topology.Member {
	if !q.Active() {
		return members
	}
	members = slices.Clone(members)
	for i := range members {
		switch m := &members[i]; {
		case m.ID == self.Node:
			m.Client, m.Peer = self.Client, self.Peer
		case q.Avoids(m.Peer):
			m.Client, m.Peer = topology.NoAddress, topology.NoAddress
		}
	}
	return members
}

// JoinRecord is what a member has learned about its join setting. It is stored as JSON.
type JoinRecord struct {
	Cluster    Cluster
	Quarantine Quarantine `json:",omitzero"`

	// Stale holds the peer addresses in join, if none of them led to another member while all members were connected.
	// Such a setting says nothing about where the node belongs.
	Stale []string `json:",omitempty"`
}

// Restart describes a node that starts with a log.
type Restart struct {
	Self    Process
	Members []topology.Member // according to the log
	Join    []string          // the peer addresses in the join setting
	Record  JoinRecord
}

// Quarantine returns the quarantine in which the node starts. If doubtful is true, the node announces its recorded
// address. The quarantine then applies only if that address does not lead to this process, although join does.
func (r Restart) Quarantine() (q Quarantine, doubtful bool) {
	var me *topology.Member
	for i, m := range r.Members {
		q.Avoided = append(q.Avoided, m.Peer)
		if m.ID == r.Self.Node {
			me, q.Left = &r.Members[i], m.Peer
		}
	}
	// Once quarantined nodes have recorded their new addresses, the topology no longer shows that they have moved.
	earlier := r.Record.Quarantine
	if earlier.Active() && (earlier.Left == "" || earlier.Left != q.Left) {
		if slices.ContainsFunc(r.Join, earlier.Avoids) {
			return Quarantine{}, false
		}
		return earlier, false
	}
	switch {
	case me == nil || len(r.Members) == 1 || slices.ContainsFunc(r.Join, q.Avoids):
		return Quarantine{}, false
	case len(r.Join) == 0: // a container gets a new IP address without an operator, but it keeps its port
		if portOf(me.Client) == portOf(r.Self.Client) {
			return Quarantine{}, false
		}
	case !slices.ContainsFunc(r.Join, func(address string) bool { return !slices.Contains(r.Record.Stale, address) }):
		return Quarantine{}, false
	}
	return q, me.Peer == r.Self.Peer
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

// LeadsToMember reports whether one of the contacts is another node of this node's cluster.
func LeadsToMember(self Process, contacts []Contact) bool {
	return slices.ContainsFunc(contacts, func(c Contact) bool {
		return c.inCluster() && c.From.Repl == self.Repl && c.From.Node != self.Node
	})
}
