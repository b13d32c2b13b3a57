package view

import (
	"strings"

	"duva/raft"
)

// ReplicaEvents returns the Sentinel events, as pairs of channel and message, for the followers that were added, failed
// or recovered between two views. Client libraries reload the replica list after each event. Both views must have a
// leader.
func ReplicaEvents(from, to *View) (events [][2]string) {
	master := to.leader()
	for i := range to.nodes {
		n := &to.nodes[i]
		if n == master {
			continue
		}
		add := func(channel string) {
			words := []string{"slave", n.Client, n.host, n.port, "@", to.MasterName, master.host, master.port}
			events = append(events, [2]string{channel, strings.Join(words, " ")})
		}
		before := from.find(n.ID)
		isNew := before < 0 || n.ID == from.leader().ID || n.Client != from.nodes[before].Client
		// Monitoring relies on +sdown and -sdown for every follower, but a client may connect to the node in +slave.
		if to.listsAsReplica(i, master) && (isNew || !from.listsAsReplica(before, from.leader())) {
			add("+slave")
		}
		switch wasDown := !isNew && from.nodes[before].down(); {
		case n.down() && !wasDown:
			add("+sdown")
		case !n.down() && wasDown:
			add("-sdown")
		}
	}
	return events
}

// down reports whether Sentinel clients should avoid the node.
func (n *node) down() bool { return n.Health >= Suspect || !n.Linked }

// Successor returns the follower that SENTINEL FAILOVER promotes: among the healthy voters that are not draining, the
// one with the highest replication offset. If there is none, it returns an error reply for the client.
func (v *View) Successor() (id raft.NodeID, errReply string) {
	if v.leader() == nil {
		return id, errNoMaster
	}
	errReply, offset := "NOGOODSLAVE No suitable replica to promote", int64(-1)
	for i := range v.nodes {
		n := &v.nodes[i]
		if n.Health == Online && n.Linked && !n.Draining && n.Offset > offset && len(v.Failover(n.ID)) > 0 {
			id, errReply, offset = n.ID, "", n.Offset
		}
	}
	return id, errReply
}
