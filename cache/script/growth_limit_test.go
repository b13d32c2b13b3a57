package script

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/cache"
)

// bind gives the next scripts a bound. They run a millisecond later, so that the engine asks for it.
func (s *server) bind(bound cache.Mebibytes) {
	s.store.Bound = func(*cache.Space) cache.Mebibytes { return bound }
	s.now++
}

// repeatWithin runs the body of a loop on a server whose scripts may add 2 MiB.
func repeatWithin(rounds, body string) (reply string, s *server) {
	s = newServer()
	s.bind(2)
	const head = `local call, page = redis.call, ('x'):rep(1000)
		for i = 1, 20 do call('HSET', 'hash', i, page) call('ZADD', 'zset', i, page .. i) end
		for i = 1, ARGV[1] do `
	return s.eval(2, head+body+" end return 'done'", "0", rounds), s
}

func TestAScriptEndsWhenItHasAddedItsBound(t *testing.T) {
	simtest.Slow(t)
	for body, rounds := range map[string]string{
		`call('RPUSH', 'list', page)`:                            "5000",
		`pcall(redis.pcall, 'SET', i, page)`:                     "5000",
		`call('APPEND', 'text', page)`:                           "5000",
		`call('XADD', 'stream', '*', 'f', page)`:                 "5000",
		`call('JSON.SET', i, '$', '"' .. page .. '"')`:           "5000",
		`call('SADD', 'set', i)`:                                 "200000",
		`call('SETRANGE', 'text', 20e6, 'x')`:                    "1",
		`call('BF.RESERVE', i, 0.01, 20000)`:                     "300",
		`call('COPY', 'hash', i, 'DB', 1)`:                       "300",
		`call('ZRANGESTORE', i, 'zset', 0, -1)`:                  "300",
		`call('COPY', 'hash', 'new') call('RENAME', 'new', i)`:   "300",
		`call('COPY', 'hash', i) call('MOVE', i, 1)`:             "300",
		`call('HSET', 'hash', i, page) call('SWAPDB', 0, 1)`:     "5000",
		`call('MSET', i, page, 'a', page) call('DEL', 'a', 'a')`: "5000",
	} {
		reply, s := repeatWithin(rounds, body)
		assert.Contains(t, reply, "script ended: it would add more than 2 MiB", body)
		assert.Less(t, s.space.Live(), 5<<20, body)
		assert.Equal(t, "+OK\r\n", s.eval(2, "return redis.call('SET', 'next', ('x'):rep(5e5))", "0"), body)
	}
}

func TestAScriptMayRewriteMoreThanItsBound(t *testing.T) {
	for body, rounds := range map[string]string{
		`call('SET', i % 900, page)`:                                          "5000",
		`call('SET', i, page) call('DEL', i)`:                                 "5000",
		`call('HSET', 'hash', i % 900, page)`:                                 "5000",
		`call('LPUSH', 'list', page) call('LTRIM', 'list', 0, 500)`:           "5000",
		`call('XADD', 'stream', 'MAXLEN', 100, '*', 'f', page)`:               "5000",
		`call('SETBIT', 'bits', 4e6 - i, 1)`:                                  "300",
		`call('ZUNIONSTORE', 'new', 1, 'zset') call('RENAME', 'new', 'zset')`: "300",
	} {
		reply, _ := repeatWithin(rounds, body)
		assert.Equal(t, "$4\r\ndone\r\n", reply, body)
	}
}

func TestAScriptFromALogIgnoresTheBoundOfItsReplica(t *testing.T) {
	_, s := repeatWithin("0", "")
	s.store.Logged.Store(true)
	assert.Equal(t, ":3000001\r\n", s.eval(2, "return redis.call('SETRANGE', 'text', 3e6, 'x')", "0"))
}

func TestAScriptMayStoreItsArgumentsBeyondItsBound(t *testing.T) {
	_, s := repeatWithin("0", "")
	assert.Equal(t, "+OK\r\n", s.eval(2, "return redis.call('SET', 'k', ARGV[1])", "0", strings.Repeat("x", 8<<20)))
}

func TestAtTheCeilingTheRetriesOfAnEndlessScriptAddLittle(t *testing.T) {
	const pushes = "for i = 1, ARGV[1] do redis.call('RPUSH', 'list', ARGV[2]) end return 1"
	page := strings.Repeat("x", 4000)
	s := newServer()
	s.bind(1)
	for range 10 {
		assert.Contains(t, s.eval(2, pushes, "0", "1e9", page), "script ended")
	}
	assert.Less(t, s.space.Live(), 1<<20)
	assert.Equal(t, ":1\r\n", s.eval(2, pushes, "0", "1", page))
}

