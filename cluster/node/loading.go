package node

import "duva/cluster/session"

// incomplete reports whether the node loads a dump or a replica, so that a new dump would lack keys.
func (n *Node) incomplete() bool {
	to := n.shared.Routes()
	return n.shared.Refuses(session.Loading) || to != nil && to.Loading
}
