package commit

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/internal/level"
)

func (r *replica) Bound() cache.Mebibytes { return r.bound }

func TestAllReplicasEndAScriptAtTheBoundOfItsEntry(t *testing.T) {
	const grow = "eval repeat(redis.call)('INCR','n')until(redis.call('RPUSH','l',('x'):rep(1e4))==400) 1 n"
	for at, want := range map[int]string{level.Bounds - 1: "400", level.Bounds: "^2[0-3].$"} {
		leader, follower := newScripted(1), newScripted(2)
		leader.level, leader.bound, follower.bound = at, 2, 1
		follower.store.Bound = follower.Bound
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
			c := leader.request(t, command)
			call := &c.calls[0]
			call.Keys, c.Batch.Whole = nil, whole
			keys, _ := call.Cmd.CountKeys(call.Args)
			for i := range keys {
				name := call.Args[call.Cmd.KeyAt(call.Args, i)]
				call.Keys = append(call.Keys, leader.executor.space.Layout().Key(name))
			}
			leader.add(c)
			leader.drain(follower)
			assert.Regexp(t, "^OOM .* more than 2 MiB", c.replies()[0], command)
			assert.Zero(t, len(leader.get("k"))+len(follower.get("k")), command)
		}
	}
}
