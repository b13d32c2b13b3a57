package commit

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/level"
)

func TestNoEntryStatesAPastThatLacksAnEarlierMessageOfItsRequests(t *testing.T) {
	const plain, logged = cache.PubSub, cache.PubSub | cache.Write
	var p Pipeline
	p.Terms.Level = level.Newest
	p.AppendPast = func(b []byte, _ int) []byte { return append(b, "past"...) }
	pastOf := func(flags cache.Flags, requests ...*Request) string {
		var e proposal
		for _, r := range requests {
			r.last = &cache.Call{Cmd: &cache.Command{Flags: flags}, Verdict: cache.Accepted}
			r.Batch = &cache.Batch{First: r.last}
			e.parts.Push(r)
		}
		return string(p.pastOf(&e))
	}
	first, second := new(Request), &Request{Then: new(Request)}
	assert.Empty(t, pastOf(plain, first, second))
	for _, rest := range []*Request{first, second, second.Then} {
		assert.Empty(t, pastOf(logged, rest))
	}
	assert.Equal(t, "past", pastOf(logged, new(Request)))
}
