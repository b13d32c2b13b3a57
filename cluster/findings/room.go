package findings

import "time"

var copiesWait = rule{id: "no-room-for-copies", severity: Warning, after: 5 * time.Second, rest: 2 * time.Second,
	when:   "a shard should get a replica on another node, but it fits into the maxmemory of none, even after evictions",
	advice: "Raise maxmemory, add a node or delete keys. The replicas then move by themselves.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Cramped != "" {
			found("", "No node has enough memory for another copy of "+f.Cluster.named(f.Cluster.Cramped)+".")
		}
	}}
