package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// fillContainers creates a hash, two sets, a list and a sorted set, each with n elements of the form e:123.
func fillContainers(tc *testClient, n int) {
	for i := range n {
		e := "e:" + strconv.Itoa(i)
		tc.do("HSET", "h", e, "0123456789")
		tc.do("SADD", "s", e)
		tc.do("SADD", "i", strconv.Itoa(i))
		tc.do("RPUSH", "l", e)
		tc.do("ZADD", "z", strconv.Itoa(i), e)
	}
}

var hotContainerCommands = []string{
	"HSET h e:1 v", "HSET h e:1 0123456789", "HSET h new v", "HGET h e:3", "HGET h none", "HMGET h e:1 e:2 none", "HDEL h e:4", "HEXISTS h e:5", "HINCRBY h n 1",
	"HGETALL h", "HLEN h", "SADD s e:1", "SADD s new", "SADD i 1", "SADD i 1000000", "SREM s e:1", "SREM i 2", "SISMEMBER s e:3", "SISMEMBER i 3", "SPOP s", "SPOP i",
	"SRANDMEMBER s", "SRANDMEMBER i", "SCARD s", "SMEMBERS s",
	"LPUSH l 0123456789", "RPUSH l 12345", "LPOP l", "RPOP l", "LPOP l 5", "LINDEX l 50", "LSET l 50 x", "LINSERT l AFTER e:9 x", "LREM l 1 e:50", "LPOS l e:9", "LRANGE l 0 -1", "LLEN l",
	"LMOVE l l LEFT RIGHT", "RPOPLPUSH l l2", "LTRIM l 1 -1",
	"ZADD z 5 e:1", "ZADD z 5.5 new", "ZADD z 1 e:1 2 e:2 3 e:3", "ZADD z GT CH 99999 e:1", "ZINCRBY z 1 e:5", "ZSCORE z e:7", "ZSCORE z none", "ZMSCORE z e:1 none",
	"ZCARD z", "ZRANK z e:9", "ZREVRANK z e:9", "ZREM z e:4", "ZRANGE z 0 9 WITHSCORES", "ZRANGE z (5 9 BYSCORE", "ZRANGEBYSCORE z 5 50 LIMIT 0 10", "ZREVRANGE z 0 9",
	"ZCOUNT z 5 10", "ZPOPMIN z", "ZPOPMAX z 2", "ZMPOP 2 z none MIN", "ZREMRANGEBYRANK z 0 0", "ZRANDMEMBER z", "ZSCAN z 0",
}

func TestHotContainerCommandsAllocateNothing(t *testing.T) { // types:T18
	sizes := []int{100, 1500}
	if simtest.Short() {
		sizes = sizes[:1]
	}
	for _, n := range sizes {
		for _, line := range hotContainerCommands {
			tc := newTestClient(t)
			fillContainers(tc, n)
			c := tc.prepared(line)
			c.Reply.Buf = make([]byte, 0, 1<<20)
			assert.Zero(t, testing.AllocsPerRun(200, func() {
				c.Reply.Reset()
				c.Seed++
				tc.all.Do(c)
			}), "%s with %d elements", line, n)
		}
	}
}

// BenchmarkContainers runs commands in batches of 16 with different elements. Select a size and a command with
// -bench 'Containers/^100$/LPUSH'.
func BenchmarkContainers(b *testing.B) {
	for _, n := range []int{5, 100, 500, 1_000_000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			tc := newTestClient(b)
			fillContainers(tc, n)
			for _, line := range []string{"HGET h e:%d", "HSET h e:%d 9876543210", "SISMEMBER s e:%d", "SADD s e:%d", "SISMEMBER i %d", "LPUSH l e:%d", "RPOP l",
				"ZSCORE z e:%d", "ZADD z 5 e:%d", "ZINCRBY z 1 e:%d", "ZRANK z e:%d", "ZRANGE z %d 5"} {
				b.Run(strings.Join(strings.Fields(line)[:2], ""), func(b *testing.B) { benchmarkElements(b, tc, line, n) })
			}
		})
	}
}

// benchmarkElements runs a command with the numbers of n elements.
func benchmarkElements(b *testing.B, tc *testClient, line string, n int) {
	const depth = 16
	var calls [4096]*Call
	for i := range calls {
		calls[i] = tc.prepared(strings.Replace(line, "%d", strconv.Itoa((i*7919)%n), 1))
		require.NotNil(b, calls[i])
	}
	var batch Batch
	at := 0
	defer cpuTime(b)(b.N)
	for i := 0; i < b.N; i += depth {
		batch.Reset()
		for range depth {
			c := calls[at]
			at = (at + 1) % len(calls)
			c.Reply = nil
			batch.Add(c)
		}
		tc.all.Run(&batch)
	}
}

// BenchmarkSmallHashes runs commands in batches of 16 for a million hashes with 5 fields.
func BenchmarkSmallHashes(b *testing.B) { // types:T22
	const hashes = 1_000_000
	tc := newTestClient(b)
	for i := range hashes {
		tc.do("HSET", "user:"+strconv.Itoa(i), "name", "e0123456789", "age", "42", "city", "Hamburg", "seen", "1700000000", "visits", "7")
	}
	for _, line := range []string{"HGET user:%d city", "HSET user:%d seen 1700000001", "HINCRBY user:%d visits 1"} {
		b.Run(strings.Fields(line)[0], func(b *testing.B) { benchmarkElements(b, tc, line, hashes) })
	}
}
