package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/config"
)

func TestTheBoundLeavesMostOfTheMemoryToAScript(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	assert.Zero(t, boundOf(HeapRoom(0, 0), gib))
	for _, tt := range []struct{ memory, dataLimit, used, adds int64 }{
		{24 * gib, 1400 * mib, 0, 750 * mib},
		{0, 1400 * mib, 0, 750 * mib},
		{1400 * mib, 24 * gib, 0, 950 * mib},
		{256 * mib, 0, 0, 150 * mib},
		{64 * gib, 0, 60 * gib, 64 * mib},
		{gib, 0, 2 * gib, mib},
	} {
		assert.InEpsilon(t, tt.adds, boundOf(HeapRoom(tt.memory, tt.dataLimit), tt.used).Bytes(), 0.05, "%+v", tt)
	}
}

func TestScriptsThatUseUpTheirBoundsLeaveAReserve(t *testing.T) {
	for _, room := range []int64{500 << 20, 64 << 30} {
		used := int64(0)
		for range 10 {
			used += boundOf(room, used).Bytes() / 4 * 5
		}
		assert.Less(t, used, room-room/16)
	}
}

func TestTheBoundOfAnEntryCountsTheKeysOfAllOwners(t *testing.T) {
	const room, others, outdated = 1 << 30, 500 << 20, 100 << 20
	n := &Node{memory: memory{room: room, owners: make([]usage, 2)}}
	n.config.Store(new(config.Config))
	n.memory.owners[0].bytes.Store(outdated)
	n.memory.owners[1].bytes.Store(others)
	own := cache.NewKeyspace(cache.Layout{Shards: 2, Owners: 2, Databases: 1}).Owned(0)
	a := executor{node: n, space: own, owners: []int{0}}
	bound, _ := a.Bound()
	assert.Equal(t, boundOf(room, others+int64(own.Used())), bound)
}

func TestTheBoundIsExhaustedOnlyBeyondMaxmemory(t *testing.T) {
	const room, keys = 200 << 20, 195 << 20
	for maxMemory, want := range map[int64]cache.Mebibytes{0: exhausted, 100 << 20: exhausted, keys: leastBound} {
		n := &Node{memory: memory{room: room}}
		n.config.Store(&config.Config{MaxMemory: maxMemory})
		assert.Equal(t, want, boundAt(n, keys), "maxmemory %d", maxMemory)
		assert.Equal(t, leastBound, boundAt(n, 180<<20))
	}
}

func TestWorkingMemoryGetsHalfOfTheFreeMemoryOfAFullCache(t *testing.T) {
	const mib = 1 << 20
	for _, tt := range []struct{ memory, dataLimit, keys, want int64 }{
		{0, 1400, 950, 129}, {24 << 10, 700, 420, 44}, {1400, 0, 1228, 70}, {0, 0, 950, 0},
		{0, 512, 0, 196},   // the bound is more than half
		{1400, 0, 1390, 2}, // nothing is free
	} {
		memoryBytes, dataLimit, keys := tt.memory*mib, tt.dataLimit*mib, tt.keys*mib
		n := &Node{memory: memory{room: HeapRoom(memoryBytes, dataLimit), most: heapMost(memoryBytes, dataLimit)}}
		n.config.Store(&config.Config{MaxMemory: keys})
		assert.EqualValues(t, tt.want, boundAt(n, keys)+spareAt(n, keys), "%+v", tt)
	}
}

func TestAnEntryInAFullCacheMayStoreAQuarterOfTheMemoryBeyondMaxmemory(t *testing.T) {
	const mib, memoryBytes = 1 << 20, 1169 << 20 // the manual's size for a standalone server with 1,024 MiB
	for _, tt := range []struct{ maxMemory, keys, bound, spare int64 }{
		{1024, 1024, 28, 28},
		{1024, 1050, 21, 22},
		{1024, 500, 395, 0},
		{1024, 1070, 2, 31}, // maxmemory does not hold the keys
		{0, 1024, 3, 53},
		{2000, 1024, 3, 53}, // the machine is too small for it
	} {
		n := &Node{memory: memory{room: HeapRoom(memoryBytes, 0), most: heapMost(memoryBytes, 0)}}
		n.config.Store(&config.Config{MaxMemory: tt.maxMemory * mib})
		n.memory.owners = make([]usage, 2)
		own := cache.NewKeyspace(cache.Layout{Shards: 2, Owners: 2, Databases: 1}).Owned(0)
		n.memory.owners[1].bytes.Store(tt.keys*mib - int64(own.Used()))
		a := executor{node: n, space: own, owners: []int{0}}
		bound, spare := a.Bound()
		assert.Equal(t, []int64{tt.bound, tt.spare}, []int64{int64(bound), int64(spare)}, "%+v", tt)
	}
}