func TestTheCeilingRefusesScriptsOnlyInEntriesOfLevel9(t *testing.T) {
	for text, want := range map[string]string{
		"redis.call('INCR', KEYS[1]) return redis.call('EXPIRE', KEYS[1], 60)":       ":1",
		"redis.call('HINCRBY', KEYS[1], 'me', -1) return redis.call('DEL', KEYS[1])": ":1",
		"return redis.call('SETEX', KEYS[1], 600, ('x'):rep(1000))":                  "+OK",
		"-- one for each user\nreturn redis.call('INCR', KEYS[1])":                   ":1",
		"--[[ counts\nfor a while ]] return redis.call('INCR', KEYS[1])":             ":1",
		"return redis.call('HINCRBY', KEYS[1], 'pushes', 1)":                         ":1",
		"--[==[ counts\nfor a while ]==] return redis.call('INCR', KEYS[1])":         ":1",
		`return redis.call('HINCRBY', KEYS[1], "wait \"for\" it", 1)`:                ":1",
		"redis.call('HINCRBY', KEYS[1], 'me', -1) for i = 1, 2 do end return 1":      ":1",
		"redis.call('DECR', KEYS[1]) return redis.call('RPUSH', 'waiters', 1)":       ":1",
		"redis.call('INCRBY', KEYS[1], 1) return redis.call('RPUSH', 'q', 1)":        errCeiling,
		"redis.call('INCR', 'a--b') redis.call('LPUSH', 'q', 1)":                     errCeiling,
		"--[[ a ]] redis.call('INCR', 'id') redis.call('lpush', 'q', 1) --[[ b ]]":   errCeiling,
		"for i = 1, 9 do redis.call('SET', i, 'v') end":                              errCeiling,
		"return redis.call('RPUSH', KEYS[1], 'job')":                                 errCeiling,
		"redis.call('ZADD', 'workers', 1, 'me') return redis.call('LPOP', 'q')":      errCeiling,
		"redis.call('HSET', 'job', 'done', 1) redis.call('XADD', 'e', '*', 1, 1)":    errCeiling,
	} {
		s := newServer()
		s.bind(1)
		assert.NotRegexp(t, "^-", s.eval(2, text, "1", "k"), text)
		assert.NotRegexp(t, "^-", newServer().apply(&cache.Call{Level: 10, Bound: 1}, text, "k"), text)
		reply := strings.TrimPrefix(newServer().apply(&cache.Call{Level: 9, Bound: 1}, text, "k"), "-")
		assert.True(t, strings.HasPrefix(reply, want), "%s: %s", text, reply)
	}
}

func TestAtTheCeilingAScriptMayStoreALargeResultTwice(t *testing.T) {
	const finish = `redis.call('HSET', 'job', 'result', ARGV[1]) redis.call('XADD', 'events', '*', 'result', ARGV[1])
		return redis.call('ZADD', 'completed', 1, 'job')`
	s := newServer()
	s.bind(1)
	assert.Equal(t, ":1\r\n", s.eval(2, finish, "0", strings.Repeat("x", 500_000)))
}

func TestAnOverdrawnEntryRunsOnlyScriptsThatAddLittle(t *testing.T) {
	s, tally := newServer(), new(cache.Tally)
	run := func(text string) string { return s.apply(&cache.Call{Level: 10, Bound: 2, Tally: tally}, text) }
	run("redis.call('RPUSH', 'waiting', ('x'):rep(1e5))")
	for range 40 {
		run("redis.call('SET', redis.call('INCR', 'n'), ('x'):rep(1e6))")
	}
	assert.Less(t, s.space.Live(), 25<<20)
	assert.Equal(t, ":1\r\n", run(`redis.call('ZADD', 'workers', 1, 'me')
		return redis.call('RPUSH', 'active', redis.call('LPOP', 'waiting'))`))
}

