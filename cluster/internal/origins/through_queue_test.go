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
		a.node, a.fetches = n, &fetches{actor: a}
		n.shards = append(n.shards, a)
	}
	own, other := unitKey{Key: &cache.Key{Shard: 0}}, unitKey{Key: &cache.Key{Shard: 1}}
	spans := func(keys ...unitKey) bool { return n.fetchesOf(own.Key).spans(&unit{keys: keys}) }
	assert.False(t, spans(own, own))
	assert.True(t, spans(other, own))
	assert.True(t, spans(own, other, own))
}
