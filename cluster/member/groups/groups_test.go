package groups

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestGroupNames(t *testing.T) {
	assert.Equal(t, "the meta group", Names([]raft.Group{Meta}, 12))
	list := []raft.Group{Of(7), Of(1), Meta, Of(0), Of(2)}
	assert.Equal(t, "the meta group, shards 0-2,7", Names(list, 12))
}
