package script

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

// The replies are those of Redis 8.8.
func TestOnAFullServerOnlyTheFirstWriteIsRefused(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{"return redis.pcall('SET', KEYS[1], 1)", "-" + cache.ErrMemory},
		{"redis.call('GET', KEYS[1]) redis.pcall('INCR', KEYS[1]) return redis.pcall('INCR', KEYS[1])", "-" + cache.ErrMemory},
		{"return redis.call('DEL', KEYS[1])", ":0"},
		{"redis.call('DEL', KEYS[1]) return redis.call('INCR', KEYS[1])", ":1"},
		{"#!lua flags=allow-oom\nreturn redis.call('INCR', KEYS[1])", ":1"},
	} {
		alone, logged := newServer(), newMember()
		alone.space.SetRefusing(true)
		logged.full = true
		assert.Equal(t, tt.want+"\r\n", alone.eval(2, tt.text, "1", "k"), tt.text)
		assert.Equal(t, tt.want+"\r\n", logged.eval(2, tt.text, "1", "k"), tt.text)
	}
}

func TestOnlyTheLeaderDecidesThatMemoryIsFull(t *testing.T) {
	follower := newMember()
	follower.space.SetRefusing(true)
	assert.Equal(t, ":1\r\n", follower.eval(2, "return redis.call('INCR', KEYS[1])", "1", "k"))
}

// A follower that ended such a script would lack its writes.
func TestAScriptFromALogCannotBeKilledBeforeItsFirstWrite(t *testing.T) {
	s := newMember()
	s.store.Log = func(int, string) {
		s.store.Interrupt(true)
		assert.Equal(t, ErrUnkillable, s.store.Kill())
	}
	assert.Equal(t, ":1\r\n", s.eval(2, "for i = 1, 1e6 do end redis.log(0, '') for i = 1, 1e6 do end return redis.call('INCR', KEYS[1])", "1", "k"))
}

func TestAnInterruptEndsOnlyScriptsThatHaveNotWritten(t *testing.T) {
	for first, want := range map[string]string{"EXISTS": "-ERR " + errInterrupted.Error(), "INCR": ":1"} {
		s := newServer()
		s.store.Log = func(int, string) { s.store.Interrupt(true) }
		assert.Equal(t, want+"\r\n", s.eval(2, "redis.call(ARGV[1], 'k') redis.log(0, '') for i = 1, 1e6 do end return 1", "0", first))
	}
}

func TestAScriptThatALogRepeatsGetsTheSameRepliesOnAllReplicas(t *testing.T) {
	leader := newLarge(t, 300)
	leader.eval(2, "redis.call('SET', KEYS[1], 1) redis.call('APPEND', KEYS[1], 2)", "1", "{a}grown")
	leader.now += 5000
	replica := leader.restored(t)
	replica.space.SetEncodings(cache.Encodings{})
	for _, command := range []string{
		"RANDOMKEY", "SCAN 0", "SCAN 0 MATCH {a}key1* COUNT 3 TYPE string", "KEYS *", "OBJECT IDLETIME {a}set", "OBJECT FREQ {a}set",
		"OBJECT REFCOUNT {a}grown", "OBJECT ENCODING {a}grown", "OBJECT ENCODING {a}hash", "INFO", "INFO server",
	} {
		args := append([]string{"return redis.call(unpack(ARGV))", "1", "{a}"}, strings.Fields(command)...)
		reply := leader.eval(2, args...)
		assert.NotEqual(t, byte('-'), reply[0], "%s: %s", command, reply)
		assert.Equal(t, reply, replica.eval(2, args...), command)
	}
}

func TestASteadyScanVisitsEachKeyOnceOnLevel4(t *testing.T) {
	s := newLarge(t, 300)
	s.level = 4
	const step = "local r = redis.call('SCAN', ARGV[1], 'MATCH', '{a}key*', 'COUNT', 7) return {tostring(tonumber(r[1])), redis.call('DEL', unpack(r[2]))}"
	deleted, steps := int64(0), 0
	for cursor := "0"; cursor != "0" || steps == 0; steps++ {
		reply, _, err := resp.Decode([]byte(s.eval(2, step, "1", "{a}", cursor)))
		require.NoError(t, err)
		require.Len(t, reply.List, 2, reply.String())
		cursor, deleted = string(reply.List[0].Text), deleted+reply.List[1].Int
	}
	assert.EqualValues(t, 300, deleted)
	assert.Equal(t, 43, steps)
}

func TestBlockingCommandsDoNotWait(t *testing.T) {
	s := newServer()
	for _, command := range []string{"'BLPOP', 'k', 0", "'BLMOVE', 'k', 'd', 'LEFT', 'LEFT', 0", "'BZPOPMIN', 'k', 0", "'XREAD', 'BLOCK', 0, 'STREAMS', 'k', '$'"} {
		assert.Equal(t, "$-1\r\n", s.eval(2, "return redis.call("+command+")", "0"), command)
	}
	assert.Equal(t, "$1\r\nv\r\n", s.eval(2, "redis.call('RPUSH', 'k', 'v') return redis.call('BLPOP', 'k', 0)[2]", "0"))
}

func TestAShardMessageStaysInTheShardOfItsScript(t *testing.T) {
	s := newMember()
	const text = "return redis.call('SPUBLISH', ARGV[1], 'go')"
	assert.Contains(t, s.eval(2, text, "1", "{a}0", "{b}free"), errNotLocal)
	assert.Equal(t, ":0\r\n", s.eval(2, text, "1", "{a}0", "{a}free"))
	assert.Equal(t, []cache.Event{{Key: "go", Channel: "{a}free", Message: cache.ShardMessage, Seed: 1}}, s.space.TakeEvents(nil))
}

func TestScriptsWriteAllKeysThatNoOriginReceives(t *testing.T) {
	origins := Origins("").With("user:[x]*", false).With("user:*", true).With("price:*", false)
	for _, tt := range []struct{ command, want string }{
		{"SET lock 1", "+OK"},
		{"SET user:[x]1 1", "+OK"},
		{"SET price:2 1", "+OK"},
		{"INCR price:1", ":1"},
		{"INCR price:2", "price:*, which is loaded only if the key is in KEYS"},
		{"EXISTS user:1", ":0"},
		{"COPY user:1 other", "user:*, which is loaded only"},
		{"SET user:x1 1", "cannot write keys of user:*"},
		{"EXPIRE user:1 1", "cannot write keys of user:*"},
		{"DEL lock user:1", "cannot write keys of user:*"},
		{"RENAME price:1 user:1", "cannot write keys of user:*"},
		{"SWAPDB 0 1", "user:* receives the values of database 0"},
	} {
		text := Conditions{Origins: origins}.Seal([]byte("return redis.call(unpack(ARGV))"))
		assert.Contains(t, newServer().eval(2, append([]string{string(text), "1", "price:1"}, strings.Fields(tt.command)...)...), tt.want, tt.command)
	}
}

func FuzzUnseal(f *testing.F) {
	f.Add(Conditions{User: "u", Rules: "+@all", Debug: true, Origins: Origins("").With("a*", true)}.Seal([]byte("return 1")))
	f.Fuzz(func(t *testing.T, sealed []byte) {
		conditions, arg := Unseal(sealed)
		if conditions != (Conditions{}) {
			again, rest := Unseal(conditions.Seal(arg))
			assert.Equal(t, conditions, again)
			assert.Equal(t, arg, rest)
		}
	})
}
