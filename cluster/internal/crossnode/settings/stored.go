package settings

import (
	"strings"

	"duva/cluster/topology"
)

// Stored returns the values with which one node of a stopped cluster had started, and those that were in force there.
func Stored(texts []topology.Text) (start, inForce Values) {
	n, self := NewNode(Values{}), ""
	n.Learn(texts)
	for _, t := range texts {
		if name, isNode := strings.CutPrefix(t.Name, nodePrefix); isNode {
			self = name
		}
	}
	for line := range strings.SplitSeq(n.stored[nodePrefix+self], "\n") {
		if name, value, ok := strings.Cut(line, "="); ok {
			n.start[name] = value
		}
	}
	return n.start, n.InForce(self)
}
