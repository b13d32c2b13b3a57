package cluster

import (
	"fmt"

	"duva/cluster/internal/level"
	"duva/cluster/topology"
)

// announcedLevel returns the highest level that a node announces to its cluster, given the highest one that it knows.
//
// A topology accepts only members that are at most one level ahead of it, and released nodes apply that rule. So a node
// that has skipped a release announces one level at a time.
func (a *memberActor) announcedLevel(known int) int {
	present := max(a.topo.Level, a.join.level)
	if present < level.Oldest {
		return known
	}
	return min(known, present+1)
}

// founder returns this node as the first member of a topology, which begins at the level that this member announces.
// All nodes that form the cluster must know that level. The node announces its own one afterwards: see register.
func (a *memberActor) founder() topology.Member {
	me := a.member()
	if a.join.commonLevel >= level.Oldest {
		me.Highest = min(me.Highest, a.join.commonLevel)
	}
	return me
}

// learnLevel takes the level of the cluster from the refusal of an older release, which reveals it in no other way.
func (j *joining) learnLevel(refusal string) {
	var node string
	var present int
	_, err := fmt.Sscanf(refusal, "node %s does not know level %d of the cluster", &node, &present)
	if err == nil {
		j.level = present
	}
}
