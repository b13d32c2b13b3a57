package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestShardsOfOneOwnerHaveSizesOfTheirOwn(t *testing.T) {
	p := newPair(t, Layout{Shards: 3, Owners: 1, Databases: 1})
	for i := range 2000 {
		p.set("{bar}"+strconv.Itoa(i), strings.Repeat("v", 1000)) // in shard 0
		p.set("{foo}"+strconv.Itoa(i), strings.Repeat("v", 200))  // in shard 2
	}
	sizes := make([]ShardSize, 3)
	p.space.EstimateShards(sizes)
	assert.InEpsilon(t, 2000*1050, sizes[0].Bytes, 0.1)
	assert.Zero(t, sizes[1])
	assert.InEpsilon(t, 2000*250, sizes[2].Bytes, 0.1)
}

func TestAClearedShardGivesItsMemoryBack(t *testing.T) {
	p := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 1})
	for i := range 4000 {
		p.set(strconv.Itoa(i), strings.Repeat(strconv.Itoa(i%10), 2000))
	}
	before := p.space.Used()
	p.space.ClearShard(0)
	for p.space.Free() {
	}
	assert.InDelta(t, 0.5, float64(p.space.Used())/float64(before), 0.06)
	for i := range 4000 {
		k := p.space.layout.Key([]byte(strconv.Itoa(i)))
		if k.Shard == 1 {
			it := p.space.locate(0, &k)
			assert.Equal(t, strings.Repeat(strconv.Itoa(i%10), 2000), string(it.d.st.value(it.s)))
		}
	}
}

func TestAShardWithAnOwnerToItselfCountsTheWholeTables(t *testing.T) {
	s := NewKeyspace(Layout{Shards: 2, Owners: 2, Databases: 1}).All()
	args := [][]byte{[]byte("set"), []byte("k"), []byte("v")}
	key := s.Layout().Key(args[1])
	s.Do(&Call{Cmd: NewTable(Commands).Find(args), Args: args, Keys: []Key{key}, Reply: new(resp.Reply)})
	sizes := make([]ShardSize, 2)
	s.EstimateShards(sizes)
	assert.InEpsilon(t, s.Live(), sizes[key.Shard].Bytes, 0.05)
}
