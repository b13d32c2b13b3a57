package commit

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

func (r *replica) Bound() (bound, spare cache.Mebibytes) { return r.bound, r.spare }

func TestAllReplicasEndAScriptAtTheBoundOfItsEntry(t *testing.T) {
	const grow = "eval repeat(redis.call)('INCR','n')until(redis.call('RPUSH','l',('x'):rep(1e4))==800) 1 n"
	leader, follower := newScripted(1), newScripted(2)
	leader.bound, follower.bound = 2, 1
	follower.store.Bound = func(*cache.Space) cache.Mebibytes { return follower.bound }
	c := leader.send(t, grow)
	leader.commit(follower.replica)
	assert.Contains(t, c.replies()[0], "more than 2 MiB")
	assert.Regexp(t, "^[23]..$", leader.get("n"))
	assert.Equal(t, leader.get("n"), follower.get("n"))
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
	simtest.Slow(t)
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
	assert.Contains(t, c.replies()[99], "script ended")
	assert.Less(t, follower.executor.space.Live(), 25<<20)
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

func TestTheRetriesOfARunawayScriptAddLittleWithoutMemory(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	const pushes = "eval for--[[]]i=1,ARGV[1]do(redis.call)('RPUSH','l',('x'):rep(1e3))end 1 l "
	run := func(bound cache.Mebibytes, count string) string {
		leader.bound = bound
		c := leader.send(t, pushes+count)
		leader.drain(follower)
		return c.replies()[0]
	}
	assert.Contains(t, run(4, "1e9"), "script ended")
	assert.Empty(t, run(3, "100"), "a harmless call of the same script")
	before := follower.executor.space.Used()
	for range 20 {
		assert.Contains(t, run(1, "1e9"), "script ended")
	}
	assert.Less(t, follower.executor.space.Used()-before, 2<<20)
}

// withSets returns two replicas with a bound of 3 MiB and the sorted sets s0 to s11, of half a megabyte each. The
// first members of the sets are the same in all.
func withSets(t *testing.T, same int) (leader, follower scripted) {
	leader, follower = newScripted(1), newScripted(2)
	for set := range 12 {
		var members strings.Builder
		for i := range 50 {
			fmt.Fprintf(&members, " 1 %s%d:%d", strings.Repeat("x", 10_000), i, set*max(0, i+1-same))
		}
		for _, r := range []scripted{leader, follower} {
			r.executor.space.Run(r.request(t, fmt.Sprint("zadd s", set, members.String())).Batch)
		}
	}
	leader.bound = 3
	return leader, follower
}

// existing returns how many of some keys exist. The replicas must agree.
func existing(t *testing.T, leader, follower scripted, keys ...string) (n int) {
	for _, name := range keys {
		k := leader.executor.space.Layout().Key([]byte(name))
		exists := leader.executor.space.Exists(0, &k, leader.now)
		assert.Equal(t, exists, follower.executor.space.Exists(0, &k, leader.now), name)
		if exists {
			n++
		}
	}
	return n
}

func TestAUnionIsMeasuredAsItRuns(t *testing.T) {
	simtest.Slow(t)
	const union = "zunionstore all 12 s0 s1 s2 s3 s4 s5 s6 s7 s8 s9 s10 s11"
	for _, tt := range []struct {
		same int
		want string
	}{{0, "^OOM .* more than 3 MiB"}, {50, "^50$"}} {
		leader, follower := withSets(t, tt.same)
		c := leader.sendWithKeys(t, false, union)
		leader.drain(follower)
		assert.Regexp(t, tt.want, c.replies()[0])
		assert.Equal(t, tt.want[1] == 'O', existing(t, leader, follower, "all") == 0)
	}
}

// chain repeats some commands twelve times. TO stands for the key k1, k2, ..., and FROM for the one before.
func chain(form string) (commands, keys []string) {
	for i := range 12 {
		from := fmt.Sprint("k", i)
		if i == 0 {
			from = "s0"
		}
		keys = append(keys, fmt.Sprint("k", i+1))
		text := strings.NewReplacer("FROM", from, "TO", keys[i]).Replace(form)
		commands = append(commands, strings.Split(text, ";")...)
	}
	return commands, keys
}

func TestAChainOfCopiesRefusesItsWholeTransaction(t *testing.T) {
	leader, follower := withSets(t, 0)
	commands, keys := chain("copy FROM TO")
	c := leader.sendWithKeys(t, true, commands...)
	leader.drain(follower)
	assert.Regexp(t, "^OOM ", c.replies()[0])
	assert.Zero(t, existing(t, leader, follower, keys...))
}

func TestAChainInOneEntryEndsAtItsBound(t *testing.T) {
	for _, whole := range []bool{false, true} {
		leader, follower := withSets(t, 0)
		commands, keys := chain("zrangestore TO FROM 0 -1")
		c := leader.sendWithKeys(t, whole, append(commands, "del s0")...)
		leader.drain(follower)
		assert.Regexp(t, "^OOM ", c.replies()[6])
		assert.Equal(t, 6, existing(t, leader, follower, keys...))
		assert.Equal(t, whole, existing(t, leader, follower, "s0") == 1, "a transaction does not go on")
	}
}

func TestATransactionMayBuildMoreThanItsBoundIfItKeepsLess(t *testing.T) {
	simtest.Slow(t)
	for _, form := range []string{
		"copy FROM TO;del FROM", "zinterstore TO 1 FROM;unlink FROM", "zunionstore k12 1 s0",
		"zrangestore new s0 0 -1;rename new k12",
	} {
		leader, follower := withSets(t, 0)
		commands, keys := chain(form)
		c := leader.sendWithKeys(t, true, commands...)
		leader.drain(follower)
		assert.NotContains(t, strings.Join(c.replies(), " "), "OOM", form)
		assert.Equal(t, 1, existing(t, leader, follower, keys...), form)
	}
}

func TestARenamedValueStillCounts(t *testing.T) {
	for _, form := range []string{"zrangestore new s0 0 -1;rename new TO", "zrangestore TO s0 0 -1;renamenx TO s1"} {
		leader, follower := withSets(t, 0)
		commands, keys := chain(form)
		leader.sendWithKeys(t, true, commands...)
		leader.drain(follower)
		assert.Equal(t, 6, existing(t, leader, follower, keys...), form)
	}
}

func TestTheEntryAfterALargeCopyWaitsForItsOwnBound(t *testing.T) {
	leader, follower := withSets(t, 0)
	c := leader.sendWithKeys(t, false, "copy s0 k1", "copy k1 k2")
	leader.bound = 0
	leader.commit(follower.replica)
	assert.Equal(t, 1, existing(t, leader, follower, "k1", "k2"))
	leader.drain(follower)
	assert.Equal(t, []string{"1", "1"}, c.replies())
}

func TestAllReplicasEndAScriptWhoseValuesExceedTheBound(t *testing.T) {
	const collects = "eval local--[[]]t={}repeat(rawset)(t,#t+1,('x'):rep(1e5)..redis.call('INCR','n'))until#t==300 1 n"
	leader, follower := newScripted(1), newScripted(2)
	leader.bound = 2
	c := leader.send(t, collects)
	leader.drain(follower)
	assert.Contains(t, c.replies()[0], "script ended")
	assert.Regexp(t, "^24.$", leader.get("n"))
	assert.Equal(t, leader.get("n"), follower.get("n"))
}

func TestAllReplicasGiveAScriptTheSpareMemoryOfItsEntry(t *testing.T) {
	const collects = "eval local--[[]]t={}repeat(rawset)(t,#t+1,('x'):rep(1e5)..redis.call('INCR','n'))until#t==400 1 n"
	leader, follower := newScripted(1), newScripted(2)
	leader.bound, leader.spare = 2, 28
	leader.send(t, collects)
	leader.drain(follower)
	assert.Regexp(t, "^35.$", leader.get("n"))
	assert.Equal(t, leader.get("n"), follower.get("n"))
}

func TestSpareMemoryServesTheWorkOfACommandButNotItsResult(t *testing.T) {
	for spare, want := range map[cache.Mebibytes]int{0: 16e6, 30: 16e6 + 1} {
		leader, follower := newScripted(1), newScripted(2)
		leader.send(t, "setrange long 15999999 x")
		leader.drain(follower)
		leader.bound, leader.spare = 2, spare
		c := leader.sendWithKeys(t, false, "append long x", "setrange k 3000000 x")
		leader.drain(follower)
		assert.Equal(t, []int{want, want}, []int{len(leader.get("long")), len(follower.get("long"))})
		assert.Regexp(t, "^OOM ", c.replies()[1])
	}
}

func TestTheBoundEndsAScriptBeforeItsFirstCommand(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.bound = 2
	// Each command applies the bound anew, so the script must not reach its command.
	const text = "local--[[]]t={}repeat(rawset)(t,#t+1,('x'):rep(1e6))until#t==30;return(#t>0)or(redis.call('INCR','n'))"
	c := leader.send(t, "eval "+text+" 1 n")
	leader.drain(follower)
	assert.Contains(t, c.replies()[0], "too little free")
}

func TestAFollowerDropsALongReply(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.send(t, "hset h f "+strings.Repeat("x", 20_000))
	leader.drain(follower)
	c := leader.request(t, "hgetex h persist fields 5000"+strings.Repeat(" f", 5000))
	c.Batch.Reply.Bounds = new(resp.Bounds)
	c.Batch.Reply.Bounds.Most.Store(1)
	leader.add(c)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	follower.apply(leader.proposals[0])
	runtime.ReadMemStats(&after)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(20<<20))
}
