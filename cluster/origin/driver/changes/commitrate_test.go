package changes

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestARushLastsWhileManyCommitsConcernTheCache(t *testing.T) {
	var rate CommitRate
	now := time.Unix(1, 0)
	afterASecond := func(c Commit, perMilli int) (busy bool) {
		for range 1000 {
			now = now.Add(time.Millisecond)
			busy = rate.Add(slices.Repeat([]Commit{c}, perMilli), now)
		}
		return busy
	}
	assert.False(t, afterASecond(Commit{End: 1}, 9))
	assert.True(t, afterASecond(Commit{All: 1}, 3))
	assert.False(t, afterASecond(Commit{All: 1}, 1))
}
