package script

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
)

// largeKeys fills keys of all types with ARGV[1] elements, and deletes some, so that their layout differs from that of a snapshot.
const largeKeys = `
local n, text = tonumber(ARGV[1]), ('x'):rep(100 * ARGV[1])
for i = 1, n + n / 2 do
	redis.call('SADD', '{a}set', 'member' .. i)
	redis.call('ZADD', '{a}zset', i, 'member' .. i)
	redis.call('HSET', '{a}hash', 'field' .. i, i)
	redis.call('RPUSH', '{a}list', i % 3 == 0 and 'gone' or i)
	redis.call('GEOADD', '{a}geo', 10 + i / n, 50, 'place' .. i)
	redis.call('XADD', '{a}stream', i, 'field', i)
	redis.call('SET', '{a}key' .. i, i)
	redis.call('PFADD', '{a}sketch', i)
end
redis.call('XGROUP', 'CREATE', '{a}stream', 'group', 0)
redis.call('XREADGROUP', 'GROUP', 'group', 'consumer', 'STREAMS', '{a}stream', '>')
for i = 3, n + n / 2, 3 do
	redis.call('SREM', '{a}set', 'member' .. i)
	redis.call('ZREM', '{a}zset', 'member' .. i)
	redis.call('HDEL', '{a}hash', 'field' .. i)
	redis.call('XACK', '{a}stream', 'group', i)
	redis.call('XDEL', '{a}stream', i)
	redis.call('DEL', '{a}key' .. i)
end
redis.call('LREM', '{a}list', 0, 'gone')
redis.call('SADD', '{a}heavy', text .. 1, text .. 2)
redis.call('SET', '{a}text', text)
redis.call('SETBIT', '{a}zeros', 800 * n, 0)
redis.call('SET', '{a}word', text:sub(1, 300))`

// furtherKeys follows largeKeys.
const furtherKeys = `
if n >= 1000 then
	for i = 1, 2 * n, 2 do
		redis.call('SADD', '{a}odd', 'member' .. i)
		redis.call('SADD', '{a}numbers', i % 999)
		redis.call('SADD', '{a}ascending', i % 499)
	end
	redis.call('PFADD', '{a}few', 1, 2, 3)
end`

// slowCommands take long on largeKeys although their arguments and replies are short. A semicolon separates two of them.
var slowCommands = []string{
	"SUNIONSTORE {a}d {a}set",
	"SUNIONSTORE {a}d {a}heavy",
	"SINTERCARD 2 {a}set {a}set",
	"SINTERCARD 2 {a}set {a}set LIMIT 500",
	"SINTERCARD 3 {a}set {a}set {a}odd LIMIT 200",
	"SINTERCARD 2 {a}ascending {a}ascending LIMIT 1",
	"ZINTERCARD 3 {a}odd {a}zset {a}set LIMIT 200",
	"SINTERSTORE {a}d {a}set {a}set",
	"SDIFF {a}set {a}set",
	"SSCAN {a}set 0 MATCH *none* COUNT 1000000",
	"SSCAN {a}heavy 0 MATCH *n?ne*",
	"HSCAN {a}hash 0 MATCH none COUNT 1000000",
	"ZSCAN {a}zset 0 MATCH none COUNT 1000000",
	"ZUNIONSTORE {a}d 2 {a}zset {a}set",
	"ZINTERSTORE {a}d 2 {a}zset {a}set",
	"ZINTERCARD 2 {a}zset {a}zset",
	"ZDIFF 2 {a}zset {a}set",
	"ZRANGESTORE {a}d {a}zset 0 -1",
	"COPY {a}hash {a}d REPLACE",
	"COPY {a}zset {a}d REPLACE",
	"COPY {a}stream {a}d REPLACE",
	"COPY {a}text {a}d REPLACE; SETBIT {a}d 0 1",
	"SORT {a}list LIMIT 0 1",
	"SORT {a}set ALPHA STORE {a}d",
	"LPOS {a}list none",
	"LREM {a}list -1 none",
	"LINSERT {a}list BEFORE none x",
	"GEOSEARCH {a}geo FROMLONLAT 10 50 BYRADIUS 1000 km ASC COUNT 1",
	"GEOSEARCHSTORE {a}d {a}geo FROMLONLAT 10 50 BYRADIUS 1000 km",
	"XPENDING {a}stream group IDLE 1000000 - + 1",
	"XAUTOCLAIM {a}stream group other 1000000 0 COUNT 1000000",
	"BITCOUNT {a}text",
	"BITPOS {a}zeros 1",
	"BITOP NOT {a}d {a}text",
	"SETRANGE {a}d 1000000 x; DEL {a}d",
	"BITFIELD {a}d SET u1 8000000 1; DEL {a}d",
	"LCS {a}word {a}word LEN",
	"PFMERGE {a}d {a}sketch",
	"PFCOUNT {a}sketch {a}sketch {a}sketch {a}sketch {a}sketch {a}sketch {a}sketch {a}sketch {a}sketch {a}few",
	"SORT {a}list BY nosort STORE {a}d",
	"SORT {a}set BY nosort LIMIT 0 1",
	"KEYS none",
	"SCAN 0 MATCH none COUNT 1000000",
}

