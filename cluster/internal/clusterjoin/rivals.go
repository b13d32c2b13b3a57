package clusterjoin

import (
	"bytes"
	"slices"
)

// Rivalry is the relation of a member to the node at an address in its setting join. Such a node belongs to another
// cluster if one of the two was first started without join, or if its address has been reused.
type Rivalry uint8

// The relations.
const (
	NoRival  Rivalry = iota // it is in the same cluster, serves no keys, or does not answer
	Stranger                // it has inherited the address, and the cluster of this node does not need it
	Separate                // the two should be in one cluster
	Superior                // likewise, and clients should use the other node until then
)

// Rivalry judges the answer of an address in join. Of several nodes that are each alone, exactly one finds no Superior,
// so a load balancer keeps one of them: one with keys if there is any, and among equals that with the lowest id. That
// holds if the join of each names all. A node cannot yield to one that its join lacks.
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
	case !related: // the other node does not look for this one, so it stays ready
		yields = f.Alone()
	case len(c.Members) > 1:
		yields = true
	case c.Free != f.Alone():
		yields = f.Alone()
	case c.Deployment != nil && slices.Equal(c.Deployment.Join, []string{c.From.Peer}): // it looks for no other node
		yields = true
	default:
		yields = bytes.Compare(c.From.Node[:], f.Self.Node[:]) < 0
	}
	if yields {
		return Superior
	}
	return Separate
}
