package cache

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/replicacmd"
	"duva/resp"
)

// testSink keeps the effects of a keyspace.
type testSink struct {
	stream  []byte
	valkey  bool
	emptied bool
	ended   bool
}

func (s *testSink) Append(commands []byte)   { s.stream = append(s.stream, commands...) }
func (s *testSink) UseDatabase(int)          {}
func (s *testSink) ForgetKeys()              { s.emptied = true }
func (s *testSink) ResyncRedis()             { s.ended = true }
func (s *testSink) ServesRedis() bool        { return !s.ended }
func (s *testSink) UseFieldTTLs() bool       { return false }
func (s *testSink) UseModules()              {}
func (s *testSink) UseExtendedStreams() bool { return !s.valkey }

// take returns the commands since the last call.
func (s *testSink) take() string {
	var lines []string
	for args, rest, ok := resp.CutCommand(nil, s.stream); ok; args, rest, ok = resp.CutCommand(nil, rest) {
		if Is(args[0], "restore") {
			args[3] = []byte("...")
		}
		lines = append(lines, string(bytes.Join(args, []byte(" "))))
	}
	s.stream = s.stream[:0]
	return strings.Join(lines, "; ")
}

func newTappedClient(t testing.TB) (*testClient, *testSink) {
	tc, sink := newTestClient(t), new(testSink)
	tc.now = 1000
	tc.all.SendEffects(sink)
	return tc, sink
}

// batchOf returns a batch of commands that are separated by semicolons.
func (tc *testClient) batchOf(lines string) *Batch {
	b := new(Batch)
	for line := range bytes.FieldsFuncSeq([]byte(lines), func(r rune) bool { return r == ';' }) {
		args, cmd := bytes.Fields(line), &ExpireDue
		if !Is(args[0], cmd.Name) {
			cmd = tc.table.Find(args)
		}
		b.Add(tc.call(cmd, args, nil))
	}
	return b
}

func TestEffectsNeedNeitherTimeNorChance(t *testing.T) {
	const group = "XADD x 1 f v; XGROUP CREATE x g 0"
	for _, tt := range []struct{ at1000, at2000, want string }{
		{"SET k v", "SET k w NX; LPUSH k v; DEL other; GET k; FLUSHALL now", ""},
		{"", "SET k v; SET k w GET EX 1; EXPIRE k 2", "SET k v; SET k w PXAT 3000; PEXPIREAT k 4000"},
		{"SET k 1 EX 5", "INCRBYFLOAT k 0.5; GETEX k PERSIST; EXPIRE k 0", "SET k 1.5 PXAT 6000; PERSIST k; DEL k"},
		{"SET k 5 PX 1", "INCR k; INCR k", "SET k 1; INCR k"},
		{"SET k 5 PX 1", "EXPIREDUE k", "DEL k"},
		{"SET x 5 PX 1", "XADD x * f v", "RESTORE x 0 ... REPLACE ABSTTL"},
		{"RPUSH a 1; PEXPIRE a 1; RPUSH b 1 2", "BLPOP a b 0; LMPOP 2 a b RIGHT COUNT 2", "lpop b; rpop b 2"},
		{"ZADD z 0 a 0 b 0 c", "ZREMRANGEBYLEX z (a +; BZMPOP 0 1 z MAX", "ZREMRANGEBYRANK z 1 2; zpopmax z"},
		{"HSETEX h PX 1 FIELDS 1 f 5; HSET h g 1", "HINCRBY h f 1; HGETDEL h FIELDS 1 g", "HSET h f 1; HDEL h g"},
		{"HSETEX h PX 1 FIELDS 1 f 5; HSET h g 1", "EXPIREDUE h", "HDEL h f"},
		{"HSETEX h EX 9 FIELDS 1 f v", "HPERSIST h FIELDS 1 f", "HSET h f v"},
		{"", "HSETEX h EX 1 FIELDS 1 f v", "MULTI; HSET h f v; HPEXPIREAT h 3000 FIELDS 1 f; EXEC"},
		{group, "XADD x MINID 2 * f v", "MULTI; XADD x 2000-0 f v; XTRIM x MAXLEN 1; EXEC"},
		{group + "; XGROUP CREATECONSUMER x g c", "XREADGROUP GROUP g c STREAMS x >",
			"MULTI; XCLAIM x g c 0 1-0 TIME 2000 RETRYCOUNT 1 FORCE JUSTID; XGROUP SETID x g 1-0 ENTRIESREAD 1; EXEC"},
	} {
		tc, sink := newTappedClient(t)
		tc.all.Run(tc.batchOf(tt.at1000))
		sink.take()
		tc.now = 2000
		tc.all.Run(tc.batchOf(tt.at2000))
		assert.Equal(t, tt.want, sink.take(), tt.at2000)
	}
}

