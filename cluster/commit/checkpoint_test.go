package commit

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cache/script"
)

// These scripts count as many steps as their argument says.
const (
	working = "eval redis.log(2,('x'):rep(ARGV[1]))return(redis.call('INCR',KEYS[1])) 1 n "
	reading = "eval redis.log(2,('x'):rep(ARGV[1])) 1 n "
	slowly  = "4e5"
)

// newUnsuspecting returns a replica that has only seen quick runs of these scripts.
func newUnsuspecting(t *testing.T, seed uint64) scripted {
	r := newScripted(seed)
	r.executor.space.Run(r.request(t, working+"1", reading+"1", "del n").Batch)
	return r
}

// slowKey lets a second pass whenever a command runs that has the key n.
type slowKey struct {
	noWaiters
	replica *replica
}

func (s slowKey) Ran(first, end *cache.Call) {
	for c := first; c != end; c = c.Next {
		if string(c.Keys[0].Bytes) == "n" {
			s.replica.now += 1000
		}
	}
}

// together passes requests to the Pipeline so that they can share an entry.
func (r *replica) together(clients ...*client) {
	for _, c := range clients {
		r.Add(&c.Request)
	}
	r.Advance()
}

func (r scripted) transaction(t *testing.T, commands ...string) *client {
	c := r.request(t, commands...)
	c.Batch.Whole = true
	return c
}

func TestATTLBeginsAfterACommandThatWasNotExpectedToBeSlow(t *testing.T) {
	simtest.Slow(t)
	const lock, slow = "set lock v px 300", working + slowly
	fill := func(replicas ...scripted) {
		var members strings.Builder
		for i := range 30_000 {
			fmt.Fprint(&members, " ", i, " ", i)
		}
		for _, r := range replicas {
			r.executor.space.Run(r.request(t, "zadd n"+members.String()).Batch)
		}
	}
	for name, send := range map[string]func(leader, follower scripted){
		"pipeline":      func(r, _ scripted) { r.send(t, slow, "get k", lock) },
		"behind a read": func(r, _ scripted) { r.send(t, "set k v", reading+slowly, lock) },
		"in a script":   func(r, _ scripted) { r.send(t, slow, "eval redis.call('PSETEX',KEYS[1],300,1) 1 lock") },
		"same entry":    func(r, _ scripted) { r.together(r.request(t, slow), r.request(t, lock)) },
		"transactions": func(r, _ scripted) {
			r.together(r.transaction(t, slow, "incr k"), r.transaction(t, "get k", lock))
		},
		"next entry": func(r, _ scripted) {
			r.send(t, slow)
			r.send(t, lock)
		},
		"lock at a follower": func(leader, follower scripted) {
			leader.send(t, slow)
			follower.send(t, lock)
			follower.submit(leader)
		},
		"pipeline at a follower": func(_, follower scripted) { follower.send(t, slow, lock) },
		"removal": func(leader, follower scripted) {
			fill(leader, follower)
			leader.send(t, "zremrangebyscore n 1 inf", lock)
		},
		"removal in a script": func(leader, follower scripted) {
			fill(leader, follower)
			leader.send(t, "eval redis.call('ZREMRANGEBYRANK',KEYS[1],1,-1) 1 n", lock)
		},
		"value from the same pipeline": func(r, _ scripted) {
			c := r.request(t, "setrange n 2000 x", "lcs n n len", lock)
			c.calls[1].Keys = append(c.calls[1].Keys, c.calls[1].Keys[0])
			r.add(c)
		},
	} {
		leader, follower := newUnsuspecting(t, 1), newUnsuspecting(t, 2)
		leader.Waiters = slowKey{replica: leader.replica}
		send(leader, follower)
		leader.drain(follower)
		for _, r := range []scripted{leader, follower} {
			c := leader.request(t, "pttl lock")
			c.calls[0].Keys[0] = r.executor.space.Layout().Key([]byte("lock"))
			r.executor.space.Run(c.Batch)
			assert.Equal(t, []string{"300"}, c.replies(), name)
		}
	}
}

// drain plays the log and the clients until all batches have run. It returns the entries.
func (r scripted) drain(follower scripted) (log []Entry) {
	for {
		switch {
		case len(follower.proposals) > 0:
			follower.submit(r)
		case len(r.proposals) > 0:
			log = append(log, Entry{Index: r.Index() + 1, Data: r.proposals[0]})
			r.commit(follower.replica)
		case len(r.confirms) > 0:
			r.confirm(0, Fresh)
		case r.executor.Finished.Len() == 0:
			return log
		default:
			if request := r.executor.Finished.Pop(); request.Batch.First != nil {
				r.add(request.Sender.(*client))
			}
		}
	}
}

func TestEachWriteRunsOnceWhereverEntriesEnd(t *testing.T) {
	simtest.Slow(t)
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		leader, follower := newUnsuspecting(t, 1), newUnsuspecting(t, 2)
		clients, writes := make([]*client, 8), 0
		for i := range clients {
			commands := make([]string, 1+random.IntN(80))
			for j := range commands {
				commands[j] = []string{"incr n", working + "1"}[random.IntN(2)]
			}
			if random.IntN(3) == 0 {
				commands[random.IntN(len(commands))] = working + slowly
			}
			clients[i], writes = leader.request(t, commands...), writes+len(commands)
			clients[i].Batch.Whole = random.IntN(3) == 0
		}
		leader.together(clients...)
		log := leader.drain(follower)

		replies := map[int]bool{}
		for _, c := range clients {
			last := 0
			for _, reply := range c.replies() {
				n, _ := strconv.Atoi(reply)
				require.True(t, n == last+1 || n > last && (last == 0 || !c.Batch.Whole), "seed %d", seed)
				replies[n], last = true, n
			}
		}
		assert.Len(t, replies, writes, "seed %d", seed)

		restarted := newScripted(3)
		restarted.Lead(false)
		for restarted.Begin(log); restarted.Apply() != Done; {
		}
		for _, r := range []scripted{leader, follower, restarted} {
			assert.Equal(t, strconv.Itoa(writes), r.get("n"), "seed %d", seed)
		}
	}
}

func TestABoundedScriptDelaysNoEntry(t *testing.T) {
	leader, follower := newScripted(1), newScripted(2)
	c := leader.send(t, storeTime, storeTime)
	require.False(t, script.Unbounded(c.calls[0].Cmd, c.calls[0].Args))
	follower.send(t, "set lock v px 300")
	follower.submit(leader)
	assert.Len(t, leader.proposals, 2)
}
