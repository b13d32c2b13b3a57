package script

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

// batch runs a script n times with one time and consecutive seeds, as in a pipeline. It returns the replies.
func (s *server) batch(n int, command, text string, keys ...string) (replies []resp.Value) {
	for i := range n {
		c := cache.Call{Now: s.now, Seed: uint64(i), Level: s.level, Reply: new(resp.Reply)}
		c.Args = [][]byte{[]byte(command), []byte(text), fmt.Append(nil, len(keys))}
		for _, key := range keys {
			c.Args, c.Keys = append(c.Args, []byte(key)), append(c.Keys, s.space.Layout().Key([]byte(key)))
		}
		c.Cmd = s.store.Table.Find(c.Args)
		s.space.Do(&c)
		v, _, _ := resp.Decode(c.Reply.AppendTo(nil))
		replies = append(replies, v)
	}
	return replies
}

// distinct returns the number of different texts in some lists.
func distinct(replies []resp.Value) int {
	seen := map[string]bool{}
	for _, reply := range replies {
		for _, v := range reply.List {
			seen[string(v.Text)] = true
		}
	}
	return len(seen)
}

func TestTheScriptsOfABatchDrawIndependentNumbers(t *testing.T) {
	const draw = "return {tostring(math.random()), tostring(math.random())}"
	const library = "f\n#!lua name=l\nredis.register_function('f', function() " + draw + " end)"
	s := newServer()
	assert.Equal(t, 1000, distinct(s.batch(500, "eval", draw)))
	assert.Equal(t, 1000, distinct(s.batch(500, "fcall", library)))
	assert.Equal(t, 2, distinct(s.batch(5, "eval", "math.randomseed(7) "+draw)))
}

func TestTheCommandsOfScriptsDrawIndependentMembers(t *testing.T) {
	s := newServer()
	s.eval(2, `for i = 1, 2000 do
		redis.call('SADD', 's', i) redis.call('HSET', 'h', i, i) redis.call('ZADD', 'z', i, i) redis.call('SET', i, i)
	end`, "0")
	for _, command := range []string{"'SRANDMEMBER', 's'", "'HRANDFIELD', 'h'", "'ZRANDMEMBER', 'z'", "'RANDOMKEY'"} {
		text := "local t = {} for i = 1, 10 do t[i] = redis.call(" + command + ") end return t"
		assert.Greater(t, distinct(s.batch(10, "eval", text)), 90, command)
	}
	const pop = `local t = {}
		for i = 1, 10 do t[i] = redis.call('SPOP', 's') redis.call('SADD', 's', t[i]) end return t`
	assert.Greater(t, distinct(s.batch(10, "eval", pop)), 90)
}

func TestTimeRisesFromScriptToScript(t *testing.T) {
	const text = "redis.call('TIME') local t = redis.call('TIME') return t[1] * 1e6 + t[2]"
	s := newServer()
	s.now = 1e12
	s.store.Micros = func() int64 { return s.now*1000 + 998 }
	for i, keys := range [][]string{{"a"}, {"a"}, {"b", "a"}, {"b"}, nil, {"c"}} {
		assert.Equal(t, s.store.Micros()+int64(i), s.batch(1, "eval", text, keys...)[0].Int, keys)
	}
	s.now -= 3600_000
	for i, reply := range s.batch(2, "eval", text, "a") {
		assert.Equal(t, s.store.Micros()+int64(i), reply.Int, "the clock has been set back")
	}
}

func TestTimeRisesAcrossShardsWhenABatchOutlastsItsMillisecond(t *testing.T) {
	s := newServer()
	s.now = 1e12
	s.store.Micros = func() int64 { return s.now*1000 + 1500 }
	var replies []resp.Value
	for i := range 20 {
		replies = append(replies, s.batch(1, "eval", "return {redis.call('TIME')[2]}", fmt.Sprint(i))...)
	}
	assert.Equal(t, 20, distinct(replies))
}

func TestAScriptMayRunLongUntilItHasProvedShort(t *testing.T) {
	const text = "for i = 1, tonumber(ARGV[1]) do redis.sha1hex(ARGV[2]) end"
	s := newServer()
	script, err := s.store.Load([]byte(text))
	require.NoError(t, err)
	assert.True(t, script.MayRunLong())
	s.eval(2, text, "0", "1", "x")
	assert.False(t, script.MayRunLong())
	s.eval(2, text, "0", "200", strings.Repeat("x", 100_000))
	for range probation {
		require.True(t, script.MayRunLong())
		s.eval(2, text, "0", "1", "x")
	}
	assert.False(t, script.MayRunLong())

	script, err = s.store.Load([]byte("return string.format('for %d', 1) -- while"))
	require.NoError(t, err)
	assert.False(t, script.MayRunLong())
}

func TestGeneratedScriptsEvictNeitherLoadedNorUsedOnes(t *testing.T) {
	simtest.Slow(t)
	store := NewStore(newTable())
	must := func(s *Script, err error) []byte {
		require.NoError(t, err)
		return []byte(s.Digest)
	}
	must(store.Load([]byte("return 'promoted'")))
	loaded, promoted := must(store.Keep([]byte("return 'loaded'"))), must(store.Keep([]byte("return 'promoted'")))
	used, unused := must(store.Load([]byte("return 'used'"))), must(store.Load([]byte("return 'unused'")))
	for i := range maxScripts {
		must(store.Load(fmt.Append(nil, "return ", i)))
		require.NotNil(t, store.Find(used))
	}
	assert.NotNil(t, store.Find(loaded))
	assert.NotNil(t, store.Find(promoted))
	assert.Nil(t, store.Find(unused))
}

func TestMemoryUsageInALoggedScriptReadsASample(t *testing.T) {
	usage := cache.Command{Name: "memory", Group: "server", Sub: []*cache.Command{{Name: "memory|usage",
		Syntax: "key [SAMPLES count]", Flags: cache.ReadOnly, KeyAccess: "RO", Run: cache.MemoryUsage}}}
	for _, add := range []string{"'RPUSH', 'k', v", "'SADD', 'k', v", "'HSET', 'k', i, v", "'ZADD', 'k', i, v",
		"'HSETEX', 'k', 'EX', 100, 'FIELDS', 1, i, v", "'XADD', 'k', '*', 'f', v"} {
		s := newServer()
		s.store.Table, s.level = cache.NewTable(cache.Commands, Commands, []cache.Command{usage}), sampledLevel
		s.store.Logged.Store(true)
		run := func(text string) (reply, steps int64) {
			v := s.batch(1, "eval", text)[0]
			require.NotEqual(t, resp.KindError, v.Kind, "%s", v.Text)
			return v.Int, limits.Steps - (*s.space.Attachment(new(cache.Call))).(*Engine).state.StepsLeft()
		}
		run("for i = 1, 3000 do local v = ('x'):rep(50 + i % 13) .. i redis.call(" + add + ") end")
		exact, all := run("return redis.call('MEMORY', 'USAGE', 'k', 'SAMPLES', 0)")
		estimate, few := run("return redis.call('MEMORY', 'USAGE', 'k')")
		assert.InEpsilon(t, exact, estimate, 0.05, add)
		assert.Less(t, few, all/10, add)

		run("local d = redis.call('DUMP', 'k') redis.call('RESTORE', 'k', 0, d, 'REPLACE')")
		restored, _ := run("return redis.call('MEMORY', 'USAGE', 'k')")
		assert.Equal(t, estimate, restored, add)
	}
}
