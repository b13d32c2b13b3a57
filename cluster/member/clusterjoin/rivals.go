package clusterjoin

import (
	"bytes"
	"slices"
)

// Rivalry is a member's relationship to the node at an address in its join setting. That node can belong to another
// cluster if one of the two was first started without join, or if the address has been reused.
type Rivalry uint8

// The possible relationships.
const (
	NoRival  Rivalry = iota // it is in the same cluster, has no leader, serves no keys, or does not answer
	Stranger                // it has inherited the address, and this node's cluster doesn't need it
	Separate                // the two nodes should be in the same cluster
	Superior                // like Separate, and clients should use the other node in the meantime
)

// Rivalry classifies the answer from an address in join. Among several single-node clusters, exactly one finds no
// Superior, so a load balancer keeps just that one. Nodes with keys win, and ties go to the lowest ID. This requires
// each node's join setting to list all of them, because a node cannot yield to one that it doesn't list.
func (f Facts) Rivalry(join []string, c *Contact) Rivalry {
	if !c.inCluster() || c.From.Repl == f.Self.Repl || !c.Led || c.Removed || c.Vacated || len(c.Members) == 0 {
		return NoRival
	}
	related, yields := sameDeployment(f.Self, join, c), false
	withoutJoin := len(c.Members) == 1 && c.Deployment != nil && len(c.Deployment.Join) == 0
	switch {
	case f.Members > 1 && !related && !withoutJoin:
		return Stranger
	case f.Members > 1:
	case !related: // the other node isn't looking for this one, so it will never yield
		yields = f.Alone()
	case len(c.Members) > 1:
		yields = true
	case c.Free != f.Alone():
		yields = f.Alone()
	// The other node's join setting lists only itself, so it will never yield either.
	case c.Deployment != nil && slices.Equal(c.Deployment.Join, []string{c.From.Peer}):
		yields = true
	default:
		yields = bytes.Compare(c.From.Node[:], f.Self.Node[:]) < 0
	}
	if yields {
		return Superior
	}
	return Separate
}
