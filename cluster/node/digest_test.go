package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor"
)

func TestOnlyTheLatestDigestOfAShardHasAResult(t *testing.T) {
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	results := map[uint64]bool{}
	done := func(sum uint64, ok bool) { results[sum] = ok }
	earlier, later := &digest{sum: 1, done: done}, &digest{sum: 2, done: done}
	q := digests{latest: map[int]*digest{0: later}, waiting: []*digest{earlier, later}}
	q.resume(&Node{sys: sys})
	assert.Equal(t, map[uint64]bool{0: false, 2: true}, results)
}
