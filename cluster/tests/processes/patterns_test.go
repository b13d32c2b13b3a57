//go:build processes

package processes

import (
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// patterns are common uses of Redis. Each checks its own invariant, because the replies differ from run to run.
var patterns = []struct {
	name string
	run  func(*trial)

	needsClock bool // it does not work in a transaction, in which the time of Redis stands still
}{
	{name: "limiter with a counter", run: limitByCounter},
	{name: "limiter with random members", run: limitByLog("math.random() .. math.random()")},
	{name: "limiter with TIME members", run: limitByLog("now[1] .. '.' .. now[2]"), needsClock: true},
	{name: "lock", run: lockOnce},
	{name: "lock behind a slow script", run: lockBehindSlowScript, needsClock: true},
	{name: "optimistic lock", run: lockOptimistically},
	{name: "semaphore", run: shareSemaphore, needsClock: true},
	{name: "ids of a counter", run: uniqueIDs("return redis.call('INCR', KEYS[1])")},
	{name: "ids of a stream", run: uniqueIDs("return redis.call('XADD', KEYS[1], '*', 'f', 'v')")},
	{name: "ids with the run_id", run: uniqueIDs(`
		assert(redis.call('INFO', 'memory'):find('maxmemory_policy:noeviction'))
		assert(redis.call('PUBLISH', 'ids', 'next') == 0)
		return redis.call('INFO', 'server'):match('run_id:(%x+)') .. redis.call('INCR', KEYS[1])`)},
	{name: "random ids", run: uniqueIDs("redis.call('INCR', KEYS[1]) return {math.random(1e9), math.random(1e9)}")},
	{name: "random ids without a write", run: uniqueIDs("return {math.random(1e9), math.random(1e9)}")},
	{name: "rising timestamps", run: stampInOrder, needsClock: true},
	{name: "random choice", run: chooseAtRandom},
	{name: "reliable queue", run: queueReliably},
	{name: "delayed queue", run: queueWithDelay},
	{name: "data and then a flag", run: flagAfterData},
}

const (
	patternRequests = 50
	patternLimit    = 20        // of the requests pass a limiter, or get a permit
	hourMillis      = "3600000" // no TTL or window of this length ends in a test
)

// distinctReplies returns the number of times that each reply occurs.
func distinctReplies(replies []resp.Value) map[string]int {
	counts := map[string]int{}
	for _, reply := range replies {
		counts[reply.String()]++
	}
	return counts
}

// integerOf returns the number in a string, or 0 for null.
func integerOf(v resp.Value) int {
	n, _ := strconv.Atoi(string(v.Text))
	return n
}

func limitByCounter(r *trial) {
	passed, windows := 0, int64(0)
	for _, replies := range r.requests(patternRequests, func(int) [][]string {
		return [][]string{{"INCR", r.key("count")}, {"PEXPIRE", r.key("count"), hourMillis, "NX"}}
	}) {
		if replies[0].Int <= patternLimit {
			passed++
		}
		windows += replies[1].Int
	}
	require.Equal(r, patternLimit, passed)
	require.EqualValues(r, 1, windows)
}

// limitByLog returns a sliding window that stores each request under the value of a Lua expression.
func limitByLog(member string) func(*trial) {
	script := `
		local now = redis.call('TIME')
		redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, now[1] - 3600)
		if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
		redis.call('ZADD', KEYS[1], now[1], ` + member + `)
		return 1`
	return func(r *trial) {
		replies := r.repeat(patternRequests, "EVAL", script, "1", r.key("log"), strconv.Itoa(patternLimit))
		require.Equal(r, patternLimit, distinctReplies(replies)[":1"])
	}
}

// Only the owner of a lock can release it, and no two owners overlap.
func lockOnce(r *trial) {
	const release = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		redis.call('DEL', KEYS[1])
		return 1`
	owners := 0
	for i, replies := range r.requests(patternRequests, func(i int) [][]string {
		lock, token := r.key("lock"), strconv.Itoa(i)
		return [][]string{{"SET", lock, token, "NX", "PX", hourMillis}, {"EVAL", release, "1", lock, token}}
	}) {
		require.Equal(r, !replies[0].Null, replies[1].Int == 1, "request %d: %v", i, replies)
		owners += int(replies[1].Int)
	}
	require.Positive(r, owners)
	require.Zero(r, r.do("EXISTS", r.key("lock")).Int)
}

// The TTL of a lock does not include the time of the commands before it.
func lockBehindSlowScript(r *trial) {
	const slow = "local n = 0 for i = 1, 2e6 do n = n + i end return redis.call('INCR', KEYS[1])"
	for _, replies := range r.requests(2, func(i int) [][]string {
		before, after := r.key(fmt.Sprint("before", i)), r.key(fmt.Sprint("after", i))
		return [][]string{
			{"SET", before, "1", "NX", "PX", hourMillis},
			{"EVAL", slow, "1", r.key("work")},
			{"SET", after, "1", "NX", "PX", hourMillis},
			{"PEXPIRETIME", before},
			{"PEXPIRETIME", after},
		}
	}) {
		require.Greater(r, replies[4].Int, replies[3].Int+1, "no machine runs the script in 2 ms")
	}
}

// No increment with WATCH is lost, and each client completes its own.
func lockOptimistically(r *trial) {
	const each = 2
	counter, read := r.key("counter"), r.send
	if r.atomic {
		read = sendPipeline // a transaction cannot contain WATCH
	}
	r.eachClient(func(_ int, c *proctest.Client) error {
		for done := 0; done < each; {
			old, err := read(c, []string{"WATCH", counter}, []string{"GET", counter})
			if err != nil {
				return err
			}
			replies, err := sendTransaction(c, []string{"SET", counter, strconv.Itoa(integerOf(old[1]) + 1)})
			if err != nil {
				return err
			}
			done += len(replies)
		}
		return nil
	})
	require.Equal(r, each*r.clients, integerOf(r.do("GET", counter)))
}

// A fair semaphore ranks its clients by their time of arrival. Later clients have smaller names here, so they would
// overtake the holders of permits if their times were equal.
func shareSemaphore(r *trial) {
	const acquire = `
		local now = redis.call('TIME')
		redis.call('ZADD', KEYS[1], now[1] .. string.format('%06d', now[2]), ARGV[1])
		if redis.call('ZRANK', KEYS[1], ARGV[1]) < tonumber(ARGV[2]) then return 1 end
		redis.call('ZREM', KEYS[1], ARGV[1])
		return 0`
	replies := r.requests(patternRequests, func(i int) [][]string {
		return [][]string{{"EVAL", acquire, "1", r.key("permits"), strconv.Itoa(9999 - i), strconv.Itoa(patternLimit)}}
	})
	require.Equal(r, patternLimit, distinctReplies(slices.Concat(replies...))[":1"])
}

// uniqueIDs returns a pattern whose script never repeats a reply.
func uniqueIDs(script string) func(*trial) {
	return func(r *trial) {
		ids := distinctReplies(r.repeat(patternRequests, "EVAL", script, "1", r.key("ids")))
		require.Equal(r, patternRequests, len(ids))
	}
}

func stampInOrder(r *trial) {
	const stamp = `
		local now = redis.call('TIME')
		return redis.call('RPUSH', KEYS[1], now[1] .. string.format('%06d', now[2]))`
	r.repeat(patternRequests, "EVAL", stamp, "1", r.key("stamps"))
	stamps := textsOf(r.do("LRANGE", r.key("stamps"), "0", "-1"))
	require.Len(r, stamps, patternRequests)
	require.IsIncreasing(r, stamps)
}

// Of 50 draws among 1,000 members, about 49 differ. Fewer than 35 do so less than once in 10^10 runs.
func chooseAtRandom(r *trial) {
	const borrow = "local m = redis.call('SPOP', KEYS[1]) redis.call('SADD', KEYS[1], m) return m"
	pool := r.key("pool")
	r.do("EVAL", "for i = 1, 1000 do redis.call('SADD', KEYS[1], 'm' .. i) end", "1", pool)
	for _, draw := range [][]string{{"SRANDMEMBER", pool}, {"EVAL", borrow, "1", pool}} {
		require.GreaterOrEqual(r, len(distinctReplies(r.repeat(patternRequests, draw...))), 35, draw[0])
	}
}

// A worker gets each job once, and finds the hash that was written before the id. The jobs come in bursts, because
// a worker that has fallen behind finds all hashes.
func queueReliably(r *trial) {
	jobs := max(5, r.clients)
	for first := 0; first < patternRequests; first += jobs {
		queueBurst(r, first, jobs)
	}
}

func queueBurst(r *trial, first, jobs int) {
	waiting, active, done := r.key("waiting"), r.key("active"), 0
	wait := r.observe(func(c *proctest.Client) (bool, error) {
		id, err := c.Do("BLMOVE", waiting, active, "RIGHT", "LEFT", "0")
		if err != nil {
			return true, err
		}
		job := string(id.Text)
		got, err := sendPipeline(c, []string{"HDEL", job, "task"}, []string{"LREM", active, "0", job})
		if err == nil && (got[0].Int != 1 || got[1].Int != 1) {
			err = fmt.Errorf("%s has %d tasks, and is active %d times", job, got[0].Int, got[1].Int)
		}
		done++
		return done == jobs, err
	})
	r.requests(jobs, func(i int) [][]string {
		job := r.spreadKey(fmt.Sprint("job", first+i))
		return [][]string{{"HSET", job, "task", "mail"}, {"LPUSH", waiting, job}}
	})
	wait()
	require.Zero(r, r.do("EXISTS", waiting, active).Int)
}

// Each client takes a job after it has added one that is due, so it always finds one. No job runs twice or early.
func queueWithDelay(r *trial) {
	const micros = `
		local now = redis.call('TIME')
		local function after(seconds) return (now[1] + seconds) .. string.format('%06d', now[2]) end `
	const add = micros + "redis.call('ZADD', KEYS[1], after(0), 'due' .. ARGV[1], after(3600), 'later' .. ARGV[1])"
	const take = micros + `
		local job = redis.call('ZRANGEBYSCORE', KEYS[1], 0, after(0), 'LIMIT', 0, 1)[1]
		if job then redis.call('ZREM', KEYS[1], job) end
		return job`
	var want, taken []string
	for i, replies := range r.requests(patternRequests, func(i int) [][]string {
		return [][]string{{"EVAL", add, "1", r.key("jobs"), strconv.Itoa(i)}, {"EVAL", take, "1", r.key("jobs")}}
	}) {
		want, taken = append(want, fmt.Sprint("due", i)), append(taken, string(replies[1].Text))
	}
	require.ElementsMatch(r, want, taken)
}

// Writers increment the data and then the flag. A client that reads the flag first never finds older data.
func flagAfterData(r *trial) {
	keys, requests := 4, patternRequests
	if len(r.addresses) == 1 && !r.sharded && r.batch*r.clients > 1 {
		keys, requests = 60, 500 // within one server, a wrong order lasts only for microseconds
	}
	var writes, reads [][]string
	for i := range keys { // the last one is the flag
		name := strconv.Itoa(i)
		writes = append(writes, []string{"INCR", r.spreadKey(name)})
		reads = slices.Insert(reads, 0, []string{"GET", r.spreadKey(name)})
	}
	var written atomic.Bool
	wait := r.observe(func(c *proctest.Client) (bool, error) {
		got, err := sendPipeline(c, reads...)
		if !slices.IsSortedFunc(got, func(a, b resp.Value) int { return integerOf(a) - integerOf(b) }) {
			err = fmt.Errorf("the flag and the data, from the last write to the first, are %v", got)
		}
		return written.Load(), err
	})
	r.requests(requests, func(int) [][]string { return writes })
	written.Store(true)
	wait()
	require.Equal(r, requests, integerOf(r.do(reads[0]...)))
}
