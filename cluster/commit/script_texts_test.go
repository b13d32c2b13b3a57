package commit

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/script"
	"duva/cluster/commit/entry"
)

// padded returns the call of a script that counts in a key, with a comment of some length.
func padded(key string, length int) string {
	return "eval return(redis.call('INCR',KEYS[1]))--" + strings.Repeat("x", length) + " 1 " + key
}

// repeat commits a command n times, and returns the length of the last entry.
func (r scripted) repeat(t *testing.T, n int, command string, other scripted) (length int) {
	for range n {
		r.send(t, command)
		length = len(r.proposals[0])
		r.commit(other.replica)
	}
	return length
}

func TestAnEntryNamesAKnownScriptByItsDigest(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.repeat(t, 1, padded("k", 1000), follower)
	assert.Empty(t, follower.Texts.All(), "the script may never run again")
	leader.repeat(t, 1, padded("k", 1000), follower)
	follower.store.Flush()
	assert.Less(t, leader.repeat(t, 1, padded("k", 1000), follower), 200)
	assert.Equal(t, "3", follower.get("k"))
}

func TestTheWritesOfAVoidEntryRunOnce(t *testing.T) {
	for _, whole := range []bool{false, true} {
		leader, follower := newScripted(1), newScripted(2)
		leader.repeat(t, 2, padded("k", 100), follower)
		c := follower.request(t, "incr k", padded("k", 100))
		c.Batch.Whole = whole
		follower.add(c)
		leader.Texts, follower.Texts = entry.Texts{}, entry.Texts{} // as if other texts had displaced it

		follower.commit(leader.replica)
		assert.Empty(t, c.replies())
		assert.Equal(t, "2", leader.get("k"))
		require.Len(t, follower.proposals, 1)
		follower.commit(leader.replica)
		assert.Equal(t, []string{"3", "4"}, c.replies())
		assert.Equal(t, "4", leader.get("k"))
	}
}

func TestAnEntryMayHaveMoreScriptsThanItCanList(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	var calls []string
	for i := range 200 {
		calls = append(calls, fmt.Sprintf("eval return(redis.call('APPEND',KEYS[1],%d))--%040d 1 k", i%100, 0))
	}
	for range 3 {
		leader.send(t, calls...)
		leader.commit(follower.replica)
	}
	assert.Len(t, leader.get("k"), 6*190)
	assert.Equal(t, leader.get("k"), follower.get("k"))
}

func TestAListedScriptKeepsTheConditionsOfEachCall(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.repeat(t, 2, padded("k", 100), follower)
	c := leader.request(t, padded("k", 100), padded("k", 100))
	s, _ := script.Of(c.calls[0].Cmd)
	in := script.Invocation{Script: s, Conditions: script.Conditions{Origins: script.Origins("").With("k", true)}}
	c.calls[0].Cmd = in.Row(entry.Commands.Find(c.calls[0].Args), script.Writes)
	leader.add(c)
	leader.commit(follower.replica)
	assert.Contains(t, c.replies()[0], "ORIGIN refused")
	assert.Equal(t, "3", follower.get("k"))
}
