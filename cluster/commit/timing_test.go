package commit

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/entry"
)

func (r *replica) Micros() int64 { return r.now*1000 + 500 }

// Scripts without blanks, which separate the arguments of a request.
const (
	readTime  = "eval return(redis.call('TIME')[2]) 1 k"
	storeTime = "eval redis.call('APPEND',KEYS[1],redis.call('TIME')[2]..';')return(redis.call('TIME')[2]) 1 k"
	withLoop  = "eval repeat(redis.call)('INCR',KEYS[1])until(true) 1 n"
)

// request gives scripts their rows, as a session does.
func (r scripted) request(t *testing.T, commands ...string) *client {
	c := r.replica.request(commands...)
	for i := range c.calls {
		if call := &c.calls[i]; entry.IsScript(call) {
			s, err := r.store.Load(call.Args[1])
			require.NoError(t, err)
			call.Cmd, call.Keys[0] = s.Row(call.Cmd, script.Writes), r.executor.space.Layout().Key(call.Args[3])
		}
	}
	return c
}

func (r scripted) send(t *testing.T, commands ...string) *client {
	return r.add(r.request(t, commands...))
}

// host is a leader that takes the entries of other nodes.
type host struct{ *replica }

func (h host) Append(_, id uint64, data []byte) bool {
	_, ok := h.Propose(id, data)
	return ok
}

// submit passes the oldest proposal to a leader.
func (r scripted) submit(leader scripted) {
	leader.Cluster = host{leader.replica}
	leader.Receive(Submission{Data: r.proposals[0]})
	r.proposals = r.proposals[1:]
}

func TestTheScriptsOfAnEntryHaveRisingTimesOnAllReplicas(t *testing.T) {
	for _, whole := range []bool{false, true} {
		leader, follower := newScripted(1), newScripted(2)
		c := leader.request(t, readTime, storeTime, readTime, "set a b", readTime, storeTime, storeTime)
		c.Batch.Whole = whole
		leader.add(c)
		leader.commit(follower.replica)
		assert.Equal(t, []string{"500", "501", "502", "OK", "503", "504", "505"}, c.replies())
		assert.Equal(t, "501;504;505;", follower.get("k"))
	}
}

func TestTimeRisesThroughAFailoverToASlowClock(t *testing.T) {
	former, next := newScripted(1), newScripted(2)
	next.now -= 300
	former.send(t, storeTime, storeTime)
	former.commit(next.replica)
	next.send(t, storeTime)
	next.commit(former.replica)
	assert.Equal(t, "500;501;502;", former.get("k"))
	assert.Equal(t, "500;501;502;", next.get("k"))
}

func TestTheLeaderTimesTheScriptsOfOtherNodes(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	leader.send(t, storeTime)
	follower.send(t, storeTime, storeTime)
	follower.submit(leader)
	leader.send(t, storeTime)
	for range 3 {
		leader.commit(follower.replica)
	}
	assert.Equal(t, "500;501;502;503;", leader.get("k"))
	assert.Equal(t, "500;501;502;503;", follower.get("k"))
}

func TestATTLBehindALongCommandBeginsAfterIt(t *testing.T) {
	const lock = "set lock v px 300"
	for name, send := range map[string]func(leader, follower scripted){
		"pipeline": func(r, _ scripted) { r.send(t, withLoop, lock) },
		"other client": func(r, _ scripted) {
			r.send(t, withLoop)
			r.send(t, lock)
		},
		"transaction": func(r, _ scripted) {
			c := r.request(t, withLoop, "incr n")
			c.Batch.Whole = true
			r.Add(&c.Request)
			r.send(t, lock)
		},
		"script at a follower": func(leader, follower scripted) {
			follower.send(t, withLoop)
			follower.submit(leader)
			leader.send(t, lock)
		},
		"lock at a follower": func(leader, follower scripted) {
			leader.send(t, withLoop)
			follower.send(t, lock)
			follower.submit(leader)
		},
		"many medium scripts": func(r, _ scripted) {
			const medium = "eval return(redis.sha1hex(('x'):rep(tonumber(ARGV[1]))))..redis.call('INCR',KEYS[1]) 1 n 3e6"
			first := r.request(t, medium)
			r.executor.space.Run(first.Batch)
			s, _ := script.Of(first.calls[0].Cmd)
			require.False(t, s.MayRunLong())
			r.send(t, append(slices.Repeat([]string{medium}, cache.LongWork/s.Foresee()+1), lock)...)
		},
		"large bitmap": func(r, _ scripted) {
			r.executor.space.Run(r.request(t, "setrange b 20000000 x").Batch)
			c, b := r.request(t, "bitop not b b", lock), r.executor.space.Layout().Key([]byte("b"))
			c.calls[0].Keys = []cache.Key{b, b}
			r.add(c)
		},
		"large list": func(r, _ scripted) {
			r.executor.space.Run(r.request(t, "rpush l"+strings.Repeat(" 1", 100_000)).Batch)
			c := r.request(t, "copy l m", lock)
			c.calls[0].Keys = append(c.calls[0].Keys, r.executor.space.Layout().Key([]byte("m")))
			r.add(c)
		},
	} {
		r := newScripted(1)
		send(r, newScripted(2))
		r.Waiters = slowRun{replica: r.replica}
		r.commit()
		r.Waiters = noWaiters{}
		require.Len(t, r.proposals, 1, name)
		r.commit()
		c := r.request(t, "pttl lock")
		r.executor.space.Run(c.Batch)
		assert.Equal(t, []string{"300"}, c.replies(), name)
	}
}

func TestAWriteBehindALongReadWaitsForIt(t *testing.T) {
	r := newScripted(1)
	r.executor.space.Run(r.request(t, "setrange s 2000 x").Batch)
	c := r.request(t, "lcs s s len", "set lock v px 300")
	c.calls[0].Keys = append(c.calls[0].Keys, c.calls[0].Keys[0])
	r.add(c)
	require.Empty(t, r.proposals)
	r.confirm(0, Fresh)
	assert.Same(t, &c.calls[1], c.Batch.First, "the client sends the rest of its batch again")
}

// slowRun lets a second pass whenever commands run.
type slowRun struct {
	noWaiters
	replica *replica
}

func (s slowRun) Ran(_, _ *cache.Call) { s.replica.now += 1000 }

func TestAScriptWithAShortLoopSharesEntries(t *testing.T) {
	r := newScripted(1)
	c := r.send(t, withLoop, withLoop, withLoop, "get n")
	r.commit()
	r.commit()
	assert.Equal(t, []string{"", "", "", "3"}, c.replies())
}
