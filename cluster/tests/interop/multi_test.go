//go:build interop

package interop

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestTransactionsReplyAsInRedis(t *testing.T) { // conv:M1
	redis := startRedis(t, "--requirepass", "secret", "--enable-debug-command", "yes")
	n := startCompared(t, "unix", "--requirepass", "secret", "--enable-debug-command", "yes")
	for _, script := range []string{
		"EXEC; DISCARD; UNWATCH; EXEC x; DISCARD x; MULTI x; UNWATCH x; WATCH; WATCH a; EXEC",
		"MULTI; EXEC; MULTI; DISCARD; EXEC",
		"MULTI; SET a 1; INCR a; GET a; GET none; MGET a none; EXEC; GET a",
		"MULTI; MULTI; WATCH a; SET a 1; EXEC",
		"MULTI; SET a 1; FOO; GET a; EXEC; GET a; MULTI; PING; EXEC",
		"MULTI; SET a; EXEC; EXEC; MULTI; CLIENT FOO; EXEC; MULTI; CONFIG; EXEC",
		"MULTI; SAVE; EXEC; MULTI; SHUTDOWN; EXEC",
		"MULTI; SET a 1; EXEC x; EXEC; GET a; MULTI; MULTI x; EXEC; MULTI; DISCARD x; EXEC; MULTI; UNWATCH x; EXEC",
		"SET a x; MULTI; INCR a; SET a 2; INCR a; EXPIRE a x; GETRANGE a 0; EXEC; MULTI; GETRANGE a 0 0; INCRBY a x; EXEC",
		"MULTI; SET a 1; DISCARD; GET a; EXEC",
		"MULTI; SELECT 3; SET a 3; SELECT 99; SELECT x; GET a; SELECT 4; GET a; EXEC; GET a; DBSIZE; SELECT 3; GET a",
		"MULTI; SET a 1; SET b 2; DBSIZE; KEYS a; SCAN 0 MATCH none COUNT 100; FLUSHDB; KEYS *; DBSIZE; SWAPDB 0 1; FLUSHALL; EXEC",
		"MULTI; RENAME none a; RENAMENX none a; COPY a b; MSETNX a 1 b 2; MSETNX b 1 c 2; RENAME a b; MGET a b c; EXEC",
		"MULTI; PING; PING x; ECHO hello; CLIENT GETNAME; CLIENT SETNAME me; CLIENT GETNAME; CLIENT ID x; CLIENT ID; EXEC; CLIENT GETNAME",
		"MULTI; CONFIG GET hz; CONFIG SET hz 11; CONFIG GET hz; OBJECT HELP x; OBJECT ENCODING none; DEBUG SLEEP 0; WAIT 0 0; MEMORY USAGE none; EXEC",
		"MULTI; SET a 1; RESET; EXEC; AUTH secret; EXEC; GET a",
		"MULTI; AUTH secret; AUTH a b c; EXEC", // Redis leaves out the reply to a wrong password if other replies wait
		"MULTI; CLUSTER INFO; CLUSTER COUNTKEYSINSLOT 1; READONLY; EXEC",
		"MULTI; MONITOR; PSUBSCRIBE a; SSUBSCRIBE a; SUNSUBSCRIBE a; EXEC; PING; MULTI; PUNSUBSCRIBE; EXEC; GET a",
		"MULTI; SUBSCRIBE a; PSUBSCRIBE b; EXEC; MULTI; EXEC; UNSUBSCRIBE; PUNSUBSCRIBE; PUBLISH a x",
		"MULTI; PUBLISH a x; PUBSUB NUMSUB a; UNWATCH; SPUBLISH a x; WAIT 1 100000; EXEC",
		"WATCH a; SET a 1; MULTI; PING; EXEC; MULTI; PING; EXEC",
		"WATCH a; WATCH b; SET b 1; DISCARD; MULTI; PING; EXEC; GET b",
		"WATCH a b a; SET b 1; UNWATCH; MULTI; PING; EXEC; WATCH a; SET a 1; MULTI; DISCARD; MULTI; PING; EXEC",
		"WATCH a; MULTI; SET a 1; GET a; EXEC; SET a 2; MULTI; GET a; EXEC",
		"WATCH a; SET a 1; MULTI; FOO; EXEC; MULTI; PING; EXEC",
		"WATCH a; SELECT 1; SET a 1; MULTI; PING; EXEC; SELECT 0; WATCH a; SET a 1; SELECT 1; MULTI; PING; EXEC",
		"MULTI; CLIENT TRACKING ON OPTIN; CLIENT CACHING YES; CLIENT TRACKINGINFO; EXEC; CLIENT TRACKINGINFO",
		"CLIENT TRACKING ON OPTIN; CLIENT CACHING YES; MULTI; PTTL a; CLIENT TRACKINGINFO; EXEC; CLIENT TRACKINGINFO; CLIENT CACHING YES; MULTI; DISCARD; CLIENT TRACKINGINFO",
		"MULTI; QUIT; PING",
		"MULTI; GET a; QUIT",
		"CLIENT REPLY SKIP; MULTI; SET a 1; EXEC; CLIENT REPLY OFF; MULTI; EXEC; CLIENT REPLY ON; MULTI; CLIENT REPLY SKIP; EXEC; PING",
		"CONFIG SET maxmemory 1; MULTI; SET a 1; SAVE; EXEC; MULTI; SET a 1; DISCARD; MULTI; EXEC; CONFIG SET maxmemory 0; MULTI; SET a 1; EXEC",
		"SLOWLOG RESET; MULTI; SLOWLOG LEN; LASTSAVE x; COMMAND COUNT x; CLIENT KILL ID 0; EXEC",
	} {
		if atFollower && strings.Contains(script, "CLUSTER INFO") {
			continue // operators need it
		}
		if atFollower { // it has replicas, and redis-server has none
			script = strings.ReplaceAll(script, " WAIT 1 100000;", "")
		}
		for _, proto := range []string{"2", "3"} {
			for _, pipelined := range []bool{false, true} {
				say := func(network, address string) (all string) {
					p := dial(t, network, address)
					p.do("HELLO", proto, "AUTH", "default", "secret")
					p.do("FLUSHALL")
					id := p.id()
					if !pipelined {
						for line := range strings.SplitSeq(script, "; ") {
							p.send(request(strings.Split(line, " ")...))
							if line == "CLIENT REPLY SKIP" || line == "CLIENT REPLY OFF" {
								break
							}
							all += line + ": " + p.read()
							if line == "QUIT" {
								break
							}
						}
						return strings.ReplaceAll(all, ":"+decimal(id)+"\r", ":ID\r")
					}
					input := ""
					for line := range strings.SplitSeq(script, "; ") {
						input += request(strings.Split(line, " ")...)
					}
					p.send(input + request("RESET") + request("QUIT"))
					return strings.ReplaceAll(p.rest(), ":"+decimal(id)+"\r", ":ID\r")
				}
				assert.Equal(t, say("unix", redis), say("unix", n.addr.String()), "RESP%s, pipelined %v: %s", proto, pipelined, script)
			}
		}
	}
}

