package commit

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/commit/entry"
)

// pipeline sends batches of one client. Commas separate their commands, and brackets mark a transaction.
func (r *replica) pipeline(batches ...string) (all []*client) {
	for i, text := range batches {
		c := r.request(strings.Split(strings.Trim(text, "[]"), ",")...)
		c.Batch.Whole = text[0] == '['
		if i > 0 {
			all[i-1].Then = &c.Request
		}
		all = append(all, c)
	}
	r.add(all[0])
	return all
}

// firstWords returns the first word of each reply to some batches.
func firstWords(all []*client) (words []string) {
	for _, c := range all {
		for _, reply := range c.replies() {
			word, _, _ := strings.Cut(reply, " ")
			words = append(words, word)
		}
	}
	return words
}

func TestAConvoySharesAnEntryAndIsFinishedOnce(t *testing.T) {
	leader, follower := newReplica(1), newReplica(2)
	all := leader.pipeline("[incr k,incr k]", "get k", "[get k]", "incr k", "[incr k]")
	leader.commit(follower)
	assert.Equal(t, []string{"1", "2", "2", "2", "3", "4"}, firstWords(all))
	assert.Equal(t, "4", follower.get("k"))
	assert.Equal(t, 1, leader.executor.Finished.Len())
}

func TestNoRiderOvertakesTheRestOfABatch(t *testing.T) {
	for most := 20; most < 200; most += 10 {
		r := newReplica(1)
		r.most = most
		all := r.pipeline("incr k,incr k", "[incr k,incr k]", "incr k,incr k,incr k", "get k", "[incr k]")
		for _, c := range all {
			if c.Batch.First != nil && len(r.proposals) == 0 {
				r.add(c)
			}
			for len(r.proposals) > 0 {
				require.Len(t, r.proposals, 1, "a client has commands in one entry at a time")
				r.commit()
			}
			if len(r.confirms) > 0 {
				r.confirm(0, Fresh)
			}
		}
		require.Equal(t, strings.Fields("1 2 3 4 5 6 7 7 8"), firstWords(all), "entries of %d bytes", most)
	}
}

func TestRidersEndWithTheirEntry(t *testing.T) {
	for end, want := range map[End][]string{
		Busy: {"1", "2", "2"}, Elsewhere: nil, Unclear: {"UNKNOWN", "UNKNOWN", "CLUSTERDOWN"},
	} {
		r := newReplica(1)
		all := r.pipeline("incr k", "[incr k]", "[get k]")
		r.Ended(entry.ID(r.proposals[0]), end)
		require.LessOrEqual(t, r.Writes(), 1, "only the head waits")
		r.proposals = nil
		r.Retry()
		for r.Advance(); len(r.proposals) > 0; {
			r.commit()
		}
		assert.Equal(t, want, firstWords(all), end)
		assert.Equal(t, 1, r.executor.Finished.Len(), end)
	}
}

func TestARefusedRiderStaysBehindWithoutAVerdict(t *testing.T) {
	r := newReplica(1)
	r.executor.space.SetRefusing(true)
	all := r.pipeline("del k", "[incr k]", "del k")
	r.commit()
	assert.Equal(t, []string{"0"}, firstWords(all))
	assert.Equal(t, cache.Unjudged, all[1].calls[0].Verdict)
}

func TestOnlyTheReadsOfAConvoyShareAConfirmation(t *testing.T) {
	r := newReplica(1)
	all := r.pipeline("strlen k", "[strlen k]", "[incr k]", "strlen k")
	r.confirm(0, Fresh)
	assert.Equal(t, []string{"0", "0"}, firstWords(all))
	assert.Equal(t, 1, r.executor.Finished.Len())

	r.executor.space.SetRefusing(true)
	assert.Equal(t, []string{"OOM"}, firstWords(r.pipeline("[incr k]", "strlen k")), "a refusal is no confirmation")
}

func TestALongBatchIsAppliedInSlicesButNoTransaction(t *testing.T) {
	for whole, want := range map[bool][]string{false: {"512", "1024"}, true: nil} {
		r := newReplica(1)
		c := r.request(slices.Repeat([]string{"incr k"}, 1200)...)
		c.Batch.Whole = whole
		r.add(c)
		var seen []string
		for r.Begin([]Entry{{Index: 1, Data: r.proposals[0]}}); r.Apply() != Done; {
			seen = append(seen, r.get("k"))
		}
		assert.Equal(t, want, seen)
		assert.Equal(t, entry.ID(r.proposals[0])+1199, c.calls[1199].Seed, "other replicas use this seed")
	}
}

func TestALongBatchIsReadInSlicesUntilTheKeysAreReplaced(t *testing.T) {
	r := newReplica(1)
	c := r.send(slices.Repeat([]string{"get k"}, 1200)...)
	r.confirm(0, Fresh)
	assert.Len(t, c.replies(), 512)
	r.pass(0)
	assert.Zero(t, r.executor.Finished.Len())
	r.Reset()
	r.pass(0)
	assert.Len(t, c.replies(), 1024)
	assert.Equal(t, 1, r.executor.Finished.Len())
}

func TestALongConvoyIsReadInSlices(t *testing.T) {
	r := newReplica(1)
	all := r.pipeline(slices.Repeat([]string{"[get k,get k]"}, 100)...)
	r.confirm(0, Fresh)
	assert.Len(t, firstWords(all), 128)
	r.pass(0)
	assert.Len(t, firstWords(all), 200)
}
