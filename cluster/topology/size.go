package topology

import (
	"fmt"

	"duva/cluster/level"
	"duva/raft"
)

// checkSize returns the reason why the cluster cannot accept another member, or "" if it can.
func (t *Topology) checkSize() string {
	n := len(t.Members)
	full := fmt.Sprintf("the cluster has %d members, which is the limit", n)
	switch {
	case n < level.FewMembers:
	case n >= raft.MaxMembers:
		return full + ": remove one with CLUSTER FORGET first"
	case len(t.Shards) == 1:
		return fmt.Sprintf("%s while it is replicated or has one shard: at most %d of them hold keys, "+
			"so use a sharded cluster for more", full, MaxFactor)
	case t.Level < level.ManyMembers:
		return fmt.Sprintf("%s below level %d: upgrade all nodes, and send CLUSTER LEVEL %[2]d",
			full, level.ManyMembers)
	}
	return ""
}
