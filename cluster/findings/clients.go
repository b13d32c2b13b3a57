package findings

import "time"

var scanPartial = rule{id: "script-scan-partial", severity: Warning, rest: 10 * time.Minute,
	when:   "in the last 10 minutes, a script that declares keys scanned only one of the shards that its node leads",
	advice: "Call the script without keys, give its pattern the hash tag of KEYS[1], or scan outside of scripts.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.PartialScan && f.Cluster.Leads > 1 {
			found("", "A script that declares keys called a command such as SCAN, which saw only the shard of the "+
				"script's first key. Keys that it meant to delete may still exist.")
		}
	}}

var redissonChannels = rule{id: "redisson-shard-channels", severity: Warning,
	when:   "in the last day, Redisson checked whether a sharded cluster supports sharded pub/sub",
	advice: "Configure every Redisson instance with setShardedSubscriptionMode(ShardedSubscriptionMode.OFF).",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.RedissonProbe {
			found("", "A client that behaves like Redisson has chosen sharded pub/sub. Redisson 4.8 loses those "+
				"subscriptions when a node restarts, and its locally cached maps then serve stale values.")
		}
	}}
