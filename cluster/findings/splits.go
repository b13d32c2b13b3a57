package findings

import "time"

var splitWaits = rule{id: "split-waits", severity: Warning, after: time.Minute, rest: 2 * time.Second,
	when:   "shards have waited for their splits for a minute",
	advice: "Remove the cause, which CLUSTER MOVES shows for each shard. They serve meanwhile, and then split.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.WaitingSplit != "" {
			found("", f.Cluster.WaitingSplit)
		}
	}}

var shardsPinned = rule{id: "shards-cannot-split", severity: Warning, after: 5 * time.Second, rest: 5 * time.Second,
	when: "shards should split for new nodes, but a script or WATCH has used several of their slots within a day",
	advice: "Give keys that are used together one hash tag. The shards split a day later, " +
		"or with CLUSTER SPLIT shard FORCE; repeat that if this finding then names their halves. " +
		"To keep them, set auto-split no.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Pinned != "" {
			found("", "The nodes have unequal shares, because a split would break clients of "+
				f.Cluster.named(f.Cluster.Pinned)+".")
		}
	}}

var scanRefused = rule{id: "script-scan-refused", severity: Warning, rest: 10 * time.Minute,
	when:   "in the last 10 minutes, a sharded cluster has refused SCAN, KEYS or the like in a script",
	advice: "Scan outside of scripts, or use a script without keys that scans to the end and only deletes.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.RefusedScan && f.Cluster.Shards > 1 {
			found("", "A script was refused a command on all keys, such as SCAN. If the application hides the error, "+
				"keys that it meant to delete stay.")
		}
	}}