// newLarge returns a member with largeKeys.
func newLarge(t testing.TB, elements int) *server {
	s := newMember()
	require.Equal(t, "$-1\r\n", s.eval(2, largeKeys+furtherKeys, "1", "{a}", fmt.Sprint(elements)))
	return s
}

// restored returns a member with another hash key, which has loaded a snapshot of s.
func (s *server) restored(t testing.TB) *server {
	layout := *s.space.Layout()
	layout.HashKey[0]++
	replica := &server{space: cache.NewKeyspace(layout).All(), store: NewStore(newTable()), now: s.now}
	*replica.space.Attachment(new(cache.Call)) = NewEngine(replica.store, true)
	replica.space.SetIndexKey(s.space.Layout().HashKey)
	replica.store.Logged.Store(true)
	cut := s.space.Cut()
	for done := false; !done; {
		var items cache.Items
		done = cut.Step(0, &items)
		require.NoError(t, replica.space.Load(&items, s.now))
	}
	return replica
}

// loop repeats some commands at most the given number of times. It returns how often they have run, and the reply of the script.
func (s *server) loop(commands string, most int) (rounds int, reply string) {
	s.eval(2, "redis.call('DEL', '{a}d', KEYS[1])", "1", "{a}rounds")
	text := fmt.Sprintf("for i = 1, %d do ", most) + calls(commands)
	reply = s.eval(2, text+"redis.call('INCR', KEYS[1]) end", "1", "{a}rounds")
	_, _ = fmt.Sscanf(s.eval(2, "return tonumber(redis.call('GET', KEYS[1]))", "1", "{a}rounds"), ":%d", &rounds)
	return rounds, reply
}

const usedUp = "-ERR script ended: it has used up its steps\r\n"

// Without the work of the commands, each loop would end by itself.
func TestALoopOfSlowCommandsEndsAtTheSamePointOnAllReplicas(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	leader := newLarge(t, 3000)
	replica := leader.restored(t)
	limitSteps(t, 200_000/usualDiscount)
	for _, commands := range slowCommands {
		rounds, reply := leader.loop(commands, 1000)
		assert.Equal(t, usedUp, reply, commands)
		assert.Positive(t, rounds, commands)
		again, _ := replica.loop(commands, 1000)
		assert.Equal(t, rounds, again, commands)
	}
}

// quickCommands take little time on largeKeys.
var quickCommands = []string{
	"LPOS {a}list 1", "RPUSH {a}list last; LREM {a}list -1 last", "BITPOS {a}text 1", "BITCOUNT {a}text 0 7", "SETBIT {a}zeros 0 1",
	"SCAN 0 MATCH none", "ZSCAN {a}zset 0 MATCH none", "RANDOMKEY", "OBJECT ENCODING {a}set",
	"SINTERCARD 2 {a}set {a}none", "SSCAN {a}set 0 COUNT 1", "RENAME {a}set {a}moved; RENAME {a}moved {a}set", "ZRANGESTORE {a}d {a}zset 0 0",
	"SINTERCARD 2 {a}set {a}odd LIMIT 1", "ZINTERCARD 2 {a}zset {a}odd LIMIT 1",
	"PFCOUNT {a}few", "PFCOUNT {a}sketch", "PFCOUNT {a}few {a}sketch {a}none",
	"SORT {a}list BY nosort LIMIT 5 5", "SORT {a}zset BY nosort DESC LIMIT 0 5 GET # GET {a}key*",
	"COPY {a}hash {a}set",
}

func TestCommandsThatEndEarlyCountLittleWork(t *testing.T) { // scripts:L4
	s := newLarge(t, 3000)
	limitSteps(t, 200_000)
	for _, commands := range quickCommands {
		rounds, _ := s.loop(commands, 1000)
		assert.Equal(t, 1000, rounds, commands)
	}
}

