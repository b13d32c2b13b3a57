package findings

import (
	"cmp"
	"fmt"
	"time"
)

var homeTooLarge = rule{id: "home-too-large", severity: Warning, after: 5 * time.Second, rest: 10 * time.Second,
	when: "in a sharded cluster, keys that do not match spread-keys use more than half of a node's memory",
	advice: "Adding nodes will not help. To see these keys, run MEMORY SURVEY HOME on the leader of slot 0. Delete " +
		"some of them, give the nodes more memory, or restore a backup into a new cluster with a longer spread-keys " +
		"list.",
	find: func(f *Facts, found func(string, string)) {
		limit := cmp.Or(f.MaxMemory, f.Machine)
		if f.Cluster != nil && limit > 0 && 2*f.Cluster.HomeBytes > limit {
			found("", fmt.Sprintf("Keys that do not match spread-keys use %d%% of this node's memory, and cannot be "+
				"spread over more nodes.", 100*f.Cluster.HomeBytes/limit))
		}
	}}