// TestRandomTransactionsReplyAsInRedis also compares the state that the transactions leave.
func TestRandomTransactionsReplyAsInRedis(t *testing.T) { // conv:M1
	redis, ours := dial(t, "unix", startRedis(t, redisSettings...)), startCompared(t, "unix", ourSettings...).dial()
	g := &generator{rand.New(rand.NewPCG(5, 6))}
	ran := 0
	for range 600 {
		queue := [][]string{}
		for range 1 + g.IntN(8) {
			if args := g.data(); len(args) > 0 && !strings.EqualFold(args[0], "quit") && !strings.EqualFold(args[0], "hello") && !strings.EqualFold(args[0], "watch") {
				queue = append(queue, args)
			}
		}
		input := request("MULTI")
		for _, args := range queue {
			input += request(args...)
		}
		redis.send(input + request("EXEC"))
		ours.send(input + request("EXEC"))
		taken := [][]string{}
		for i := range len(queue) + 1 {
			want := redis.read()
			require.Equal(t, want, ours.read(), "%.200q", queue)
			if want == "+QUEUED\r\n" {
				taken = append(taken, queue[i-1])
			}
		}
		want, got := redis.read(), ours.read()
		if want[0] != '*' {
			require.Equal(t, want, got, "%.200q", queue)
			continue
		}
		a, _, err := resp.Decode([]byte(want))
		require.NoError(t, err)
		b, _, err := resp.Decode([]byte(got))
		require.NoError(t, err, "%.500q", got)
		require.Equal(t, len(a.List), len(b.List))
		ran += len(a.List)
		for i := range a.List {
			var x, y resp.Reply
			x.Value(a.List[i])
			y.Value(b.List[i])
			ok, v, w := same(taken[i], string(x.Buf), string(y.Buf))
			require.True(t, ok, "%.200q in %.400q: want %.200q, got %.200q", taken[i], queue, v, w)
		}
	}
	assert.Greater(t, ran, 500)
}

