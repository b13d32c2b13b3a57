package script

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// server runs scripts on a keyspace of its own.
type server struct {
	space *cache.Space
	store *Store
	now   cache.Millis
	marks cache.Marks // of its calls
	level uint8       // likewise
	full  bool        // see cache.Call.Full
}

func newServer() *server {
	keyspace := cache.NewKeyspace(cache.Layout{Shards: 4, Owners: 1, Databases: 16})
	s := &server{space: keyspace.All(), store: NewStore(newTable()), now: 1_000_000}
	*s.space.Attachment(new(cache.Call)) = NewEngine(s.store, false)
	return s
}

// eval returns the raw reply to EVAL.
func (s *server) eval(proto int8, args ...string) string {
	c := cache.Call{Cmd: s.store.Table.Lookup([]byte("eval")), Now: s.now, Seed: 1, Marks: s.marks, Level: s.level, Full: s.full, Reply: &resp.Reply{Proto: proto}}
	for _, arg := range append([]string{"EVAL"}, args...) {
		c.Args = append(c.Args, []byte(arg))
	}
	n, _ := c.Cmd.CountKeys(c.Args)
	for _, key := range c.Args[3 : 3+n] {
		c.Keys = append(c.Keys, s.space.Layout().Key(key))
	}
	s.space.Do(&c)
	return string(c.Reply.AppendTo(nil))
}

func TestScriptsWriteIntoTheLog(t *testing.T) {
	s := newServer()
	var lines []string
	s.store.Log = func(level int, text string) { lines = append(lines, string(rune('0'+level))+" "+text) }
	assert.Equal(t, "$-1\r\n", s.eval(2, "redis.log(redis.LOG_WARNING, 'disk', 95, '%') redis.log(0, 'x')", "0"))
	assert.Equal(t, []string{"3 disk 95 %", "0 x"}, lines)
}

// Some applications put their arguments into the text, so each call has a script of its own.
func TestTheStoreLimitsTheNumberOfScripts(t *testing.T) {
	simtest.Slow(t)
	store := NewStore(newTable())
	for i := range maxScripts + 1 {
		_, err := store.Load(fmt.Append(nil, "return ", i))
		require.NoError(t, err)
	}
	scripts, _ := store.Size()
	assert.Equal(t, maxScripts/2+1, scripts)
	assert.EqualValues(t, maxScripts/2, store.Evicted())
}

func TestAScriptReadsAndWritesKeys(t *testing.T) {
	s := newServer()
	assert.Equal(t, ":3\r\n", s.eval(2, "redis.call('RPUSH', KEYS[1], 'a', 'b') return redis.call('RPUSH', KEYS[1], ARGV[1])", "1", "list", "c"))
	assert.Equal(t, "*2\r\n$1\r\na\r\n$1\r\nc\r\n", s.eval(2, "local l = redis.call('LRANGE', 'list', 0, -1) return {l[1], l[3]}", "0"))
	assert.Contains(t, s.eval(2, "return redis.call('GET', 'list')", "0"), "-WRONGTYPE ")
}

// Replicas have run other scripts before.
func TestEarlierScriptsDoNotChangeAResult(t *testing.T) {
	s := newServer()
	const text = "local t, all = {}, '' for i = 1, 5 do t[{}] = i end for _, i in pairs(t) do all = all .. i end return all .. tostring({}) .. tostring(pairs)"
	first := s.eval(2, text, "0")
	assert.Contains(t, first, "table: 0x")
	for range 5 {
		s.eval(2, "return #{{}}", "0")
		assert.Equal(t, first, s.eval(2, text, "0"))
	}
}

func TestAStoreForgetsItsScripts(t *testing.T) {
	s := newServer().store
	script, err := s.Load([]byte("return 1"))
	assert.NoError(t, err)
	for range 2 {
		assert.Same(t, script, s.Find([]byte(strings.ToUpper(script.Digest))))
	}
	s.Flush()
	assert.Nil(t, s.Find([]byte(script.Digest)))
}

func TestNothingRemainsOfKeysAndArguments(t *testing.T) {
	s := newServer()
	s.eval(2, "return #KEYS", "1", "a", "b")
	e := (*s.space.Attachment(new(cache.Call))).(*Engine)
	assert.True(t, e.state.Globals().Field("KEYS").IsNil())
	assert.True(t, e.state.Globals().Field("ARGV").IsNil())
}

