package origincache

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestAUnitSpansActorsIfAnyOfItsKeysHasAnotherOwner(t *testing.T) {
	e := &Engine{layout: &cache.Layout{Shards: 2, Owners: 2}}
	for range 2 {
		s := new(Shard)
		s.engine, s.loader = e, &loader{engine: e, shard: s}
		e.shards = append(e.shards, s)
	}
	own, other := txnKey{Key: &cache.Key{Shard: 0}}, txnKey{Key: &cache.Key{Shard: 1}}
	spans := func(keys ...txnKey) bool { return e.loaderOf(own.Key).spans(&writeTxn{keys: keys}) }
	assert.False(t, spans(own, own))
	assert.True(t, spans(other, own))
	assert.True(t, spans(own, other, own))
}