// TestAWatchedKeyIsTouchedAsInRedis changes a watched key in many ways: one that exists, one that does not, and one whose
// deadline has passed but that still takes memory.
func TestAWatchedKeyIsTouchedAsInRedis(t *testing.T) { // conv:M2
	redis, ours := startRedis(t, "--enable-debug-command", "yes"), startCompared(t, "unix", "--enable-debug-command", "yes").addr.String()
	keys := []string{
		"PING", "GET k", "SET k 1", "SET k 1 NX", "SET k 1 XX", "SET k 2 GET", "SETNX k 1", "SETEX k 100 1", "GETSET k 1", "GETDEL k", "GETEX k", "GETEX k EX 100", "GETEX k PERSIST",
		"INCR k", "INCRBY k 0", "INCRBYFLOAT k 0", "APPEND k ", "APPEND k x", "SETRANGE k 0 ", "SETRANGE k 0 1", "DEL k", "UNLINK k", "DEL other", "EXPIRE k 100", "EXPIRE k -1", "EXPIRE k 100 XX",
		"PERSIST k", "TOUCH k", "OBJECT ENCODING k", "RENAME k other", "SET a 1; RENAME a k", "SET a 1; RENAMENX a k", "COPY k other", "SET a 1; COPY a k REPLACE", "SET a 1; COPY a k",
		"MSET k 1 a 1", "MSETNX k 1 a 1", "MOVE k 1", "SELECT 1; SET k 1; MOVE k 0", "SELECT 1; SET k 1", "SELECT 1; SET k 1; DEL k", "FLUSHALL", "FLUSHDB", "SELECT 1; FLUSHDB", "SELECT 1; SET a 1; FLUSHDB",
		"SWAPDB 0 1", "SWAPDB 1 2", "SELECT 1; SET k 5; SWAPDB 0 1", "SELECT 1; SET k 5; SWAPDB 1 0", "SET k 1; DEL k", "DEL k; SET k 1", "MULTI; SET k 1; EXEC", "MULTI; SET k 1; DEL k; EXEC", "MULTI; SET k 1; DISCARD",
		"DEBUG SET-ACTIVE-EXPIRE 1; SLEEP", "PEXPIRE k 1; SLEEP", "PEXPIRE k 1; SLEEP; GET k", "DUMP k",
		"SETBIT k 2 0", "SETBIT k 2 1", "GETBIT k 2", "BITCOUNT k", "BITFIELD k GET u8 0", "BITFIELD k INCRBY u8 0 0", "BITFIELD k INCRBY u8 0 1", "BITOP NOT k k", "BITOP AND k none",
	}
	for _, tt := range []struct {
		before  string
		changes []string
	}{
		{"SET k 1", keys}, {"PING", keys}, {"SET k 1 PX 1", keys},
		{"RPUSH k a b", []string{"LPUSH k x", "RPUSHX k x", "LSET k 0 a", "LTRIM k 0 -1", "LTRIM k 1 1", "LREM k 0 none", "LREM k 0 a", "LPOP k", "LPOP k 0", "LRANGE k 0 -1", "LINSERT k BEFORE none x", "LINSERT k BEFORE a x",
			"LMOVE k k LEFT LEFT", "RPOPLPUSH k other", "LMPOP 1 k LEFT", "LPOP k 5", "SET k 1", "INCR k"}},
		{"PFADD k a", []string{"PFADD k", "PFADD k a", "PFADD k b", "PFCOUNT k", "PFCOUNT k k", "PFMERGE k", "PFDEBUG ENCODING k"}},
		{"HSET k f 1 g 2", []string{"HSET k f 1", "HSETNX k f 2", "HSETNX k h 2", "HDEL k none", "HDEL k f", "HDEL k f g", "HINCRBY k f 0", "HGETALL k", "HINCRBYFLOAT k f 0"}},
		{"SADD k a b", []string{"SADD k a", "SADD k c", "SREM k none", "SREM k a", "SPOP k", "SMOVE k other none", "SMOVE k other a", "SUNIONSTORE k k", "SINTERSTORE k k none", "SDIFFSTORE none k none", "SMEMBERS k"}},
	} {
		before := tt.before
		for _, change := range tt.changes {
			if atFollower && change == "PFCOUNT k" {
				continue // with a log it is a mere read, which does not store its result
			}
			for _, own := range []bool{false, true} {
				if balanced && (own || strings.Contains(before, "PX")) {
					continue // DEBUG keeps the expired key only at one node
				}
				say := func(address string) string {
					p := dial(t, "unix", address)
					p.do("FLUSHALL")
					p.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
					p.do(strings.Split(before, " ")...)
					if strings.Contains(before, "PX") {
						p.do("DEBUG", "SLEEP", "0.003")
					}
					p.do("WATCH", "k")
					other := p
					if !own {
						other = dial(t, "unix", address)
					}
					for line := range strings.SplitSeq(change, "; ") {
						if line == "SLEEP" {
							other.do("DEBUG", "SLEEP", "0.003")
							continue
						}
						other.do(strings.Split(line, " ")...)
					}
					p.do("MULTI")
					p.do("PING")
					return p.do("EXEC")
				}
				assert.Equal(t, say(redis), say(ours), "%s; WATCH k; %s; EXEC (the same client changes it: %v)", before, change, own)
			}
		}
	}
}
