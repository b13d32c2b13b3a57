//go:build interop

package interop

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp/proctest"
)

// talker is one of several connections in a script. A goroutine reads its replies, because commands may wait.
type talker struct {
	*testClient
	id      int64
	replies chan string
	all     []string
	waiting int // commands without a reply
}

// converseAll runs a script of commands on several connections. Each line begins with the name of a connection, and "|" joins
// commands that are sent in one write. A line ends when its reply is there or when the server shows that the client waits. At
// the end all waiting clients are unblocked. It returns all replies by connection.
func converseAll(t *testing.T, network, address, proto, script string) string {
	return converseInSteps(t, network, address, proto, script, func(func() string) {})
}

// converseInSteps is converseAll, and calls step after each line with commands. state describes the keys and the waits.
func converseInSteps(t *testing.T, network, address, proto, script string, step func(state func() string)) string {
	control := dial(t, network, address)
	control.do("FLUSHALL")
	talkers := map[byte]*talker{}
	text := ""
	flags := func(id int64) string {
		_, line, _ := strings.Cut(control.do("CLIENT", "LIST", "ID", decimal(id)), " flags=")
		line, _, _ = strings.Cut(line, " ")
		return line
	}
	state := func() (all string) {
		for _, name := range slices.Sorted(maps.Keys(talkers)) {
			if strings.Contains(flags(talkers[name].id), "b") {
				all += string(name) + " waits; "
			}
		}
		return all + control.do("DBSIZE")
	}
	for line := range strings.SplitSeq(script, "; ") {
		p := talkers[line[0]]
		if p == nil {
			p = &talker{testClient: dial(t, network, address), replies: make(chan string, 100)}
			p.do("HELLO", proto)
			p.id = p.testClient.id()
			talkers[line[0]] = p
			go func() {
				for {
					reply, err := proctest.ReadReply(p.In)
					if err != nil {
						close(p.replies)
						return
					}
					p.replies <- string(reply)
				}
			}()
		}
		switch line[2:] {
		case "LEAVE":
			for ; p.waiting > 1; p.waiting-- { // only the last command waits
				p.all = append(p.all, <-p.replies)
			}
			_ = p.Close()
			for flags(p.id) != "" {
			}
			continue
		case "SERVED": // with a log, the second consumer of a group gets its entries one commit later
			for strings.Contains(flags(p.id), "b") {
			}
			continue
		case "WAITS": // again, after another connection has sent it a value
			for !strings.Contains(flags(p.id), "b") {
			}
			continue
		}
		input := ""
		for command := range strings.SplitSeq(line[2:], "|") {
			for name, other := range talkers {
				command = strings.ReplaceAll(command, "@"+string(name), decimal(other.id))
			}
			input += request(strings.Split(command, " ")...)
			p.waiting++
		}
		p.send(input)
		for done := false; !done && p.waiting > 0; {
			select {
			case reply := <-p.replies:
				p.all = append(p.all, reply)
				p.waiting--
			default:
				// Short timeouts end by themselves, and so does a flush, for which Redis blocks its client.
				brief := strings.Contains(line, " 0.0") || strings.Contains(line, " BLOCK 9 ") || strings.Contains(line, "FLUSH")
				done = !brief && strings.Contains(flags(p.id), "b")
			}
		}
		step(state)
	}
	for name := byte('A'); name <= 'Z'; name++ {
		p := talkers[name]
		if p == nil {
			continue
		}
		_, err := p.Write([]byte(request("ECHO", "end")))
		for open := err == nil; open; {
			select {
			case reply, ok := <-p.replies:
				if open = ok && !strings.HasSuffix(reply, "end\r\n"); open {
					p.all = append(p.all, reply)
				}
			default:
				control.do("CLIENT", "UNBLOCK", decimal(p.id), "ERROR")
			}
		}
		text += fmt.Sprintf("%c: %q\n", name, p.all)
	}
	for _, key := range []string{"k", "a", "b", "c", "d"} {
		text += key + ": " + control.do("TYPE", key) + control.do("LRANGE", key, "0", "-1") + control.do("ZRANGE", key, "0", "-1") + "\n"
	}
	return text
}

