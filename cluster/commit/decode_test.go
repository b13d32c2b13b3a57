package commit

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

// batchSizes notes the number of calls in each batch that has run.
type batchSizes struct {
	noWaiters
	all []int
}

func (b *batchSizes) Ran(first, end *cache.Call) {
	n := 0
	for c := first; c != end; c = c.Next {
		n++
	}
	b.all = append(b.all, n)
}

func TestAFollowerRunsShortEntriesInOneBatchWithTheirOwnTimes(t *testing.T) {
	leader, follower, sizes := newReplica(1), newReplica(2), new(batchSizes)
	follower.Lead(false)
	follower.Waiters = sizes
	var span []Entry
	write := func(command string) {
		leader.now += 10
		leader.send(command)
		span = append(span, Entry{Index: leader.Index() + 1, Data: leader.proposals[0]})
		leader.commit()
	}
	write("set k a px 15")
	write("append k b")
	write("append k c") // the key has expired
	leader.SetPreamble([][]byte{[]byte("1")})
	write("append k d")
	leader.preamble = nil
	write("append k e")
	write("append k f")

	follower.Begin(span)
	assert.Equal(t, Done, follower.Apply())
	assert.Equal(t, []int{3, 1, 2}, sizes.all, "an entry with a preamble runs by itself")
	assert.Equal(t, leader.Index(), follower.Index())
	assert.Equal(t, "cdef", follower.get("k"))
	assert.Equal(t, leader.Ledger.Grown(), follower.Ledger.Grown())
}
