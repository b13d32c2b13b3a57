package driver

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

// echo is a Source whose lookups return each row a number of times.
type echo struct {
	Source
	times int
	calls []int // their numbers of rows
}

func (e *echo) Lookup(_ *Origin, _ *config.Dependency, rows [][][]byte) ([][][]byte, bool, error) {
	e.calls = append(e.calls, len(rows))
	return slices.Repeat(rows, e.times), false, nil
}

func TestLookupsAreDistinctAndBounded(t *testing.T) {
	a, b, long := []byte("a"), []byte("b"), bytes.Repeat([]byte("c"), maxLookupBytes+1)
	source := &echo{times: 2}
	r := &reporter{origin: new(Origin), source: source}
	stars, all, err := r.lookUp(nil, [][][]byte{{b}, {long}, {a}, {{}}, {nil}, {b}})
	require.NoError(t, err)
	assert.False(t, all)
	assert.Equal(t, [][][]byte{{nil}, {{}}, {a}, {b}, {long}}, stars)
	assert.Equal(t, []int{1, 2, 1, 1}, source.calls)

	source.times = MaxResults
	_, all, _ = r.lookUp(nil, [][][]byte{{a}})
	assert.False(t, all)
	_, all, _ = r.lookUp(nil, [][][]byte{{a}, {b}})
	assert.True(t, all)
}

func TestSyncCoversTheCommitsThatALookupHasSeen(t *testing.T) {
	for lookups, want := range []int{1, 2, 3, 3} {
		l := &Origin{feed: &Feed{relaying: true}}
		l.Settings = config.Origin{URL: "postgres://", Depends: make([]config.Dependency, 2)}
		l.SetViews("")
		r := &reporter{origin: l, source: new(echo)}
		synced, barriers := false, 0
		l.Sync(func(err error) { synced = err == nil })
		for ; !synced; barriers++ {
			waiters := l.feed.takeWaiters(true)
			require.Len(t, waiters, 1)
			if barriers < lookups {
				_, _, _ = r.lookUp(nil, [][][]byte{{nil}})
			}
			waiters[0].Done(nil)
		}
		assert.Equal(t, want, barriers, "%d lookups", lookups)
	}
}
