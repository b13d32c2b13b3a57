package findings

import (
	"cmp"
	"fmt"
	"time"
)

var homeTooLarge = rule{id: "home-too-large", severity: Warning, after: 5 * time.Second, rest: 10 * time.Second,
	when: "the keys that spread-keys does not name take more than half of the memory of a node in a sharded cluster",
	advice: "Further nodes do not help. Send MEMORY SURVEY HOME to the leader of slot 0 to see these keys. " +
		"Delete some, give the nodes more memory, or restore a backup into a new cluster with a longer list.",
	find: func(f *Facts, found func(string, string)) {
		limit := cmp.Or(f.MaxMemory, f.Machine)
		if f.Cluster != nil && limit > 0 && 2*f.Cluster.HomeBytes > limit {
			found("", fmt.Sprintf("The keys that spread-keys does not name take %d %% of this node's memory, "+
				"and cannot be spread over more nodes.", 100*f.Cluster.HomeBytes/limit))
		}
	}}
