package session

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// sweepParts has the alternatives for each part of a sweep. Those that begin with ! may be refused outside the home.
var sweepParts = [][]string{
	{"", "", "redis.call('SELECT', 1)", "redis.setresp(3)"},
	{
		"all = redis.call('KEYS', p .. '*')",
		"all = redis.call('KEYS', p .. '1*') scan('MATCH', p .. '2*')",
		"scan('MATCH', p .. '*', 'COUNT', 3)",
		"scan('MATCH', p .. '*', 'TYPE', 'hash')",
	},
	{"table.sort(all)", "table.sort(all, function(a, b) return a > b end)"},
	{"", "", "", "if #all > 10 then return -1 end", "if #all < 8 then return redis.error_reply('FEW keys') end"},
	{"for i, k in ipairs(all) do if"},
	{
		"true", "true", "n < 5", "i > 3",
		"redis.call('TTL', k) == -1",
		"redis.call('TYPE', k).ok == 'string' and redis.call('GET', k) % 2 == 0",
		"redis.pcall('HGET', k, 'a') == '3'",
		"redis.call('GET', k) ~= '1'",
		"redis.call('EXISTS', k .. '0') == 0",
		"i <= tonumber(redis.call('GET', 'limit'))",
	},
	{"then done[#done + 1] = k"},
	{
		"n = n + redis.call('DEL', k)",
		"n = n + redis.call('UNLINK', k, k, k .. '1')",
		"n = n + redis.call('EXPIRE', k, 5000)",
		"n = n + redis.call('EXPIRE', k, 0, 'NX')",
		"n = n + redis.call('PERSIST', k) + redis.call('PERSIST', k)",
		"n = n + (tonumber(redis.pcall('GETDEL', k)) or 0)",
		"if redis.pcall('HDEL', k, 'a', 'c') == 1 then n = n + redis.call('HLEN', k) end",
		"n = n + 1",
		"n = n + redis.call('PERSIST', k) + redis.call('EXPIRE', k, 5000)",
		"!redis.call('DEL', k) n = redis.call('RPUSH', 'waiting', k)",
		"!redis.call('RENAME', k, k .. '0')",
	},
	{"end end"},
	{
		"", "", "", "", "redis.call('DEL', 'limit')", "n = n + #redis.call('KEYS', p .. '*')",
		"redis.call('SELECT', 1) redis.call('DEL', p .. 2)", "!redis.call('INCR', 'limit')",
	},
	{
		"return n", "return n", "", "return n > 0", "return done", "return done[1]", "return n .. ' of ' .. #all",
		"return {#all, {n, 'x'}}", "return redis.status_reply('DONE')", "return redis.error_reply('LATE ' .. n)",
	},
}

// drawSweep returns a script that takes the prefix of its keys, and reports whether it needs one slot.
func drawSweep(r *rand.Rand) (text string, needsSlot bool) {
	text = `local p, n, all, done = ARGV[1], 0, {}, {}
		local function scan(...)
			local at = '0'
			repeat
				local page = redis.call('SCAN', at, ...)
				for _, k in ipairs(page[2]) do all[#all + 1] = k end
				at = page[1]
			until at == '0'
		end`
	for _, alternatives := range sweepParts {
		part, marked := strings.CutPrefix(alternatives[r.IntN(len(alternatives))], "!")
		text += "\n" + part
		needsSlot = needsSlot || marked
	}
	return text, needsSlot
}

// sweptServer returns the reply to a command.
type sweptServer func(args ...string) resp.Value

// fill replaces all keys by n strings and hashes in each of two databases.
func (do sweptServer) fill(prefix string, n int) {
	do("FLUSHALL")
	for _, db := range []string{"1", "0"} {
		do("SELECT", db)
		do("SET", "limit", "4")
		for i := range n {
			value := strconv.Itoa(i)
			if i%4 == 3 {
				do("HSET", prefix+value, "a", value, "b", db)
			} else {
				do("SET", prefix+value, value)
			}
			if i%3 == 0 {
				do("EXPIRE", prefix+value, "1000")
			}
		}
	}
}

// content describes all keys, with their TTLs in thousands of seconds.
func (do sweptServer) content() (all []string) {
	const describe = `local k = KEYS[1]
		return {redis.pcall('GET', k), redis.pcall('HMGET', k, 'a', 'b'), redis.pcall('LRANGE', k, 0, -1),
			math.ceil(redis.call('TTL', k) / 1000)}`
	for _, db := range []string{"1", "0"} {
		do("SELECT", db)
		for _, key := range do("KEYS", "*").List {
			all = append(all, db+key.String()+do("EVAL", describe, "1", string(key.Text)).String())
		}
	}
	slices.Sort(all)
	return all
}

// compareSweeps checks that generated sweeps have the reply and the effect in 12 shards that they have in one server.
func compareSweeps(t *testing.T, one sweptServer) {
	w := newSweepWorld(t)
	sharded := sweptServer(w.value)
	ways := map[string]int{}
	for seed := range simtest.Rounds(1500) {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		text, needsSlot := drawSweep(r)
		prefix, keys := []string{"c:", "c:", "job:"}[r.IntN(3)], []int{0, 1, 7, 24, 24}[r.IntN(5)]
		one.fill(prefix, keys)
		sharded.fill(prefix, keys)
		got := w.eval(text, prefix)
		if needsSlot && prefix == "c:" && strings.Contains(got, "nothing has changed") {
			ways["refused"]++
		} else {
			require.Equal(t, one("EVAL", text, "0", prefix).String(), got, "%d keys %s*: %s", keys, prefix, text)
			ways[w.anchors[len(w.anchors)-1]]++
		}
		require.Equal(t, one.content(), sharded.content(), "%d keys %s*: %s", keys, prefix, text)
	}
	t.Log(ways)
	require.Len(t, ways, 5, "each way to end a sweep occurs")
}

func TestGeneratedSweepsAgreeWithOneServer(t *testing.T) {
	c := newWorld().connect()
	compareSweeps(t, func(args ...string) resp.Value {
		v, _, err := resp.Decode([]byte(c.do(request(args...))))
		require.NoError(t, err)
		return v
	})
}
