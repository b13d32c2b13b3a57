package findings

import "time"

var scanPartial = rule{id: "script-scan-partial", severity: Warning, rest: 10 * time.Minute,
	when:   "in the last 10 minutes, a script with keys has scanned only one of the shards that its node leads",
	advice: "Call the script without keys, give its pattern the hash tag of KEYS[1], or scan outside of scripts.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.PartialScan && f.Cluster.Leads > 1 {
			found("", "A script with keys has used a command such as SCAN, which has seen only the shard of its "+
				"first key. Keys that it meant to delete may stay.")
		}
	}}

var redissonChannels = rule{id: "redisson-shard-channels", severity: Warning,
	when:   "in the last day, Redisson has asked a sharded cluster whether it can use shard channels",
	advice: "Configure all instances of Redisson with setShardedSubscriptionMode(ShardedSubscriptionMode.OFF).",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.RedissonProbe {
			found("", "A client has chosen shard channels as Redisson does. Redisson 4.8 loses them when a node "+
				"restarts, and its locally cached maps then serve old values.")
		}
	}}
