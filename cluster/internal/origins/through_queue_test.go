package origins

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestAUnitSpansActorsIfAnyOfItsKeysHasAnotherOwner(t *testing.T) {
	n := &Engine{layout: &cache.Layout{Shards: 2, Owners: 2}}
	for range 2 {
		a := new(Shard)
		a.engine, a.loader = n, &loader{shard: a}
		n.shards = append(n.shards, a)
	}
	own, other := txnKey{Key: &cache.Key{Shard: 0}}, txnKey{Key: &cache.Key{Shard: 1}}
	spans := func(keys ...txnKey) bool { return n.loaderOf(own.Key).spans(&writeTxn{keys: keys}) }
	assert.False(t, spans(own, own))
	assert.True(t, spans(other, own))
	assert.True(t, spans(own, other, own))
}
