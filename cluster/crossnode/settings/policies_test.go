package settings

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
	"duva/config"
)

func withRecords(texts ...topology.Text) *Node {
	n := NewNode(nil)
	n.Learn(texts)
	return n
}

func TestTheStrictestPolicyComesFromTheBestKnowledge(t *testing.T) {
	self := Peer{ID: "a", Policy: config.AllKeysLRU, Current: true}
	recorded := topology.Text{Name: "policy b", Body: "noeviction"}
	for name, c := range map[string]struct {
		node  *Node
		other Peer
		want  config.Policy
	}{
		"a current report": {withRecords(recorded),
			Peer{ID: "b", Policy: config.VolatileTTL, Current: true}, config.VolatileTTL},
		"a record before an old report": {withRecords(recorded),
			Peer{ID: "b", Policy: config.AllKeysLRU}, config.NoEviction},
		"an old report": {withRecords(),
			Peer{ID: "b", Policy: config.NoEviction}, config.NoEviction},
		"the record of a member not listed": {withRecords(recorded), Peer{ID: "c"}, config.NoEviction},
		"a startup value": {withRecords(topology.Text{Name: "node n", Body: "maxmemory-policy=volatile-lru\n"}),
			Peer{ID: "b", Name: "n"}, config.VolatileLRU},
		"a shared value": {withRecords(recorded, topology.Text{Name: Policy, Body: "1 volatile-lfu"}),
			Peer{ID: "b"}, config.VolatileLFU},
	} {
		policy, _ := c.node.Strictest([]Peer{self, c.other})
		assert.Equal(t, c.want, policy, name)
	}
}

func TestPolicyRecordsFollowOnlyCurrentReports(t *testing.T) {
	n := withRecords(topology.Text{Name: "policy a", Body: "noeviction"},
		topology.Text{Name: "policy b", Body: "noeviction"}, topology.Text{Name: "policy gone", Body: "noeviction"})
	assert.Equal(t, []topology.TextChange{
		{Name: "policy a", Body: "allkeys-lru"},
		{Name: "policy gone", Delete: true},
	}, n.PolicyChanges([]Peer{
		{ID: "a", Policy: config.AllKeysLRU, Current: true}, {ID: "b", Policy: config.AllKeysLRU},
	}))
}

// Applying the shared settings again would undo a CONFIG SET that a sharded cluster keeps on one node.
func TestPolicyRecordsAreNoSharedSettings(t *testing.T) {
	n := NewNode(Values{events: ""})
	assert.False(t, n.Learn([]topology.Text{{Name: "policy a", Body: "noeviction"}}))
	assert.True(t, n.Unused())
}
