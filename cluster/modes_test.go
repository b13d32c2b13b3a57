package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/peer"
)

func TestTheMinorityOfMixedModesEnds(t *testing.T) {
	const one = replicatedShards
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
		var all []contact
		for _, shards := range tt.shards {
			all = append(all, contact{target: "other:1", from: peer.Identity{Shards: shards}})
		}
		outvoted, err := mixedModes(tt.shards[0], all)
		assert.Equal(t, tt.outvoted, outvoted, tt.shards)
		if tt.fault == "" {
			assert.NoError(t, err, tt.shards)
		} else {
			assert.ErrorContains(t, err, tt.fault, tt.shards)
		}
	}
}