func TestAnEngineKeepsNoMemoryOfItsScripts(t *testing.T) {
	simtest.Slow(t)
	s := newServer()
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	s.eval(2, "return 1", "0")
	before := heap()
	for _, text := range []string{
		"local t = {} for i = 1, 100 do t[i] = ('x'):rep(100000) .. i end return #table.concat(t)",
		"local t = {('x'):rep(1e7)} local function f(n) if n == 0 then return #t[1] end return 1 + f(n - 1) end return f(1000)",
		"return #redis.sha1hex(ARGV[1])",
		"redis.call('SET', 'k', ARGV[1]) local v = redis.call('GET', 'k') redis.call('DEL', 'k') return #v",
	} {
		assert.Contains(t, s.eval(2, text, "0", strings.Repeat("x", 10_000_000)), ":")
		for s.space.Free() {
		}
		assert.Less(t, heap()-before, 2_000_000, text)
	}
}

// newMember returns a server whose scripts run as in a cluster. Its keys {a}0 to {a}19 are in another shard than {b}0.
func newMember() *server {
	s := newServer()
	s.eval(2, "for i = 0, 19 do redis.call('SET', '{a}' .. i, i) end redis.call('SET', '{b}0', 0)", "0")
	*s.space.Attachment(new(cache.Call)) = NewEngine(s.store, true)
	s.store.Logged.Store(true)
	return s
}

func TestInAClusterAScriptChangesOnlyItsShard(t *testing.T) {
	for _, command := range []string{"'FLUSHALL'", "'FLUSHDB'", "'SWAPDB', 0, 1", "'MOVE', '{a}0', 1", "'COPY', '{a}0', '{a}1', 'DB', 1"} {
		s := newMember()
		if strings.Contains(command, "{a}0") {
			s.level = 3 // below level 4 a cluster has only database 0
		}
		assert.Contains(t, s.eval(2, "return redis.call("+command+")", "1", "{a}0"), "-ERR ", command)
		assert.Contains(t, s.eval(2, "return redis.call("+command+")", "0"), "-ERR ", command)
		assert.Equal(t, 21, s.space.Stats().Databases[0].Keys, command)
		assert.Zero(t, s.space.Stats().Databases[1].Keys, command)
	}
	assert.Equal(t, ":1\r\n", newMember().eval(2, "return redis.call('COPY', '{a}0', '{a}new', 'DB', 0)", "1", "{a}0"))
}

// Each node has its own hash key, its own times of access and its own other shards.
func TestInAClusterAScriptThatMayWriteSeesTheSameOnAllReplicas(t *testing.T) {
	s := newMember()
	assert.Equal(t, ":20\r\n", s.eval(2, "return redis.call('DBSIZE')", "1", "{a}0"))
	assert.Equal(t, "+{a}0 {a}1 {a}2 {a}3 {a}4 {a}5 {a}6 {a}7 {a}8 {a}9\r\n", s.eval(2, "return {ok = table.concat(redis.call('KEYS', '{?}?'), ' ')}", "1", "{a}0"))
	for _, command := range []string{"'RANDOMKEY'", "'SCAN', 0", "'OBJECT', 'IDLETIME', KEYS[1]"} {
		text := "return redis.call(" + command + ")"
		s.level = 3
		assert.Contains(t, s.eval(2, text, "1", "{a}0"), "differs between replicas", command)
		assert.NotContains(t, s.eval(2, "#!lua flags=no-writes\n"+text, "1", "{a}0"), "-ERR", command)
	}
}

// limitBytes lowers the memory of scripts for one test.
func limitBytes(t *testing.T, n int64) {
	old := limits
	limits.Bytes = n
	t.Cleanup(func() { limits = old })
}

func TestTheReplyOfACommandInAScriptIsBounded(t *testing.T) { // scripts:L4
	limitBytes(t, 1<<20)
	reply := newServer().eval(2, "redis.call('SADD', 'k', 'a') return redis.call('SRANDMEMBER', 'k', -1e6)", "0")
	assert.Contains(t, reply, "its reply needs more than 1048576 bytes")
}

// The reply of a command refers to large values, so its own limit does not count them.
func TestAReplyThatRepeatsALargeValueIsNotCopied(t *testing.T) { // scripts:L4
	limitBytes(t, 1<<20)
	const text = "redis.call('SET', 'k', ('x'):rep(5e5)) local t = {} for i = 1, 100 do t[i] = 'k' end redis.pcall('MGET', unpack(t))"
	s := newServer()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	assert.Contains(t, s.eval(2, text, "0"), "used up its memory")
	runtime.ReadMemStats(&after)
	assert.Less(t, int(after.TotalAlloc-before.TotalAlloc), 10<<20)
}

func TestAResultThatRepeatsItsTablesIsBounded(t *testing.T) { // scripts:L4
	limitBytes(t, 1<<20)
	reply := newServer().eval(2, "local t = {1} for i = 1, 20 do t = {t, t} end return t", "0")
	assert.Equal(t, "-ERR the result of the script is too long\r\n", reply[:min(len(reply), 100)])
}

