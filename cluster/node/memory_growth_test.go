package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/config"
)

func TestTheBoundLeavesMostOfTheMemoryToAScript(t *testing.T) {
	const mib = 1 << 20
	for _, tt := range []struct {
		memory, dataLimit, maxMemory, keys int64
		bound, spare                       cache.Mebibytes
	}{
		{keys: 950}, // the limits are not known
		{memory: 1400, bound: 993},
		{memory: 24 << 10, dataLimit: 1400, bound: 767},
		{dataLimit: 1400, keys: 950, bound: 64, spare: 65},
		{memory: 512, maxMemory: 440, keys: 440, bound: 18, spare: 2}, // the manual's size
		{memory: 64, keys: 41, bound: leastBound},                     // likewise
		{memory: 64 << 10, keys: 60 << 10, bound: 1512, spare: 520},
		{memory: 512, keys: 466, bound: exhausted, spare: 6},
		{memory: 512, keys: 472, bound: exhausted},
		{memory: 512, maxMemory: 100, keys: 466, bound: exhausted, spare: 6},
		{memory: 512, maxMemory: 466, keys: 466, bound: 3, spare: 4},
	} {
		n := new(Node)
		n.memory.heap.Store(new(heapOf(tt.memory*mib, tt.dataLimit*mib)))
		n.config.Store(&config.Config{MaxMemory: tt.maxMemory * mib})
		bound, spare := budgetAt(n, tt.keys*mib)
		assert.Equal(t, []cache.Mebibytes{tt.bound, tt.spare}, []cache.Mebibytes{bound, spare}, "%+v", tt)
	}
}

func TestScriptsThatUseUpTheirBoundsLeaveAReserve(t *testing.T) {
	for _, memory := range []int64{500 << 20, 64 << 30} {
		h, used := heapOf(memory, 0), int64(0)
		for bound, _ := h.budget(used, false); bound != exhausted; bound, _ = h.budget(used, false) {
			used += bound.Bytes() / 4 * 5
		}
		assert.Less(t, used, h.most-h.most/50)
	}
}

func TestTheBoundOfAnEntryCountsTheKeysOfAllOwners(t *testing.T) {
	const room, others, outdated = 1 << 30, 500 << 20, 100 << 20
	n := &Node{memory: memory{owners: make([]usage, 2)}}
	n.memory.heap.Store(new(heapOf(room, 0)))
	n.config.Store(new(config.Config))
	n.memory.owners[0].bytes.Store(outdated)
	n.memory.owners[1].bytes.Store(others)
	own := cache.NewKeyspace(cache.Layout{Shards: 2, Owners: 2, Databases: 1}).Owned(0)
	a := executor{node: n, space: own, owners: []int{0}}
	bound, _ := a.Bound()
	want, _ := budgetAt(n, others+int64(own.Used()))
	assert.Equal(t, want, bound)
}
