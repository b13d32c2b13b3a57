package findings

import (
	"fmt"
	"time"
)

// CatchUp describes a node's replicas that are catching up with their leaders.
type CatchUp struct {
	Shards   int
	Entries  uint64        // entries that are committed but not yet applied here
	Received uint64        // bytes received of the snapshots in flight
	Bytes    uint64        // total size of those snapshots; 0 with --storage memory
	Stalled  time.Duration // time since any of the replicas last made progress

	Loaded, ToLoad int64 // bytes of snapshots loaded so far, and their total size
}

// longestStall is how long a catch-up may go without progress before it is reported.
const longestStall = 30 * time.Second

var catchUpStalled = rule{id: "catch-up-stalled", severity: Critical, rest: 2 * time.Second,
	when: "this node is behind its leaders and has made no progress for 30 s",
	advice: "Check this node's disk and its network connections to the leaders. Do not stop any other node until " +
		"this one is ready.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster == nil || f.Cluster.CatchUp.Stalled < longestStall {
			return
		}
		c := &f.Cluster.CatchUp
		found("", fmt.Sprintf("This node is %d entries behind and has made no progress for %s.",
			c.Entries, length(c.Stalled)))
	}}
