package cluster

import (
	"bytes"
	"fmt"
	"strings"

	"duva/cluster/peer"
	"duva/raft"
)

// contact is the answer of one address in the setting join, or the reason why there is none.
type contact struct {
	target string
	err    error
	node   raft.NodeID
	member bool // it belongs to a cluster
	dump   bool // it has a dump, which the cluster should take over
	claims bool // it is about to create a cluster

	locked, encrypted bool // see peer.Door
	led, removed      bool // see answer

	from    peer.Identity
	members []peer.Address
}

// step is a new node's next step.
type step uint8

const (
	stepWait  step = iota // ask all again later
	stepFound             // create the cluster
	stepJoin              // join the cluster of the returned contact
)

// form decides the next step of a node without a cluster from one round of answers. If found is false, the node may only
// join a cluster that exists. why explains a wait to the operator.
//
// A node creates a cluster only if every address in the list has answered in the same round that it belongs to none, and
// if one of them is the node's own. So a node whose disk was emptied joins its old cluster. Of nodes that start at the same
// time, the one with the lowest id creates the cluster, or the only one that has a dump.
func form(self raft.NodeID, found bool, all []contact) (s step, to *contact, why string) {
	var silent, entering, dumps []string
	lowest, present := self, false
	var keeper raft.NodeID
	for i := range all {
		switch c := &all[i]; {
		case c.err != nil:
			silent = append(silent, fmt.Sprintf("%s (%v)", c.target, c.err))
		case c.member && c.from.Repl == [20]byte{}: // it has joined its cluster since the handshake, which therefore lacks the cluster's id
			entering = append(entering, c.target)
		case c.member:
			return stepJoin, c, ""
		case c.claims && c.node != self:
			entering = append(entering, c.target)
		case c.dump:
			dumps, keeper = append(dumps, c.target), c.node
			fallthrough
		default:
			present = present || c.node == self
			if bytes.Compare(c.node[:], lowest[:]) < 0 {
				lowest = c.node
			}
		}
	}
	switch {
	case len(entering) > 0:
		return stepWait, nil, strings.Join(entering, ", ") + " is entering a cluster"
	case len(silent) > 0:
		return stepWait, nil, "no answer from " + strings.Join(silent, ", ")
	case !found:
		return stepWait, nil, "no server in join belongs to a cluster: start one of them with --cluster"
	case !present:
		return stepWait, nil, "join does not name this server: add its own address to the list"
	case len(dumps) > 1:
		return stepWait, nil, "several servers have a dump: " + strings.Join(dumps, ", ") + "; the cluster takes over only one. Move the others out of their directories, and keep them: " +
			"if they have other keys, as with the masters of a Redis Cluster, send each to /api/restore afterwards"
	case len(dumps) == 1:
		lowest = keeper
	}
	if lowest != self {
		return stepWait, nil, "another server creates the cluster"
	}
	return stepFound, nil, ""
}
