package node

import (
	"duva/actor"
	"duva/cache"
	"duva/config"
)

// MeasureShards estimates, by shard, the bytes of this node's replicas that no eviction can free. Any goroutine may
// call it. done is called in a turn of an actor.
func (n *Node) MeasureShards(done func(bytes []int64)) {
	sizes, join := make([]cache.ShardSize, mostShards(n.layout)), new(actor.Join)
	join.Add(len(n.shards))
	for _, a := range n.shards {
		a.inTurn(func() {
			a.space.EstimateShards(sizes) // it writes only the elements of its own shards
			join.Done()
		})
	}
	join.OnZero(func() {
		sizes = sizes[:n.layout.Numbers()] // shards may have split meanwhile
		bytes := make([]int64, len(sizes))
		for shard, size := range sizes {
			bytes[shard] = size.Bytes
			if n.Config().MaxMemoryPolicy != config.NoEviction {
				bytes[shard] -= size.Evictable
			}
		}
		done(bytes)
	})
}
