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