func TestEffectsOfATransactionStayTogetherAcrossOwners(t *testing.T) {
	tc, sink := newTappedClient(t)
	tc.db = 3
	b := tc.batchOf("INCR a; GET b; INCR b; INCR c; INCR d")
	b.Whole = true
	tc.all.Run(b)
	assert.Equal(t, "MULTI; SELECT 3; INCR a; INCR b; INCR c; INCR d; EXEC; SELECT 0", sink.take())

	tc.all.SendEffects(nil)
	tc.do("INCR", "a")
	assert.Empty(t, sink.take())
}

func TestOnlyAFlushAllByItselfSurelyEmptiesAReplica(t *testing.T) {
	for lines, want := range map[string]bool{
		"FLUSHALL": true, "FLUSHDB": false, "FLUSHALL now": false, "JSON.SET j $ 1; FLUSHALL": false,
	} {
		tc, sink := newTappedClient(t)
		b := tc.batchOf(lines)
		b.Whole = true
		tc.all.Run(b)
		assert.Equal(t, want, sink.emptied, lines)
	}
}

// A command that changes a part of a container needs a form, or each call would send the whole container.
func TestOnlyCommandsThatReplaceAValueSendAllOfIt(t *testing.T) {
	var names []string
	for _, cmd := range NewTable(Commands).All() {
		if cmd.Flags&Write != 0 && cmd.form == replicacmd.Values {
			names = append(names, cmd.Name)
		}
	}
	assert.ElementsMatch(t, strings.Fields(`delex delifeq getdel getset incrbyfloat increx msetex msetnx psetex setex
		setnx restore bitop pfdebug pfmerge sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore
		zunionstore georadius georadiusbymember geosearchstore sort`), names)
}

func TestEffectsOfOriginsAreSentOutsideOfCalls(t *testing.T) {
	tc, sink := newTappedClient(t)
	tc.do("MSET", "a", "1", "b", "2")
	sink.take()
	a, b := tc.keys.layout.Key([]byte("a")), tc.keys.layout.Key([]byte("b"))
	tc.all.Expire(&a, tc.now, 5000)
	tc.all.Outdate(&b, tc.now, 6000)
	tc.all.MakeStale(tc.now, func([]byte, Millis) (Millis, bool) { return 6000, true })
	tc.all.lend(Loan{Key: &a, Value: bytes.Fields([]byte("string v"))}, tc.now)()
	assert.Equal(t, "PEXPIREAT a 5000; DEL b; DEL a", sink.take())
}

func TestAFenceRefusesOnlyTheWritesOfClients(t *testing.T) {
	tc, sink := newTappedClient(t)
	tc.all.Run(tc.batchOf("SET k v; SET due v PX 1"))
	sink.take()
	tc.now++
	tc.all.SetFenced(true)
	b := tc.batchOf("SET k w; DEL k; FLUSHALL; GET k; EXPIREDUE due")
	tc.all.Run(b)
	refusal := "-" + NoReplicas.Fault(nil) + "\r\n"
	assert.Equal(t, strings.Repeat(refusal, 3)+"$1\r\nv\r\n:1\r\n", string(b.Reply.Bytes()))
	assert.Equal(t, "DEL due", sink.take())
}

func TestEffectsOfSetAllocateNothing(t *testing.T) {
	tc, sink := newTappedClient(t)
	b := tc.batchOf("SET a v; SET b 5 EX 10")
	first := b.First
	assert.Zero(t, testing.AllocsPerRun(10, func() {
		b.Reset()
		b.First, sink.stream = first, sink.stream[:0]
		tc.all.Run(b)
	}))
}

// BenchmarkEffectOfAValue measures for how long a value that is sent as a whole occupies its shard.
func BenchmarkEffectOfAValue(b *testing.B) {
	for _, write := range []string{"APPEND k", "RPUSH k", "SADD k", "ZADD k #", "HSET k #", "XADD k * f"} {
		b.Run(strings.Fields(write)[0], func(b *testing.B) {
			tc, sink := newTappedClient(b)
			for i := range 50_000 {
				tc.do(append(strings.Fields(strings.Replace(write, "#", strconv.Itoa(i), 1)), fmt.Sprintf("m%019d", i))...)
			}
			k, sent := tc.keys.layout.Key([]byte("k")), 0
			stop := cpuTime(b)
			for b.Loop() {
				sink.stream = sink.stream[:0]
				e := tc.all.store(&k).tap.hold()
				e.writeValue(k.Bytes, tc.all.locate(0, &k))
				e.release()
				sent += len(sink.stream)
			}
			stop(sent) // nanoseconds per byte are milliseconds per MB
		})
	}
}
