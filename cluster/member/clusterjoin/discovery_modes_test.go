package clusterjoin

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheMinorityOfMixedModesEnds(t *testing.T) {
	const one = ReplicatedShards
	for _, tt := range []struct {
		shards   []int // of this server, and of the others
		outvoted bool
		fault    string
	}{
		{[]int{one, one, one}, false, ""},
		{[]int{12, 12, 4}, false, ""},
		{[]int{one, one, 12}, false, "this server was started with --replicated, and other:1 without it"},
		{[]int{12, one, one}, true, "other:1 was started with --replicated, and this server without it"},
		{[]int{one, 12}, true, "this server was started with --replicated"},
	} {
		var all []Contact
		for _, shards := range tt.shards {
			all = append(all, Contact{Target: "other:1", From: Process{Shards: shards}})
		}
		outvoted, why := mixedModes(tt.shards[0], all)
		assert.Equal(t, tt.outvoted, outvoted, tt.shards)
		if tt.fault == "" {
			assert.Empty(t, why, tt.shards)
		} else {
			assert.Contains(t, why, tt.fault, tt.shards)
		}
	}
}

func TestServersWithDifferentStoragesFormNoCluster(t *testing.T) {
	all := []Contact{
		{Target: "a:1", From: Process{Shards: 12 | MemoryMark}},
		{Target: "b:1", From: Process{Shards: 12}},
		{Err: errors.New("timeout")},
	}
	_, why := mixedModes(12, all)
	assert.Contains(t, why, "a:1 was started with --storage memory, and this server without it")
	_, why = mixedModes(12|MemoryMark, all)
	assert.Contains(t, why, "this server was started with --storage memory, and b:1 without it")
	assert.Contains(t, otherLayout("a:1", 12|MemoryMark, 6|MemoryMark), "start it again with --shards 12")
}
