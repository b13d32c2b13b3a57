package findings

import (
	"fmt"
	"time"
)

// maxResident is the fraction of the machine's RAM that the process must use before machineTooSmall fires.
const maxResident = 0.9

var machineTooSmall = rule{id: "machine-too-small", severity: Warning, memory: true, rest: time.Minute,
	when: "maxmemory requires more RAM than the machine or container has, and the process uses more than 90% of " +
		"that RAM",
	advice: "Lower maxmemory, or give the server more memory.",
	find: func(f *Facts, found func(string, string)) {
		tooSmall := f.Machine > 0 && f.NeededRAM > f.Machine
		if tooSmall && f.value(Resident) > maxResident*float64(f.Machine) {
			found("", fmt.Sprintf("The server needs up to %d MB of RAM but has %d MB, so the operating system may "+
				"kill it.",
				f.NeededRAM>>20, f.Machine>>20))
		}
	}}

var copiesWait = rule{id: "no-room-for-copies", severity: Warning, after: 5 * time.Second, rest: 2 * time.Second,
	when:   "a shard needs a replica on another node, but does not fit in any node's maxmemory, even after eviction",
	advice: "Raise maxmemory, add a node, or delete keys. The replicas then move automatically.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Cramped != "" {
			found("", "No node has enough memory for another replica of "+f.Cluster.named(f.Cluster.Cramped)+".")
		}
	}}