func TestObjectEncodingCountsAllElementsAtEarlierLevels(t *testing.T) { // scripts:L4
	s := newLarge(t, 3000)
	s.level = sampledLevel - 1
	limitSteps(t, 200_000)
	_, reply := s.loop("OBJECT ENCODING {a}set", 1000)
	assert.Equal(t, usedUp, reply)
}

func TestACommandThatExceedsTheBudgetDoesNotBegin(t *testing.T) { // scripts:L4
	s := newLarge(t, 3000)
	limitSteps(t, 200_000)
	for _, text := range []string{
		"redis.call('SUNIONSTORE', KEYS[1]" + strings.Repeat(", '{a}set'", 200) + ")",
		`local t = {} for i = 1, 7000 do t[i] = '{a}heavy' end
		redis.call('SADD', t[1], ('x'):rep(3e6))
		redis.call('SINTERSTORE', KEYS[1], unpack(t))`,
	} {
		assert.Equal(t, usedUp, s.eval(2, text, "1", "{a}d"))
		assert.Equal(t, ":0\r\n", s.eval(2, "return redis.call('EXISTS', KEYS[1])", "1", "{a}d"))
	}
}

// The numbers are those of the release with level 3.
func TestEntriesOfEarlierLevelsKeepTheirEffect(t *testing.T) {
	simtest.Slow(t)
	s := newLarge(t, 300)
	s.level = 3
	limitSteps(t, 20_000)
	for commands, want := range map[string]int{"SUNIONSTORE {a}d {a}set": 2344, "KEYS none": 2729, "ZSCAN {a}zset 0 MATCH none": 1896, "PUBLISH a b": 2396} {
		rounds, _ := s.loop(commands, 1e6)
		assert.Equal(t, want, rounds, commands)
	}
	assert.Equal(t, "$-1\r\n", s.eval(2, "return rawget(redis, 'acl_check_cmd')", "0"))
	for _, command := range []string{"'SPUBLISH', '{a}', 'x'", "'BLPOP', '{a}list', 0", "'INFO'"} {
		assert.Contains(t, s.eval(2, "return redis.call("+command+")", "1", "{a}"), errNotAllowed, command)
	}
}

// BenchmarkEndlessLoops measures how long a loop of commands runs with a tenth of the budget.
func BenchmarkEndlessLoops(b *testing.B) {
	s := newLarge(b, 100_000)
	limitSteps(b, limits.Steps/10)
	others := []string{"SET {a}d x", "ZINCRBY {a}zset 1 member1", "INCRBYFLOAT {a}d 1e4000", "XADD {a}d MAXLEN 100 * a b", "PFCOUNT {a}sketch", "PFADD {a}sketch 1",
		"DBSIZE", "PUBLISH a b", "DUMP {a}hash", "GETRANGE {a}text 0 70000; SETBIT {a}text 0 1", "ZRANDMEMBER {a}zset", "XINFO STREAM {a}stream"}
	for _, commands := range append(others, slowCommands...) {
		b.Run(commands, func(b *testing.B) {
			for b.Loop() {
				rounds, _ := s.loop(commands, 1e9)
				b.ReportMetric(float64(rounds), "rounds")
				s.space.TakeEvents(nil)
			}
		})
	}
}

// The numbers are those of the release with level 4.
func TestEntriesOfLevel4KeepTheirPrices(t *testing.T) {
	for _, tt := range []struct {
		text string
		work int
	}{
		{"local function f(a) return a end for i = 1, 1000 do f(i) end", 128159},
		{"local t = {} while #t < 1000 do t[#t + 1] = -#t end table.sort(t)", 1467308},
		{"local x = 0 x = x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x+x", 224},
		{"cjson.decode(cjson.encode({('x'):rep(1000), {a = 1}}))", 23740},
		{"local s = ('ab '):rep(999) s:find('c', 1, true) s:gsub('a', 'b')", 286391},
		{"for i = 1, 999 do redis.call('ZADD', 'z', i, i) end redis.call('ZSCAN', 'z', 0)", 5827257},
		{"for i = 1, 999 do redis.call('SET', i, i) end redis.call('SCAN', 0)", 1351889},
	} {
		s := newServer()
		s.level = 4
		s.store.Logged.Store(true)
		assert.Equal(t, fmt.Sprintf(":%d\r\n", tt.work), s.eval(2, tt.text+" return os.clock() * 3.2e9", "0"), tt.text)
	}
}