// blockingScripts have clients that wait. Each runs against Redis and against a node.
var blockingScripts = []string{
	"A BLPOP k 0; B RPUSH k 1 2 3; B LRANGE k 0 -1",
	"A BRPOP k 0; B RPUSH k 1 2 3; B LRANGE k 0 -1",
	"A BLPOP k 0; B BLPOP k 0; C BLPOP k 0; D RPUSH k 1; A BLPOP k 0; D RPUSH k 2; D RPUSH k 3; D RPUSH k 4",
	"A BLPOP k 0; B EVAL redis.call('RPUSH',KEYS[1],1) 1 k; A BZPOPMIN a 0; B EVAL redis.call('ZADD','a',1,1) 0",
	"A BLPOP k 0; B RPUSH k 1|LPOP k|LLEN k",
	"A BLPOP k 0; B BLPOP k 0; C BLPOP k 0; D RPUSH k 1 2; D RPUSH k 3 4",
	"A BLPOP a b c d 0; B BLPOP d c b a 0; C RPUSH d 1; C RPUSH a 2",
	"A BLPOP k k 0; B RPUSH k 1 2; A BLPOP a k k 0; A BLPOP a a 0",
	"B RPUSH k 1; A BLPOP a k 0; A BLPOP k a 0.01; A BLPOP k 0.001",
	"A BLPOP k 0|PING|SET a 1|GET a; B GET a; B RPUSH k 1",
	"A BLPOP k 0|BLPOP k 0|BLPOP k 0; B RPUSH k 1; A WAITS; B RPUSH k 2; A WAITS; B RPUSH k 3",
	"A BLPOP k x; A BLPOP k -1; A BLPOP k inf; A BLPOP k 0x; A BLMOVE a b LEFT FOO 0; A BLMOVE a b LEFT LEFT x; A BRPOPLPUSH a b x; A BLPOP k; A BLMPOP 0 0 a LEFT; A BLMPOP x 0 a LEFT; A BLMPOP x 1 a FOO; A BLMPOP x 1 a LEFT; A BLMPOP x 1 a LEFT COUNT x; A BZMPOP x 1 a MIN COUNT x; A BLMPOP 0 1 a FOO; A BLMPOP 0 1 a LEFT COUNT 0; A BLMPOP 0 2 a LEFT; A BZMPOP 0 0 a MIN; A BZMPOP x 1 a MIN; A BZMPOP 0 1 a FOO",
	"A SET a x; A BLPOP a k 0; B RPUSH k 1; A BLPOP k a 0; A BLPOP a k 0; A BZPOPMIN a 0; A BLMOVE a b LEFT LEFT 0; A BLMPOP 0 2 a k LEFT; A BZMPOP 0 1 a MIN",
	"A BLPOP k 0; B SET k x; B DEL k; B ZADD k 1 m; B DEL k; B RPUSH k 1",
	"A BLPOP k 0; B BZPOPMIN k 0; C ZADD k 1 m; C RPUSH k 1",
	"A BLPOP k 0; B BZPOPMIN k 0; C RPUSH k 1 2; C DEL k; C ZADD k 1 m 2 n",
	"A BLMPOP 0 2 a b LEFT COUNT 2; B RPUSH b 1 2 3",
	"A BLMPOP 0 1 k RIGHT; B RPUSH k 1 2 3; A BLMPOP 0 1 k RIGHT COUNT 5; A BLMPOP 0.01 1 k LEFT",
	"A BZMPOP 0 2 a b MAX COUNT 2; B ZADD b 1 x 2 y 3 z; A BZMPOP 0 1 b MIN; A BZMPOP 0.01 1 b MIN",
	"A BZPOPMIN a b 0; B ZADD b 1.5 x 2 y; A BZPOPMAX a b 0; A BZPOPMAX a b 0.01; A BZPOPMAX a 0; B ZADD a 1 x 2 y",
	"A BLMOVE a b LEFT RIGHT 0; B RPUSH b 9; B RPUSH a 1 2",
	"A BRPOPLPUSH a b 0; B RPUSH a 1 2; A BRPOPLPUSH a b 0; A BRPOPLPUSH a b 0.01; A BLMOVE a b LEFT LEFT 0.01",
	"A BLMOVE a b LEFT RIGHT 0; B SET b x; B RPUSH a 1 2",
	"A BLMOVE a b LEFT RIGHT 0; B BLMOVE b c LEFT RIGHT 0; C BLMOVE c d LEFT RIGHT 0; D BLPOP d 0; E RPUSH a 1 2",
	"A BLMOVE a b LEFT RIGHT 0; B BLMOVE b a LEFT RIGHT 0; C RPUSH a 1",
	"A BLMOVE k k LEFT RIGHT 0; B BLPOP k 0; C RPUSH k 1 2",
	"A BLPOP k 0; B RPUSH a 1; B RENAME a k", "A BLPOP k 0; B RPUSH a 1; B RENAMENX a k", "A BLPOP k 0; B RPUSH a 1 2; B COPY a k",
	"A BLPOP k 0; B SELECT 1; B RPUSH k 1; B MOVE k 0", "A BLPOP k 0; B SELECT 1; B RPUSH k 1; B COPY k k DB 0",
	"A BLPOP k 0; B SELECT 1; B RPUSH k 1; B SWAPDB 0 1", "A BLPOP k 0; B SELECT 1; B RPUSH k 1; B SWAPDB 1 0", "A BLPOP k 0; B SELECT 1; B RPUSH k 1; B SWAPDB 1 2",
	"A SELECT 1; A BLPOP k 0; B RPUSH k 1; B SWAPDB 0 1",
	"A BLPOP k 0; B SELECT 1; B RPUSH k 1 2 3; B MOVE k 0|SELECT 0|LPOP k|LLEN k", "A BLPOP k 0; B SELECT 1; B RPUSH k 1 2 3; B COPY k k REPLACE DB 0|SELECT 0|LPOP k|LLEN k",
	"A BLPOP a 0; B BLPOP k 0; C SELECT 1; C RPUSH a 1 2 3; C MULTI|MOVE a 0|SELECT 0|RPUSH k 4 5|SELECT 1|EXEC|SELECT 0|LPOP a|LPOP k",
	"A BLPOP k 0; B LMOVE a k LEFT LEFT; B RPUSH a 1 2; B LMOVE a k LEFT LEFT; C BLPOP k 0; B RPOPLPUSH a k",
	"A BZPOPMIN k 0; B ZADD a 1 x; B ZUNIONSTORE k 1 a; A BZPOPMIN k 0; B ZINTERSTORE k 2 a a; A BZPOPMIN k 0; B ZRANGESTORE k a 0 -1; A BZPOPMIN k 0; B ZDIFFSTORE k 1 a; A BZPOPMIN k 0; B ZINCRBY k 1 x",
	"A BLPOP k 0; B RESTORE k 0 \x01\x01\x01\x61\x0b\x00\x01\x00\x00\x00\x00\x00\x00\x00; B LINSERT k BEFORE 1 2; B LPUSHX k 1; B FLUSHALL; B LPUSH k 1",
	"A BLPOP k 0; B MULTI; B RPUSH k 1; B DEL k; B EXEC; B RPUSH k 2",
	"A BLPOP k 0; B MULTI; B RPUSH k 1; B RPUSH k 2; B LPOP k; B EXEC",
	"A BLPOP a b 0; B MULTI; B DEL a; B SET b x; B RPUSH a 1; B DEL b; B RPUSH b 2; B EXEC",
	"A BLPOP a 0; B BLPOP b 0; C MULTI; C RPUSH a 1; C SELECT 1; C RPUSH b 2; C SELECT 0; C RPUSH b 3; C EXEC",
	"A MULTI; A BLPOP k 0; A BRPOP k 0; A BLMPOP 0 1 k LEFT; A BLMOVE a b LEFT LEFT 0; A BRPOPLPUSH a b 0; A BZPOPMIN k 0; A BZPOPMAX k 0; A BZMPOP 0 1 k MIN; A RPUSH k 1; A BLPOP k 0; A BLPOP k x; A EXEC",
	"A BLPOP k 0; B CLIENT UNBLOCK @A; A BLPOP k 0; B CLIENT UNBLOCK @A TIMEOUT; A BLPOP k 0; B CLIENT UNBLOCK @A ERROR; B CLIENT UNBLOCK @A; B CLIENT UNBLOCK @B; A BLMOVE a b LEFT LEFT 0; B CLIENT UNBLOCK @A; A PING",
	"A WAIT 1 0; B CLIENT UNBLOCK @A; A WAIT 1 0; B CLIENT UNBLOCK @A ERROR; B CLIENT UNBLOCK @A; A WAIT 0 0; A WAIT 1 20; A PING",
	"A BLPOP k 0; B BLPOP k 0; C CLIENT UNBLOCK @A; C RPUSH k 1; C RPUSH k 2",
	"A BLPOP k 0; B BLPOP k 0; A LEAVE; C RPUSH k 1; C RPUSH k 2",
	"A BLPOP k 0; B BLPOP k 0; C CLIENT KILL ID @A; C RPUSH k 1; C RPUSH k 2",
	"A CLIENT REPLY SKIP|BLPOP k 0|PING; B RPUSH k 1 2",
	"A WATCH k; B BLPOP k 0; C RPUSH k 1; A MULTI; A PING; A EXEC",
	"A WATCH a; A BLPOP k 0; B SET a 1; B RPUSH k 1; A MULTI; A PING; A EXEC",
	"A BLPOP k 0; B SET k x EX 100; B SETEX k 1 y; B MSET k 1 a 2; B DEL k a; B MSET a 1 b 2|RPUSH k 1|RPUSH k 2",
}