func TestAnUnknownSubcommandIsAnUnknownCommand(t *testing.T) { // scripts:L1
	assert.Contains(t, newServer().eval(2, "return redis.call('OBJECT', 'NOPE', 'k')", "0"), errUnknown)
}

func TestSelectReadsItsNumberAsOutsideScripts(t *testing.T) { // scripts:L1
	assert.Contains(t, newServer().eval(2, "return redis.call('SELECT', '+1')", "0"), cache.ErrNotInteger)
}

// The order of ZSCAN in a large set depends on the hash key of the node.
func TestInAClusterZScanReturnsAllMembersInTheirOrderOnLevel4(t *testing.T) {
	s := newMember()
	s.level = 4
	s.eval(2, "for i = 1, 2000 do redis.call('ZADD', KEYS[1], -i, 'member ' .. i) end", "1", "{a}z")
	const text = "local r = redis.call('ZSCAN', KEYS[1], 7, 'MATCH', '*000', 'COUNT', 5) return {ok = r[1] .. ': ' .. table.concat(r[2], ', ')}"
	assert.Equal(t, "+0: member 2000, -2000, member 1000, -1000\r\n", s.eval(2, text, "1", "{a}z"))
}

// limitSteps lowers the steps of scripts for one test.
func limitSteps(t testing.TB, n int64) {
	old := limits
	limits.Steps = n
	t.Cleanup(func() { limits = old })
}

func TestErrorRepliesCountAsMemory(t *testing.T) { // scripts:L4
	limitBytes(t, 1<<20)
	reply := newServer().eval(2, "local s, t = ('x'):rep(1e5), {} for i = 1, 100 do t[i] = redis.error_reply(s) end", "0")
	assert.Contains(t, reply, "used up its memory")
}

func TestTheFunctionsOfRedisCountTheirWork(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	limitSteps(t, 50_000)
	for _, call := range []string{"sha1hex(s)", "error_reply(s)", "log(0, s)", "setresp(ARGV[1])", "set_repl(s)", "call('EXISTS', s)", "pcall(s)"} {
		text := "local s = ('\\n'):rep(1e5) for i = 1, 100 do redis." + call + " end"
		assert.Contains(t, newServer().eval(2, text, "0", strings.Repeat("0", 1e5)+"2"), "used up its steps", call)
	}
	const many = "#!lua name=many\nfor i = 1, 2e4 do redis.register_function('f' .. i, function() end) end"
	_, err := newServer().store.Library([]byte(many))
	assert.ErrorContains(t, err, "timeout")
}

func TestTheResultOfAScriptCountsAsWork(t *testing.T) { // scripts:L4
	limitSteps(t, 100_000)
	const text = "local t = {} for i = 1, 5000 do t[i] = 1 end for i = 1, 5000 do t[i] = nil end t = {map = t} for i = 1, 10 do t = {t, t} end return t"
	reply := newServer().eval(2, text, "0")
	assert.Equal(t, "-ERR script ended: it has used up its steps\r\n", reply[:min(len(reply), 100)])
}

// The length of a list is counted at each level before the first of its elements is written.
func TestTheLengthOfAListInTheResultCountsAsWork(t *testing.T) { // scripts:L4
	script, err := lua.Compile("@user_script", "local t = {} for i = 1, 1e5 do t[i] = 1 end t[1] = t return t")
	require.NoError(t, err)
	state := lua.New()
	results, err := state.Run(script, 0, limits, nil)
	require.NoError(t, err)
	var reply resp.Reply
	levels := 0
	state.Pause = func() error {
		levels = strings.Count(string(reply.Bytes()), "*")
		return errKilled
	}
	appendResult(state, &reply, results[0], false, 2*limits.Bytes)
	assert.Less(t, levels, 20)
}

func TestAScriptKeepsALongReplyOnlyAsItsValues(t *testing.T) {
	s, kept := newServer(), -1
	e := (*s.space.Attachment(new(cache.Call))).(*Engine)
	s.store.Log = func(int, string) { kept = cap(e.flat) }
	job := strings.Repeat("j", resp.PieceBytes)
	reply := s.eval(2, `redis.call('RPUSH', KEYS[1], ARGV[1], ARGV[1])
		local jobs = redis.call('LPOP', KEYS[1], 2)
		redis.log(redis.LOG_WARNING, 'popped')
		return jobs`, "1", "queue", job)
	assert.Equal(t, 2, strings.Count(reply, job))
	assert.Zero(t, kept)
}
