package importio

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

// threeShards is a node that leads shard 0, follows shard 1, and has no replica of shard 2.
type threeShards struct{ layout *cache.Layout }

func (n threeShards) RoutedLayout() *cache.Layout   { return n.layout }
func (threeShards) Leader(shard int) (string, bool) { return strconv.Itoa(shard), shard == 0 }
func (n threeShards) HoldsSlot(slot int) bool       { return n.layout.Shard(slot) < 2 }

func TestANodeNeedsRoomForTheShardsThatItFollows(t *testing.T) {
	layout := &cache.Layout{Shards: 3}
	keyIn := func(shard int) []byte { return []byte(layout.TagFor(layout.FirstSlot(shard))) }
	all := newDemands(threeShards{layout})
	for shard, bytes := range []int64{1, 10, 100} {
		for _, d := range all.of(keyIn(shard)) {
			d.bytes += bytes
		}
	}
	for shard, want := range []int64{11, 10, 100} {
		assert.Equal(t, want, all.written[shard].bytes)
		assert.Equal(t, keyIn(shard), all.written[shard].key)
		assert.Equal(t, shard < 2, all.written[0].has(keyIn(shard)))
	}
}