// readingScripts have clients that wait for the entries of streams.
var readingScripts = []string{
	"A XREAD BLOCK 0 STREAMS k $; B XREAD BLOCK 0 STREAMS k 5; B XADD k 1 a 1; B XADD k 5 a 1; C XADD k 6 a 2; C XADD k 7 a 3",
	"A XREAD BLOCK 0 STREAMS k $|PING; B XREAD BLOCK 0 COUNT 1 STREAMS k 0; C XREAD COUNT 9 BLOCK 0 STREAMS a k 0 0; D XADD k 1 a 1|XLEN k",
	"D XADD k 1 a 1; A XREAD BLOCK 0 STREAMS k 0; A XREAD BLOCK 9 STREAMS k $; A XREAD BLOCK 5 BLOCK 0 STREAMS a k $ $; D XADD a 1 a 1; D XADD k 2 a 1",
	"A XREAD BLOCK 0 STREAMS k 3; B XADD k 1 a 1; B XADD k 4 a 1; A XREAD BLOCK 0 STREAMS k a k 9 9 4; B XADD a 10 a 1; B XADD k 5 a 1",
	"A XREAD BLOCK x STREAMS k $; A XREAD BLOCK -1 STREAMS k $; A XREAD BLOCK 1.5 STREAMS k $; A XREAD BLOCK 0 STREAMS k x; A XREAD BLOCK 0 STREAMS k; A XREAD BLOCK; A XREAD BLOCK 0 STREAMS k >; A XREAD STREAMS k $; A XREAD BLOCK 0 FOO STREAMS k $",
	"A SET k x; A XREAD BLOCK 0 STREAMS k $; A DEL k; A XREAD BLOCK 0 STREAMS k $; B SET k x; B DEL k; B RPUSH k 1; B DEL k; B XADD k 1 a 1",
	"A XREAD BLOCK 0 STREAMS k $; B MULTI; B XADD k 1 a 1; B XADD k 2 a 2; B EXEC; A XREAD BLOCK 0 STREAMS k $; B MULTI; B XADD k 3 a 1; B DEL k; B EXEC; B XADD k 4 a 1",
	"A MULTI; A XREAD BLOCK 0 STREAMS k $; A XADD k 1 a 1; A XREAD BLOCK 0 STREAMS k $; A XREAD BLOCK 0 STREAMS k 0; A EXEC",
	"A XREAD BLOCK 0 STREAMS k 0; B XADD a 1 a 1; B RENAME a k; A XREAD BLOCK 0 STREAMS k 1; B XADD a 5 a 1; B COPY a k REPLACE; A XREAD BLOCK 0 STREAMS k 5; B SELECT 1; B XADD k 7 a 1; B SWAPDB 0 1",
	"A XREAD BLOCK 0 STREAMS k $; B CLIENT UNBLOCK @A; A XREAD BLOCK 0 STREAMS k $; B CLIENT UNBLOCK @A ERROR; A XREAD BLOCK 0 STREAMS k $; A LEAVE; B XADD k 1 a 1",
	"A XREAD BLOCK 0 STREAMS k 0; B XGROUP CREATE k g $ MKSTREAM; B XADD k 1 a 1; A BLPOP a 0; B XREAD BLOCK 0 STREAMS a 0; C XADD a 1 a 1; C DEL a; C RPUSH a 1",
	"A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; B XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; B XADD k 1 a 1; B XPENDING k g; B XLEN k",
	"C XGROUP CREATE k g $ MKSTREAM; C XGROUP CREATE k h $; A XREADGROUP GROUP g x COUNT 1 BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; D XREADGROUP GROUP h z BLOCK 0 NOACK STREAMS k >; E XREAD BLOCK 0 STREAMS k $; C XADD k 1 a 1; C XADD k 2 a 2; C XPENDING k g; C XPENDING k h; C XINFO GROUPS k",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x COUNT 1 BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; C MULTI; C XADD k 1 a 1; C XADD k 2 a 2; C XADD k 3 a 2; C EXEC; B SERVED; C XINFO GROUPS k",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; D XREAD BLOCK 0 STREAMS k $; C XGROUP DESTROY k g; C XADD k 1 a 1",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; D XREAD BLOCK 0 STREAMS k $; C DEL k; C XADD k 1 a 1",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; C SET k x; C DEL k; C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; C RENAME k a; C XADD a 1 a 1",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; C FLUSHALL; C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; C FLUSHDB; C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; C SWAPDB 0 1",
	"C XGROUP CREATE k g $ MKSTREAM; C XGROUP CREATE a g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k a > >; C XADD a 1 a 1; A XREADGROUP GROUP g x BLOCK 0 STREAMS k a > 0; A XREADGROUP GROUP g x BLOCK 0 STREAMS k a 0 >; A XREADGROUP GROUP g x BLOCK 9 STREAMS k a > >; A XREADGROUP GROUP g x BLOCK 0 STREAMS k $; C DEL a; C XADD k 1 a 1",
	"C XGROUP CREATE k g $ MKSTREAM; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; A LEAVE; C XADD k 1 a 1; C XPENDING k g; C XGROUP SETID k g 0; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; B XREADGROUP GROUP g y BLOCK 0 STREAMS k >; C XADD k 2 a 1",
	"C XGROUP CREATE k g $ MKSTREAM; A MULTI; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; A XADD k 1 a 1; A XREADGROUP GROUP g x BLOCK 0 STREAMS k >; A EXEC; C XINFO GROUPS k",
}

