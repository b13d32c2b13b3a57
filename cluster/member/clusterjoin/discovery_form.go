package clusterjoin

import (
	"bytes"
	"fmt"
	"strings"

	"duva/raft"
)

// form decides from one round of answers whether a node without a cluster waits, joins a cluster or creates one.
//
// A node creates a cluster only if every listed address has answered, in the same round, that it belongs to no cluster,
// and if one of those addresses is the node's own. A node whose disk was wiped therefore rejoins its old cluster. Among
// nodes that start at the same time, the one that has an RDB file creates the cluster. If none has one, the node with
// the lowest ID does, and if several have one, they all wait.
func form(self raft.NodeID, mayFound bool, all []Contact) Decision {
	var silent, entering, dumps []string
	lowest, present := self, false
	var keeper raft.NodeID
	for i := range all {
		switch c := &all[i]; {
		case c.Err != nil:
			silent = append(silent, fmt.Sprintf("%s (%v)", c.Target, c.Err))
		case c.inCluster():
			return Decision{Step: Join, Through: c}
		case c.Member: // it joined a cluster after the handshake, so we don't have the cluster's ID
			entering = append(entering, c.Target)
		case c.Claims && c.From.Node != self:
			entering = append(entering, c.Target)
		case c.Dump:
			dumps, keeper = append(dumps, c.Target), c.From.Node
			fallthrough
		default:
			present = present || c.From.Node == self
			if bytes.Compare(c.From.Node[:], lowest[:]) < 0 {
				lowest = c.From.Node
			}
		}
	}
	switch {
	case len(entering) > 0:
		return Decision{Why: strings.Join(entering, ", ") + " is entering a cluster"}
	case len(silent) > 0:
		return Decision{Why: "no answer from " + strings.Join(silent, ", ")}
	case !mayFound:
		return Decision{Why: "no server in join belongs to a cluster: start all of them with --replicated, " +
			"or one of them with --cluster to shard the keys"}
	case !present:
		return Decision{Why: "join does not name this server: add its own address to the list"}
	case len(dumps) > 1:
		return Decision{Why: "several servers have a dump: " + strings.Join(dumps, ", ") +
			"; the cluster takes over only one. Move the others out of their directories, and keep them: " +
			"if they have other keys, as with the masters of a Redis Cluster, send each to /api/restore afterwards"}
	case len(dumps) == 1:
		lowest = keeper
	}
	if lowest != self {
		return Decision{Why: "another node is creating the cluster"}
	}
	return Decision{Step: Found}
}
