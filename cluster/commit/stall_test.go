package commit

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const readsWithLoop = "eval_ro repeat(redis.call)('GET',KEYS[1])until(true) 1 k"

// newTrusting returns a replica that expects readsWithLoop to be quick, and so lets it share an entry.
func newTrusting(t *testing.T) scripted {
	r := newScripted(1)
	r.send(t, readsWithLoop)
	r.confirm(0, Fresh)
	return r
}

func TestOnlyLongEntriesAndUnboundedScriptsMayStall(t *testing.T) {
	for _, tt := range []struct {
		name            string
		commands        []string
		proposer, other bool
	}{
		{"a write", []string{"set k v"}, false, false},
		{"a large value", []string{"set k " + strings.Repeat("v", 100_000)}, false, false},
		{"a huge value", []string{"set k " + strings.Repeat("v", searchedBytes)}, true, true},
		{"many writes", slices.Repeat([]string{"set k v"}, 1000), true, true},
		{"a bounded script", []string{storeTime, readTime}, false, false},
		{"a loop", []string{withLoop}, true, true},
		{"a loop that only reads", []string{"set k v", readsWithLoop}, true, false},
	} {
		leader, follower := newTrusting(t), newScripted(2)
		leader.send(t, tt.commands...)
		entries := []Entry{{}, {Data: leader.proposals[0]}}
		assert.Equal(t, tt.proposer, leader.MayStall(entries), tt.name)
		assert.Equal(t, tt.other, follower.MayStall(entries), tt.name)
	}
	old := oldLogs(t)
	for name, want := range map[string]bool{"a write at level 6": false, "a bounded script at level 6": true} {
		assert.Equal(t, want, newScripted(2).MayStall([]Entry{{}, {Data: old[name].entries[0]}}), name)
	}
}

func TestTheRestOfAnEntryMayStallForAScriptThatOnlyReads(t *testing.T) {
	r := newTrusting(t)
	r.send(t, append(slices.Repeat([]string{"incr n"}, sliceCalls+1), readsWithLoop)...)
	r.Begin([]Entry{{Index: 1, Data: r.proposals[0]}})
	require.Equal(t, More, r.Apply())
	rest, _ := r.Applying()
	assert.True(t, r.MayStall(rest))
}
