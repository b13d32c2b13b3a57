package settings

import (
	"strings"

	"duva/cluster/topology"
)

// Stored returns the values with which a node of a stopped cluster had started, and those that were in force there.
func Stored(texts []topology.Text, self string) (start, inForce Values) {
	n := NewNode(Values{})
	n.Learn(texts)
	for line := range strings.SplitSeq(n.stored[nodePrefix+self], "\n") {
		if name, value, ok := strings.Cut(line, "="); ok {
			n.start[name] = value
		}
	}
	return n.start, n.InForce(self)
}
