package changes

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func always(uint64) bool { return true }

// commitOf returns a commit with n changes of a line, each with a value of some bytes.
func commitOf(id uint64, line, n, bytes int) Commit {
	c, values := Commit{ID: id, End: 10 * id, Version: id}, [][]byte{make([]byte, bytes)}
	for range n {
		c.Add(Change{Origin: line, Values: values})
	}
	return c
}

func TestNothingOvertakesAnInvisibleCommit(t *testing.T) {
	var q Queue
	for _, c := range []Commit{
		commitOf(1, 0, 1, 1), commitOf(2, 1, 1, 0), commitOf(3, 2, 0, 0), {Token: "t"}, {End: 99},
	} {
		require.NoError(t, q.Push(c))
	}
	first := q.Pop(func(id uint64) bool { return id != 2 })
	assert.Equal(t, Batch{Changes: []Change{{Values: [][]byte{{0}}, Stamp: 10}}, End: 10, Version: 1}, first)
	assert.True(t, q.Uncertain())
	second := Change{Origin: 1, Values: [][]byte{{}}, Stamp: 20}
	rest := Batch{Changes: []Change{second}, Tokens: []string{"t"}, End: 99, Version: 2}
	assert.Equal(t, rest, q.Pop(always))
	assert.False(t, q.Uncertain())
}

func TestTooManyChangesBecomeAllKeysOfTheirLine(t *testing.T) {
	for _, full := range []Commit{commitOf(1, 0, maxChanges, 1), commitOf(1, 0, 16, maxBytes/16)} {
		var q Queue
		for range 2 { // Pop frees the room
			require.NoError(t, q.Push(full))
			require.NoError(t, q.Push(commitOf(2, 63, 1, 1)))
			batch := q.Pop(always)
			assert.Equal(t, OriginSet(1<<63), batch.All)
			assert.Equal(t, len(full.Changes), len(batch.Changes))
		}
		other := Change{Origin: 1, Values: [][]byte{{'x'}}}
		full.Add(full.Changes[0])
		full.Add(other)
		assert.Equal(t, OriginSet(1), full.All)
		assert.Equal(t, []Change{other}, full.Changes)
	}
}

func TestAFullQueueAcceptsOnlyPositions(t *testing.T) {
	q := Queue{commits: make([]Commit, maxCommits)}
	assert.NoError(t, q.Push(Commit{End: 1}))
	assert.ErrorIs(t, q.Push(commitOf(1, 0, 1, 1)), ErrFull)
}

// results records how waiters end.
type results []string

func (r *results) waiter(line int, exact bool) Waiter {
	return Waiter{Origin: line, Exact: exact, Done: func(err error) { *r = append(*r, fmt.Sprint(line, err)) }}
}

func TestWaitersShareOnlyTheNextToken(t *testing.T) {
	var b Barriers
	var ended results
	b.Add(ended.waiter(0, true), ended.waiter(1, false))
	b.Sent("first", 0)
	b.Add(ended.waiter(2, true))
	b.Sent("second", 0)
	b.Add(ended.waiter(3, true))
	assert.Equal(t, OriginSet(1), b.Pass(Batch{Tokens: []string{"foreign", "first"}, End: 99}))
	b.Release(OriginSet(1))
	assert.Equal(t, results{"1 <nil>"}, ended, "line 0 still owes a report")
	b.Pass(Batch{})
	b.Release(0)
	assert.True(t, b.AwaitsToken())
	b.Fail(^OriginSet(0), io.EOF)
	assert.ElementsMatch(t, results{"1 <nil>", "0 <nil>", "2 EOF", "3 EOF"}, ended)
}

func TestAPositionThatNeverArrivesIsReplacedByAToken(t *testing.T) {
	var b Barriers
	var ended results
	for line, position := range []uint64{10, 11} {
		b.Add(ended.waiter(line, false))
		_, needsPosition := b.Needs()
		require.True(t, needsPosition)
		b.Sent("", position)
	}
	b.Pass(Batch{End: 10})
	b.Release(0)
	assert.Equal(t, results{"0 <nil>"}, ended)
	for _, want := range []bool{false, true} {
		b.Tick()
		needsToken, _ := b.Needs()
		assert.Equal(t, want, needsToken)
	}
}

func TestPaceDelaysADeletionAndNeverDropsIt(t *testing.T) {
	start, p := time.Unix(1, 0), Throttle{Wanted: true}
	assert.True(t, p.Take(start))
	p.Wanted = true
	assert.False(t, p.Take(start.Add(minInterval-1)))
	assert.True(t, p.Take(p.Next()))
	assert.False(t, p.Take(start.Add(time.Hour)))
}

func TestAFenceHoldsBackOnlyChangedKeys(t *testing.T) {
	var f Fence
	a, b := []byte("a"), []byte("b")
	f.Reset(5)
	f.Raise([][]byte{a}, 9)
	assert.Equal(t, []uint64{9, 5}, []uint64{f.Of(a), f.Of(b)})
	f.Reset(3)
	assert.Equal(t, []uint64{3, 3}, []uint64{f.Of(a), f.Of(b)})
}

func TestAChangeOfAllKeysLeavesOtherLinesAlone(t *testing.T) {
	var c Commit
	values := [][]byte{[]byte("7")}
	for line := range 3 {
		c.Add(Change{Origin: line, Values: values})
	}
	c.Add(Change{Origin: 1})
	assert.Equal(t, OriginSet(0b010), c.All)
	assert.Equal(t, []Change{{Origin: 0, Values: values}, {Origin: 2, Values: values}}, c.Changes)
}
