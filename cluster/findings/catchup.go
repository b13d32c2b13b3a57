package findings

import (
	"fmt"
	"time"
)

// CatchUp describes the replicas of a node that catch up with their leaders.
type CatchUp struct {
	Shards   int
	Entries  uint64        // that are committed, and not applied here
	Received uint64        // bytes of the snapshots that are in flight
	Bytes    uint64        // the whole length of these snapshots; a cluster in memory does not know it
	Stalled  time.Duration // since the last progress of any of the replicas

	Loaded, ToLoad int64 // bytes of the snapshots that the replicas have loaded, and their whole length
}

// longestStall is the time without progress after which a catch-up is a finding.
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
