package settings

import "duva/cluster/topology"

// Stored returns the values that a node last started with, and the values in effect on it. Both are empty if the
// cluster has stored nothing about the node.
func Stored(texts []topology.Text, self string) (start, inForce Values) {
	n := NewNode(nil)
	n.Learn(texts)
	n.start = Parse(n.stored[nodePrefix+self])
	return n.start, n.InForce(self)
}
