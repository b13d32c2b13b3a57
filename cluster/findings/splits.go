package findings

import "time"

var splitWaits = rule{id: "split-waits", severity: Warning, after: time.Minute, rest: 2 * time.Second,
	when: "a shard split has been waiting for a minute",
	advice: "Fix the cause, which CLUSTER MOVES shows for each shard. The shards keep serving requests, and split " +
		"once it is fixed.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.WaitingSplit != "" {
			found("", f.Cluster.WaitingSplit)
		}
	}}

var shardsPinned = rule{id: "shards-cannot-split", severity: Warning, after: 5 * time.Second, rest: 5 * time.Second,
	when: "shards need to split for new nodes, but a script or WATCH used several of their slots in the last day",
	advice: "Give keys that are used together the same hash tag. The shards then split a day later. To split one " +
		"now, run CLUSTER SPLIT shard FORCE, and repeat it if this finding then lists the new shards. To leave them " +
		"as they are, set auto-split no.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Pinned != "" {
			found("", "Data is spread unevenly across the nodes, because a split would break clients of "+
				f.Cluster.named(f.Cluster.Pinned)+".")
		}
	}}

var scanRefused = rule{id: "script-scan-refused", severity: Warning, rest: 10 * time.Minute,
	when:   "in the last 10 minutes, a sharded cluster rejected SCAN, KEYS or a similar command in a script",
	advice: "Scan outside of scripts, or use a script that declares no keys, scans to the end and only deletes.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.RefusedScan && f.Cluster.Shards > 1 {
			found("", "A script called a command that covers all keys, such as SCAN, and the command was rejected. "+
				"If the application hides the error, keys that it meant to delete still exist.")
		}
	}}

var policySkipped = rule{id: "compaction-policy-skipped", severity: Warning, rest: 10 * time.Minute,
	when: "in the last 10 minutes, a sharded cluster created a time series without the rules of ts-compaction-policy",
	advice: "Put a hash tag in the name of each new series, as in {temp}, so that its destinations share its slot. " +
		"Add rules to existing series with TS.CREATERULE.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.SkippedRule {
			found("", "A new time series got no rules from ts-compaction-policy, because its name has no hash tag. "+
				"Its samples are not aggregated, and are lost when its retention drops them.")
		}
	}}