func TestClientsWaitAsInRedis(t *testing.T)           { waitAsInRedis(t, blockingScripts) } // conv:B1, conv:B4
func TestClientsWaitForStreamsAsInRedis(t *testing.T) { waitAsInRedis(t, readingScripts) }

// A client that waits for several keys is served from the key that got a value first, whatever the others hold then. Redis runs the
// command again instead, so it prefers the first key, and fails if that has got another type.
func TestAClientIsServedFromTheKeyThatWokeIt(t *testing.T) {
	n := startCompared(t, "unix")
	for _, script := range []string{
		"A BLPOP a b 0; B SET a x; B RPUSH b 1",
		"A BLPOP a b 0; B MULTI; B RPUSH b 1; B RPUSH a 2; B EXEC",
	} {
		assert.Contains(t, converseAll(t, "unix", n.addr.String(), "2", script), fmt.Sprintf("A: [%q]", request("b", "1")), script)
	}
}

// streamGone matches the errors of a waiting XREADGROUP, whose texts have changed since Redis 7.0. Package node tests the later ones.
var streamGone = regexp.MustCompile(`(UNBLOCKED the stream key|NOGROUP the consumer group this client was blocked on) no longer exists|` +
	`NOGROUP No such key '\w+' or consumer group '\w+' in XREADGROUP with GROUP option|WRONGTYPE Operation against a key holding the wrong kind of value`)

func waitAsInRedis(t *testing.T, scripts []string) {
	redis, alone, logged := startRedis(t), startCompared(t, "unix"), startProcess(t, "--appendonly", "yes", "--fsync", "no")
	for _, script := range scripts {
		if atFollower && strings.Contains(script, " WAIT 1 ") {
			continue // it has replicas
		}
		for _, proto := range []string{"2", "3"} {
			converse := func(network, address string) string {
				return streamGone.ReplaceAllString(converseAll(t, network, address, proto, script), "the stream is gone")
			}
			want := converse("unix", redis)
			assert.Equal(t, want, converse("unix", alone.addr.String()), "RESP%s: %s", proto, script)
			assert.Equal(t, want, converse("tcp", logged.addr.String()), "with a log, RESP%s: %s", proto, script)
		}
	}
}
