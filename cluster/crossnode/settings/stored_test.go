package settings

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAStoppedClusterTellsItsFirstAndLastValues(t *testing.T) {
	g := metaGroup{}
	g.store(NewNode(Values{"policy": "start"}), "a", Values{"policy": "lru"})
	start, inForce := Stored(slices.Collect(maps.Values(g)), "a")
	assert.Equal(t, Values{"policy": "start"}, start)
	assert.Equal(t, Values{"policy": "lru"}, inForce)
}
