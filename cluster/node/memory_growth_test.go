package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/node/ledger"
	"duva/config"
)

func TestTheBoundOfAnEntryCountsTheKeysOfAllOwners(t *testing.T) {
	const room, others, outdated = 1 << 30, 500 << 20, 100 << 20
	n := &Node{memory: memory{owners: make([]usage, 2)}}
	n.memory.plan.Store(ledger.NewPlan(ledger.Machine{RAM: room}, new(config.Config)))
	n.memory.owners[0].bytes.Store(outdated)
	n.memory.owners[1].bytes.Store(others)
	own := cache.NewKeyspace(cache.Layout{Shards: 2, Owners: 2, Databases: 1}).Owned(0)
	a := executor{node: n, space: own, owners: []int{0}}
	bound, _ := a.Bound()
	want, _ := budgetAt(n, others+int64(own.Used()))
	assert.Equal(t, want, bound)
}
