package commit

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/internal/level"
)

func (r *replica) Bound() cache.Mebibytes { return r.bound }

func TestAllReplicasEndAScriptAtTheBoundOfItsEntry(t *testing.T) {
	const grow = "eval repeat(redis.call)('INCR','n')until(redis.call('RPUSH','l',('x'):rep(1e4))==800) 1 n"
	for at, want := range map[int]string{level.Bounds - 1: "800", level.Bounds: "^[23]..$"} {
		leader, follower := newScripted(1), newScripted(2)
		leader.level, leader.bound, follower.bound = at, 2, 1
		follower.store.Bound = func(*cache.Space) cache.Mebibytes { return follower.bound }
		c := leader.send(t, grow)
		leader.commit(follower.replica)
		assert.Equal(t, at == level.Bounds, strings.Contains(c.replies()[0], "more than 2 MiB"))
		assert.Regexp(t, want, leader.get("n"))
		assert.Equal(t, leader.get("n"), follower.get("n"))
	}
}

func TestACommandBeyondTheBoundChangesNoReplica(t *testing.T) {
	for _, command := range []string{
		"setrange k 3000000 x", "setbit k 24000000 1", "bitfield k set u8 24000000 1", "bf.reserve k 0.001 3000000",
		"copy large k", "bitop not k large", "sort names by nosort get * store k",
	} {
		for _, whole := range []bool{false, true} {
			leader, follower := newScripted(1), newScripted(2)
			leader.send(t, "setrange large 3000000 x", "setrange small 800000 x", "rpush names small small small")
			leader.drain(follower)
			leader.bound = 2
			c := leader.sendWithKeys(t, whole, command)
			leader.drain(follower)
			assert.Regexp(t, "^OOM .* more than 2 MiB", c.replies()[0], command)
			assert.Zero(t, len(leader.get("k"))+len(follower.get("k")), command)
		}
	}
}

// sendWithKeys sends commands with any number of keys, as a transaction if whole is set.
func (s scripted) sendWithKeys(t *testing.T, whole bool, commands ...string) *client {
	c := s.request(t, commands...)
	c.Batch.Whole = whole
	for call := c.Batch.First; call != nil; call = call.Next {
		call.Keys = nil
		keys, _ := call.Cmd.CountKeys(call.Args)
		for i := range keys {
			call.Keys = append(call.Keys, s.executor.space.Layout().Key(call.Args[call.Cmd.KeyAt(call.Args, i)]))
		}
	}
	s.add(c)
	return c
}

// pushing returns a script that adds pages of 10,000 bytes to a list, and counts them in the key n.
func pushing(pages string) string {
	return "eval repeat(redis.call)('INCR','n')until(redis.call('RPUSH','l',('x'):rep(1e4))%" + pages + "==0) 1 n"
}

func TestTheScriptsOfATransactionShareTheBound(t *testing.T) {
	for _, pages := range []string{"1e9", "1500"} {
		leader, follower := newScripted(1), newScripted(2)
		leader.bound = 20
		commands := append(slices.Repeat([]string{pushing(pages)}, 4), "eval return(redis.call('INCR','small')) 1 small")
		c := leader.sendWithKeys(t, true, commands...)
		leader.drain(follower)
		assert.Contains(t, c.replies()[3], "more than 20 MiB")
		assert.Regexp(t, "^2...$", leader.get("n"))
		assert.Equal(t, leader.get("n"), follower.get("n"))
		assert.Equal(t, "1", follower.get("small"))

		c = leader.send(t, pushing("1000"))
		leader.drain(follower)
		assert.Equal(t, "3000", follower.get("n"), "the next entry has its own bound: %s", c.replies())
	}
}

func TestManyShortScriptsShareTheBound(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.bound = 2
	c := leader.sendWithKeys(t, true, slices.Repeat([]string{pushing("50")}, 100)...)
	leader.drain(follower)
	assert.Contains(t, strings.Join(c.replies(), " "), "script ended")
	assert.Equal(t, leader.get("n"), follower.get("n"))
}

func TestEntriesThatRunTogetherHaveTheirOwnTallies(t *testing.T) {
	var all tallies
	seen := map[*cache.Tally]bool{}
	c := &newScripted(1).request(t, pushing("1")).calls[0]
	c.Bound = 1
	for range decodeCalls {
		all.next() // an entry without a script
		all.next()
		all.share(c)
		seen[c.Tally] = true
	}
	assert.Len(t, seen, decodeCalls)
}

func TestTheCommandsOfATransactionShareTheBound(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.bound = 2
	c := leader.sendWithKeys(t, true, "setrange a 1500000 x", "setrange b 1500000 x")
	leader.sendWithKeys(t, true, "setrange c 1500000 x", "setrange c 1500001 x")
	leader.drain(follower)
	assert.Regexp(t, "^OOM ", c.replies()[1])
	assert.Zero(t, len(follower.get("a")))
	assert.Equal(t, 1500002, len(follower.get("c")), "a key grows only once")
}

func TestARunawayScriptIsRefusedWhileMemoryIsShort(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	run := func(bound cache.Mebibytes, command string) string {
		leader.bound = bound
		c := leader.send(t, command)
		leader.drain(follower)
		return c.replies()[0]
	}
	assert.Contains(t, run(4, pushing("1e9")), "script ended")
	pages := follower.get("n")
	assert.Regexp(t, "^OOM ", run(1, pushing("1e9")))
	assert.Equal(t, pages, follower.get("n"))
	assert.NotContains(t, run(1, pushing("50")), "MiB")
	assert.Contains(t, run(4, pushing("1e9")), "script ended")
}
