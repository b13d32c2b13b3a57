package view

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

// Clients verify the role of each replica that a Sentinel has named.
func TestSentinelListsOnlyNodesThatCallThemselvesReplicas(t *testing.T) {
	s := three()
	s.Replicated, s.MasterName, s.Topology.Shards, s.Shards = true, "m", s.Topology.Shards[:1], s.Shards[:1]
	sentinel := func(command string) string {
		var out resp.Reply
		SentinelReplies{View: New(s)}.Sentinel(bytes.Fields([]byte(command)), &out)
		return string(out.AppendTo(nil))
	}
	assertListed := func(n int) {
		t.Helper()
		assert.Regexp(t, fmt.Sprintf(`^\*%d\r\n`, n), sentinel("SENTINEL REPLICAS m"))
		assert.Contains(t, sentinel("SENTINEL MASTER m"), fmt.Sprintf("num-slaves\r\n$1\r\n%d", n))
		assert.Regexp(t, fmt.Sprintf("slaves=%d,sentinels=3", n), SentinelReplies{View: New(s)}.SentinelInfo())
	}
	assertListed(0)
	unlisted := New(s)

	s.FollowerIsReplica = true
	assertListed(2)
	assert.Len(t, ReplicaEvents(unlisted, New(s)), 2, "+slave")
	assert.Empty(t, ReplicaEvents(New(s), unlisted))

	shard := &s.Topology.Shards[0]
	shard.Want = shard.Want[:2] // the third node becomes a spare
	assertListed(1)
}
