package session

import (
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// fillContainer stores the numbers below n with SADD, RPUSH, HSET or ZADD. Each is its own value or score.
func (do sweptServer) fillContainer(command, key string, n int) {
	args := []string{command, key}
	for i := range n {
		args = append(args, strconv.Itoa(i))
		if command == "HSET" || command == "ZADD" {
			args = append(args, strconv.Itoa(i))
		}
	}
	do(args...)
}

func TestTheCostOfASweepDoesNotGrowWithItsValues(t *testing.T) {
	const keys = 12
	for _, tt := range []struct{ fill, body, result, want string }{
		{"SADD", "n = n + redis.call('SREM', k, 7, 8, 7, 'x')", "n", ":24"},
		{"SADD", "if n < 5 then n = n + redis.call('SREM', k, 7) end", "n", ":5"},
		{"SADD", "redis.call('SREM', k, 7) if redis.call('SCARD', k) > 0 then n = n + 1 end", "n", ":12"},
		{"HSET", "if redis.call('TYPE', k).ok == 'hash' then n = n + redis.call('HDEL', k, 7) end", "n", ":12"},
		{"HSET", "if redis.call('HGET', k, 7) == '7' then n = n + redis.call('EXPIRE', k, 9) end", "n", ":12"},
		{"ZADD", "n = n + redis.call('ZREMRANGEBYSCORE', k, '-inf', 2)", "n .. ' gone'", `"36 gone"`},
		{"RPUSH", "n = n + math.min(1, redis.call('LLEN', k))", "n", ":12"},
	} {
		for _, prefix := range []string{"c:", "job:"} {
			allocated := func(elements int) uint64 {
				w := newSweepWorld(t)
				for i := range keys {
					sweptServer(w.value).fillContainer(tt.fill, prefix+strconv.Itoa(i), elements)
				}
				text := findKeys + guardKeys + "for _, k in ipairs(all) do " + tt.body + " end return " + tt.result
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				assert.Equal(t, tt.want, w.eval(text, prefix+"*"), tt.body)
				runtime.ReadMemStats(&after)
				return after.TotalAlloc - before.TotalAlloc
			}
			small := allocated(1000)
			assert.Less(t, allocated(8000), small*3/2, "%s in %s*", tt.body, prefix)
		}
	}
}

func TestASweepSparesALargeKeyOnlyIfAnAnswerHasChanged(t *testing.T) {
	const trim = "for _, k in ipairs(all) do n = n + redis.call('ZREMRANGEBYSCORE', k, 0, 9) end return n .. ' gone'"
	for change, want := range map[string][2]string{
		"ZADD c:1 5000 new": {`^"30 gone"`, ":991"},
		"ZADD c:1 5 new":    {"^-UNKNOWN .*has changed a key", ":1001"},
	} {
		w := newSweepWorld(t)
		for i := range 3 {
			sweptServer(w.value).fillContainer("ZADD", "c:"+strconv.Itoa(i), 1000)
		}
		w.before["write"] = func() { w.other(change) }
		assert.Regexp(t, want[0], w.eval(findKeys+trim, "c:*"))
		assert.Equal(t, want[1], w.other("ZCARD c:1"))
	}
}

func TestASweepInTheHomeWritesNothingBeforeItReachesAnotherSlot(t *testing.T) {
	w := newSweepWorld(t)
	sweptServer(w.value).fillContainer("SADD", "room", 1000)
	const leave = findKeys +
		"if all[1] and redis.call('SREM', all[1], 7) == 1 then return redis.call(ARGV[2], 'c:1') end"
	w.other("SET c:1 1")
	assert.Contains(t, w.eval(leave, "room", "INCR"), "nothing has changed")
	assert.Equal(t, ":1", w.eval(leave, "room", "DEL"))
	assert.Equal(t, ":999 :1", w.other("SCARD room / DBSIZE"))
}

// containerCommands has the arguments of commands for a key k, which is number i in its list.
var containerCommands = map[string][]string{
	"SADD": {"'SREM', k, 1", "'SREM', k, 1, 2, 2, 'x'", "'SREM', k, i", "'SCARD', k", "'SISMEMBER', k, 1",
		"'SMISMEMBER', k, 2, 'x'"},
	"HSET": {"'HDEL', k, 1", "'HDEL', k, 2, 1, 'x'", "'HDEL', k, 'long'", "'HLEN', k", "'HGET', k, 1", "'HGET', k, i",
		"'HMGET', k, 2, 'x'", "'HEXISTS', k, 2"},
	"ZADD": {"'ZREM', k, 0, 'x'", "'ZREM', k, 1", "'ZREMRANGEBYSCORE', k, 0, '(3'", "'ZREMRANGEBYSCORE', k, 0, 'inf'",
		"'ZREMRANGEBYSCORE', k, 0, 'x'", "'ZREMRANGEBYLEX', k, '-', '+'", "'ZCARD', k", "'ZSCORE', k, 1",
		"'ZCOUNT', k, 0, '(3'", "'ZRANGE', k, 0, 1, 'WITHSCORES'", "'ZREVRANGE', k, 0, 0", "'ZRANGEBYSCORE', k, 2, 200"},
	"RPUSH": {"'LLEN', k", "'LINDEX', k, -1", "'LINDEX', k, 'x'", "'LRANGE', k, 0, 2", "'STRLEN', k", "'XLEN', k"},
	"":      {"'EXISTS', k", "'TYPE', k", "'DEL', k", "'EXPIRE', k, 5000", "'PERSIST', k", "'KEYS', k"},
}

func TestGeneratedSweepsOfLargeValuesAgreeWithOneServer(t *testing.T) {
	const describe = `local k = KEYS[1] return {redis.pcall('SCARD', k), redis.pcall('HLEN', k), redis.pcall('ZCARD', k),
		math.ceil(redis.call('TTL', k) / 1000)}`
	c, w := newWorld().connect(), newSweepWorld(t)
	one := func(args ...string) resp.Value {
		v, _, err := resp.Decode([]byte(c.do(request(args...))))
		require.NoError(t, err)
		return v
	}
	for seed := range simtest.Rounds(600) {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		draw := func(from ...string) string { return from[r.IntN(len(from))] }
		fill, prefix := draw("SADD", "HSET", "ZADD", "ZADD", "RPUSH"), draw("c:", "c:", "job:")
		text := findKeys + draw("", "", "", "redis.setresp(3) ") +
			"local got = {} table.sort(all) for i, k in ipairs(all) do "
		for range 1 + r.IntN(4) {
			text += "if " + draw("true", "true", "n < 3") + " then got[#got + 1] = redis.pcall(" +
				draw(containerCommands[draw(fill, fill, "")]...) + ") n = n + (tonumber(got[#got]) or 0) end\n"
		}
		text += "end return " + draw("cjson.encode(got)", "cjson.encode(got)", "n")
		run := func(do sweptServer) []string {
			do("FLUSHALL")
			for i, elements := range []int{600, 3, 601} {
				do.fillContainer(fill, prefix+strconv.Itoa(i), elements)
			}
			do("HSET", prefix+"3", "long", strings.Repeat("x", 2000))
			do("SET", prefix+"4", strings.Repeat("x", 2000), "EX", "1000")
			replies := []string{do("EVAL", text, "0", prefix+"*").String()}
			for i := range 5 {
				replies = append(replies, do("EVAL", describe, "1", prefix+strconv.Itoa(i)).String())
			}
			return replies
		}
		require.Equal(t, run(one), run(w.value), "%s*: %s", prefix, text)
	}
}