func TestTheKeysAndTheValuesOfAScriptShareItsBound(t *testing.T) {
	const text = `local page, all = ('x'):rep(1e5), {}
		for i = 1, ARGV[1] do all[i] = page .. i end
		for i = 1, ARGV[2] do redis.call('RPUSH', 'list', page .. i) end
		return 'done'`
	for _, tt := range []struct{ values, elements, want string }{
		{"250", "0", "done"}, {"0", "190", "done"}, {"400", "0", "too little free"}, {"320", "190", "too little free"},
	} {
		s := newServer()
		s.bind(20)
		assert.Contains(t, s.eval(2, text, "0", tt.values, tt.elements), tt.want, "%+v", tt)
	}
}

func TestSpareMemoryServesTheValuesOfAScriptButNotItsKeys(t *testing.T) {
	s := newServer()
	s.bind(2)
	s.store.Spare = func(*cache.Space) cache.Mebibytes { return 40 }
	const keeps = "local page, all = ('x'):rep(1e5), {} for i = 1, ARGV[1] do all[i] = page .. i end return #all"
	assert.Equal(t, ":300\r\n", s.eval(2, keeps, "0", "300"))
	assert.Contains(t, s.eval(2, keeps, "0", "500"), "too little free")
	for _, stores := range []string{
		"local v = ('x'):rep(1e7) redis.call('MSET', 'a', v, 'b', v, 'c', v, 'd', v)",
		"for i = 1, 100 do redis.call('SET', i, ('x'):rep(1e5)) end",
	} {
		assert.Contains(t, s.eval(2, stores, "0"), "more than 2 MiB")
		assert.Less(t, s.space.Live(), 5<<20)
	}
}

func TestAStringThatDoublesNeedsRoomForItsBuffer(t *testing.T) {
	s := newServer()
	s.bind(12) // 28 MiB with the spare memory
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	assert.Contains(t, s.eval(2, "local s = 'x' while true do s = s .. s end", "0"), "too little free")
	runtime.ReadMemStats(&after)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(45<<20))
}

func TestGarbageAndOverwrittenFieldsDoNotCountTowardsTheBound(t *testing.T) {
	reply, _ := repeatWithin("600", `local long = page:rep(100) call('HSET', 'hash', 1, long .. i)
		call('ZUNIONSTORE', 'new', 1, 'zset')`)
	assert.Equal(t, "$4\r\ndone\r\n", reply)
}

func TestAShortScriptNeedsRoomToAppendToAHugeString(t *testing.T) {
	s := newServer()
	s.eval(2, "redis.call('SETRANGE', 'huge', 70e6, 'x') redis.call('SETRANGE', 'long', 5e6, 'x')", "0")
	s.bind(2)
	assert.Contains(t, s.eval(2, "return redis.call('APPEND', 'huge', 'x')", "0"), "script ended")
	assert.Equal(t, ":5000002\r\n", s.eval(2, "return redis.call('APPEND', 'long', 'x')", "0"))
}

func TestAShortAdditionToAHugeStringNeedsRoomForOnlyOneCopy(t *testing.T) {
	s := newServer()
	s.eval(2, "redis.call('SETRANGE', 'huge', 70e6, 'x')", "0")
	s.bind(100)
	assert.Equal(t, ":70000002\r\n", s.eval(2, "return redis.call('APPEND', 'huge', 'x')", "0"))
	const repeats = "for i = 1, 100 do redis.call('APPEND', 'huge', string.rep('x', 1e6)) end"
	assert.Contains(t, s.eval(2, repeats, "0"), "script ended")
}

func TestTheReadsOfAScriptCountTowardsItsBound(t *testing.T) {
	simtest.Slow(t)
	s := newServer()
	s.eval(2, `local page = ('x'):rep(1e4)
		for i = 1, 4000 do redis.call('ZADD', 'zset', i, page .. i) end redis.call('HSET', 'hash', 'f', page)`, "0")
	s.bind(2)
	for _, arguments := range []string{
		`'ZRANGE', 'zset', 0, -1`, `'ZUNION', 1, 'zset'`, `'SORT_RO', 'zset', 'ALPHA', 'LIMIT', 0, 1`, `'DUMP', 'zset'`,
		`'HRANDFIELD', 'hash', -20000, 'WITHVALUES'`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		assert.Contains(t, s.eval(2, "redis.pcall("+arguments+")", "0"), "script ended", arguments)
		runtime.ReadMemStats(&after)
		assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(30<<20), arguments)
	}
	assert.Equal(t, ":100\r\n", s.eval(2, "return #redis.call('ZRANGE', 'zset', 1, 100)", "0"))
}
