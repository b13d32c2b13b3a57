package commit

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
)

// pair is a leader with a follower.
type pair struct {
	t                *testing.T
	leader, follower scripted
}

func newPair(t *testing.T) pair { return pair{t, newScripted(1), newScripted(2)} }

// run commits commands under a bound, as a transaction if they are several, and returns their replies.
func (p pair) run(bound cache.Mebibytes, commands ...string) string {
	p.leader.bound = bound
	c := p.leader.sendWithKeys(p.t, len(commands) > 1, commands...)
	p.leader.drain(p.follower)
	require.Equal(p.t, p.leader.executor.space.Changes(), p.follower.executor.space.Changes())
	return strings.Join(c.replies(), " ")
}

// eval returns the command for a script. Blanks would divide its text into arguments.
func eval(text string) string { return "eval " + strings.Join(strings.Fields(text), "--[[]]") + " 1 k" }

// withJobs returns a pair with 600 jobs of 6 KB in the list "waiting", and as many in the sorted set "later".
func withJobs(t *testing.T) pair {
	p := newPair(t)
	p.run(0, eval(`for i=1,600 do local job=('x'):rep(6000)..i
		redis.call('RPUSH','waiting',job) redis.call('ZADD','later',i,job) end redis.call('SET','lock',1)`))
	return p
}

func TestConsumersDrainAtTheCeiling(t *testing.T) {
	p := withJobs(t)
	for _, text := range []string{
		`redis.call('ZADD','taken',1,redis.call('LPOP','waiting'))`,
		`redis.call('HSET','notes','job',redis.call('RPOPLPUSH','waiting','active'))`,
		`redis.call('ZADD','taken',2,redis.call('RPOPLPUSH','waiting','active'))`,
		`local j=redis.call('ZRANGE','later',0,0)[1] redis.call('RPUSH','waiting',j) redis.call('ZREM','later',j)`,
		`redis.call('ZADD','workers',1,'me') redis.call('LPOP','waiting')`,
		`redis.call('HSET','job','progress',10) redis.call('XADD','events','*','progress',10)`,
		`redis.call('SET','stalled-check',1,'PX',30000)`,
		`redis.call('DEL','lock') redis.call('ZADD','completed',1,'job')`,
	} {
		assert.Equal(t, "1", p.run(1, eval(text+" return 1")), text)
	}
}

func TestTheCeilingRefusesNoProducer(t *testing.T) {
	p, produce := newPair(t), eval(`return redis.call('RPUSH','waiting',redis.call('INCR','id'))`)
	assert.Equal(t, "1", p.run(1, produce))
	assert.Equal(t, "2 3 3", p.run(1, produce, "incr id", produce))
}

func TestAScriptMayAddWhatItHasRemoved(t *testing.T) {
	const refill = ` for i=1,600 do redis.call('RPUSH','new',('y'):rep(6000)) end return 1`
	for _, text := range []string{
		`local due=redis.call('ZRANGE','later',0,-1) redis.call('ZREMRANGEBYRANK','later',0,-1)
			for _,job in ipairs(due) do redis.call('RPUSH','waiting',job) end return 1`,
		`redis.call('UNLINK','later')` + refill,
		`redis.call('LTRIM','waiting',0,20)` + refill,
	} {
		assert.Equal(t, "1", withJobs(t).run(2, eval(text)), text)
	}
	assert.Contains(t, withJobs(t).run(2, eval(`redis.call('LTRIM','waiting',1,-1)`+refill)), "script ended")
}

func TestATransactionMayAddWhatItHasRemoved(t *testing.T) {
	assert.Equal(t, "1 1", withJobs(t).run(2, "del waiting", "copy later waiting"))
	assert.Equal(t, "600 1", withJobs(t).run(2, "zunionstore later 1 later", "incr n"))
	assert.Regexp(t, "^OOM ", withJobs(t).run(2, "del lock", "copy later lock"))

	leader, follower := withSets(t, 0)
	var rewrites []string
	for i := range 12 {
		rewrites = append(rewrites, fmt.Sprintf("zinterstore s%d 1 s%d weights 2", i, i))
	}
	assert.NotContains(t, pair{t, leader, follower}.run(2, rewrites...), "OOM")
}

func TestAScriptDoesNotLoseItsBoundToOtherClients(t *testing.T) {
	p := newPair(t)
	push := eval(`for i=1,3 do redis.call('SETRANGE',redis.call('INCR','n'),5e5,'x') end return 1`)
	p.run(0, push)
	p.leader.bound = 2
	c := p.leader.sendWithKeys(t, false, slices.Repeat([]string{push}, 4)...)
	p.leader.drain(p.follower)
	assert.Equal(t, []string{"1", "1", "1", "1"}, c.replies())
	assert.Equal(t, "15", p.follower.get("n"))
}

func TestAGroupReadsABacklogUnderAnyBound(t *testing.T) {
	const read = "xreadgroup group workers first streams events >"
	pending := eval(`redis.call('DEL','k') return redis.call('XPENDING','events','workers')[1]`)
	for bound, reads := range map[cache.Mebibytes]int{4: 1, 1: 2} {
		p := newPair(t)
		p.run(0, eval(`for i=1,4e4 do redis.call('XADD','events','*','n',i) end`), "xgroup create events workers 0")
		for range reads {
			require.NotRegexp(t, "^OOM", p.run(bound, read))
		}
		assert.Equal(t, "40000", p.run(0, pending))
	}
}

func TestATallyThatIsUsedAgainBeginsEmpty(t *testing.T) {
	p := newPair(t)
	require.Equal(t, "1500001", p.run(2, "setrange first 1500000 x"))
	for i := range 2 * len(tallies{}.ring) {
		require.Equal(t, "700001", p.run(2, "setrange next 700000 x"), "entry %d", i)
		p.run(0, "del next")
	}
}

func TestTheRetriesOfAnEndlessConsumerAddLittleWithoutAReserve(t *testing.T) {
	p := newPair(t)
	endless := eval(`redis.call('DEL','lock') while true do redis.call('RPUSH','junk',('x'):rep(6000)) end`)
	for range 5 {
		assert.Contains(t, p.run(1, endless), "script ended")
		assert.Contains(t, p.run(1, "incr n", endless), "script ended")
	}
	assert.Less(t, p.follower.executor.space.Live(), 1<<20)
}

func TestAScriptPopsOnlyWhatItCanHold(t *testing.T) {
	simtest.Slow(t)
	p := newPair(t)
	p.run(0, eval(`for i=1,4000 do redis.call('RPUSH','waiting',('x'):rep(6000)) end`))
	const moves = `for _,job in ipairs(redis.call('LPOP','waiting',%d)) do redis.call('RPUSH','taken',job) end return 1`
	assert.Contains(t, p.run(2, eval(fmt.Sprintf(moves, 1_000_000))), "script ended")
	assert.Equal(t, "1", p.run(2, eval(fmt.Sprintf(moves, 2500))))
	assert.Equal(t, "1501 2501", p.run(2, "rpush waiting x", "rpush taken x"))
}
