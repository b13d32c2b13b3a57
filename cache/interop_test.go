//go:build interop

package cache

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/persist/rdb"
	"duva/resp"
	"duva/resp/redistest"
)

var (
	interopCommands = flag.Int("interop.commands", 20000, "random commands that are compared with redis-server")
	interopSeed     = flag.Uint64("interop.seed", 1, "seed of the commands")
)

// redisServer is a redis-server that runs for one test.
type redisServer struct {
	t testing.TB
	*redistest.Server
}

func startRedis(t testing.TB) *redisServer {
	return &redisServer{t, redistest.Start(t, "--enable-debug-command", "yes")}
}

// slowest is the longest time that redis-server has taken for a reply. The two servers get a command at times that differ by
// that much, and so do the deadlines.
var slowest time.Duration

// do returns the raw reply.
func (s *redisServer) do(args ...string) string { return s.pipeline([][]string{args})[0] }

// pipeline sends all commands before it reads the replies.
func (s *redisServer) pipeline(batch [][]string) (replies []string) {
	began := time.Now()
	replies = s.Pipeline(batch)
	slowest = max(slowest, time.Since(began))
	return replies
}

// TestRepliesAgreeWithRedis sends the same random commands to a Space and to redis-server and compares the replies
// byte by byte. Only the order of KEYS and SCAN and the elapsed time may differ.
func TestRepliesAgreeWithRedis(t *testing.T) { // seed:C1, seed:C2, seed:C3, seed:C4, seed:L1, seed:P4
	seed := *interopSeed
	redis, ours := startRedis(t), newTestClient(t)
	g := &generator{rand.New(rand.NewPCG(seed, seed))}
	var history []string
	compared := 0
	for n := range *interopCommands {
		if n%97 == 0 {
			db := g.IntN(3)
			redis.do("SELECT", strconv.Itoa(db))
			ours.db = db
		}
		if n%1009 == 0 {
			ours.proto = int8(2 + g.IntN(2))
			redis.do("HELLO", strconv.Itoa(int(ours.proto)))
		}
		args := g.command()
		ours.now = time.Now().UnixMilli()
		want, got := redis.do(args...), ours.do(args...)
		history = append(history, fmt.Sprintf("%q -> %.200q", args, want))
		if !sameReply(args, want, got) {
			t.Errorf("after %d commands: %q\n got %.600q\nwant %.600q\nbefore:\n%s", n, args, got, want,
				strings.Join(history[max(0, len(history)-12):], "\n"))
			if compared++; compared > 10 {
				t.FailNow()
			}
		}
		// Redis counts a key with a deadline in the past until it is accessed. Duva deletes it at once.
		if len(args) > 4 {
			redis.do(append([]string{"EXISTS"}, args[1:]...)...)
		}
	}
	for db := range 3 {
		ours.db = db
		redis.do("SELECT", strconv.Itoa(db))
		for _, key := range keysOf(redis.do("KEYS", "*")) {
			for _, args := range [][]string{{"GET", key}, {"PEXPIRETIME", key}, {"OBJECT", "ENCODING", key}, {"OBJECT", "REFCOUNT", key}} {
				if want, got := redis.do(args...), ours.do(args...); !sameReply(args, want, got) {
					t.Errorf("at the end: %q is %q, want %q", args, got, want)
				}
			}
		}
	}
}

func keysOf(reply string) (keys []string) {
	lines := strings.Split(reply, "\r\n")
	for i := 2; i < len(lines); i += 2 {
		keys = append(keys, lines[i])
	}
	return keys
}

// sameReply reports whether two replies to a command are equal or differ only where they may.
func sameReply(args []string, want, got string) bool {
	if want == got {
		return true
	}
	switch strings.ToLower(args[0]) {
	case "scan":
		if !strings.Contains(want, "*2\r\n$1\r\n0\r\n") || !strings.Contains(got, "*2\r\n$1\r\n0\r\n") {
			return strings.HasPrefix(want, "*2") && strings.HasPrefix(got, "*2") // SCAN may stop anywhere
		}
		fallthrough
	case "keys":
		a, b := strings.SplitAfter(want, "\r\n"), strings.SplitAfter(got, "\r\n")
		slices.Sort(a)
		slices.Sort(b)
		return slices.Equal(a, b)
	case "ttl", "pttl", "expiretime", "pexpiretime":
		a, err1 := strconv.ParseInt(strings.TrimSpace(want[1:]), 10, 64)
		b, err2 := strconv.ParseInt(strings.TrimSpace(got[1:]), 10, 64)
		return err1 == nil && err2 == nil && a > 0 && b > 0 && max(a-b, b-a) < 3000+slowest.Milliseconds()
	case "dump":
		a, errA := rdb.ParsePayload([]byte(bulkOf(want)), maxStringBytes)
		b, errB := rdb.ParsePayload([]byte(bulkOf(got)), maxStringBytes)
		return errA == nil && errB == nil && string(a) == string(b) // the compression may differ
	case "object":
		// In Redis a string stays raw if it moves to a key that is short enough for embstr.
		return bulkOf(want) == "raw" && bulkOf(got) == "embstr"
	}
	return false
}

// bulkOf returns the string of a bulk reply.
func bulkOf(reply string) string {
	_, text, _ := strings.Cut(reply, "\r\n")
	return strings.TrimSuffix(text, "\r\n")
}

// generator creates commands that are valid, nearly valid and invalid.
type generator struct{ *rand.Rand }

func (g *generator) pick(from ...string) string { return from[g.IntN(len(from))] }

func (g *generator) key() string {
	if g.IntN(40) == 0 {
		return g.pick("", "{tag}1", "{tag}2", "a\r\nb", "\x00\xff", strings.Repeat("long", 100))
	}
	return g.pick("a", "b", "c", "d", "e", "f", "g", "key:1", "key:2", "key:3", "number", "float", "hello", "hallo", "h*llo")
}

func (g *generator) integer() string {
	switch g.IntN(6) {
	case 0:
		return g.pick("9223372036854775807", "-9223372036854775808", "9223372036854775808", "-9223372036854775809",
			"9223372036854775", "9223372036854776", "-9223372036854776", "4611686018427387904")
	case 1:
		return g.pick("", "x", "1.5", "+1", "01", "-0", " 1", "1 ", "1e3", "0x10", "-", "--1", "1\x00", "00")
	}
	return strconv.Itoa(g.IntN(400) - 100)
}

func (g *generator) float() string {
	switch g.IntN(4) {
	case 0:
		return g.integer()
	case 1:
		return g.pick("inf", "-inf", "nan", "Infinity", "1e400", "-1e400", "1e4932", "1.2e4932", "1e-5000", "1e-400", "0x1p3", "0x1.8", "0x",
			"1e", ".", ".5", "5.", "+.5e1", "1e+2", "-0", "0e99999", "3.0e", "1e99999", "0xAp-2", "infinit", "1_0", "5e-324", "1e17", "1e18",
			"3.4028234663852886e38", "1.7976931348623157e308", "123456789012345678901234567890", "0.00000000000000001", "0.000000000000000005")
	}
	return strconv.FormatFloat(float64(g.IntN(2000000)-1000000)/float64([]int{1, 3, 7, 10, 100, 1000, 1000000}[g.IntN(7)]),
		"efg"[g.IntN(3)], g.IntN(20)-1, 64)
}

func (g *generator) value() string {
	switch g.IntN(8) {
	case 0, 1:
		return g.integer()
	case 2:
		return g.float()
	case 3:
		return strings.Repeat(g.pick("x", "yz"), g.IntN(60))
	case 4:
		return g.pick("", "0", "9999", "10000", "-1", "\x00\x01\x02", "line\r\nend", strings.Repeat("v", 44), strings.Repeat("v", 45))
	case 5:
		if g.IntN(20) == 0 {
			return strings.Repeat("large", 1+g.IntN(40000))
		}
	}
	return g.pick("one", "two", "three")
}

func (g *generator) pattern() string {
	return g.pick("*", "a*", "*e*", "*o", "h?llo", "h[ae]llo", "h[^e]llo", `h\*llo`, "key:[1-2]", "key:[2-1]", "*:*", "**", "", "[", "[^", "[a-", `\`,
		"hello", "*l*l*o", "?", "??", "*[", "{tag}*", "k*y*?")
}

// relative and at are arguments of deadlines: long ago, or long after the test.
func (g *generator) relative() string {
	s := g.integer()
	if n, err := strconv.Atoi(s); err == nil && strconv.Itoa(n) == s && 0 < n && n < 1000 {
		s += "0000000"
	}
	return g.pick("2000000", "0", "-1", "-100000", s)
}
func (g *generator) at(unit int64) string {
	return g.pick("1", "0", "-5", strconv.FormatInt((time.Now().Unix()+int64(1000*(1+g.IntN(3))))*unit, 10), g.integer())
}

func (g *generator) expiry() []string {
	switch g.IntN(6) {
	case 0:
		return []string{g.pick("EX", "ex"), g.relative()}
	case 1:
		return []string{"PX", g.relative()}
	case 2:
		return []string{"EXAT", g.at(1)}
	case 3:
		return []string{"pxat", g.at(1000)}
	case 4:
		return []string{g.pick("KEEPTTL", "PERSIST")}
	}
	return []string{g.pick("EX", "PX", "EXAT", "foo", "")}
}

func (g *generator) setOptions() (args []string) {
	for range g.IntN(4) {
		switch g.IntN(4) {
		case 0:
			args = append(args, g.pick("NX", "XX", "nx"))
		case 1:
			args = append(args, g.pick("GET", "get"))
		case 2:
			args = append(args, g.expiry()...)
		case 3:
			args = append(args, g.condition()...)
		}
	}
	if slices.Contains(args, "short") { // after the reply of GET, Redis sends the error for such a digest as a second reply
		args = slices.DeleteFunc(args, func(arg string) bool { return strings.EqualFold(arg, "get") })
	}
	return args
}

// condition returns an option such as IFEQ with its value. Most values are those that the keys often have.
func (g *generator) condition() []string {
	word := g.pick("one", "two", "three")
	if g.IntN(2) == 0 {
		return []string{g.pick("IFEQ", "ifeq", "IFNE", "IF"), g.pick(word, word, g.value())}
	}
	digest := fmt.Sprintf(g.pick("%016x", "%016X"), xxh3([]byte(word)))
	return []string{g.pick("IFDEQ", "IFDNE"), g.pick(digest, digest, digest, "no digest at all", "short")}
}

// increment returns an INCREX.
func (g *generator) increment() []string {
	args, by, number := []string{"INCREX", g.pick("number", "float", g.key())}, "BYINT", g.integer
	if g.IntN(3) == 0 {
		by, number = "BYFLOAT", g.float
	}
	options := [][]string{{by, number()}, {"LBOUND", number()}, {"ubound", number()}, {"SATURATE"}, g.expiry(), {"ENX"}}
	options = slices.DeleteFunc(options, func(o []string) bool { return o[0] != "BYFLOAT" && g.IntN(5) > 1 })
	if len(options) > 0 && g.IntN(20) == 0 {
		options = append(options, options[g.IntN(len(options))])
	}
	g.Shuffle(len(options), func(i, j int) { options[i], options[j] = options[j], options[i] })
	return append(args, slices.Concat(options...)...)
}

func (g *generator) repeat(f func() []string) (args []string) {
	for range 1 + g.IntN(4) {
		args = append(args, f()...)
	}
	return args
}

func (g *generator) command() []string {
	args := g.wellFormed()
	switch g.IntN(30) {
	case 0:
		args = args[:1+g.IntN(len(args))]
	case 1:
		args = append(args, g.value())
	case 2:
		args[0] = g.pick(strings.ToLower(args[0]), args[0]+"x", "foo", "a\r\nb", "GETT", "", strings.Repeat("x", 200))
	}
	// Creating a string of 512 MB is fast, but comparing it is not.
	if Is([]byte(args[0]), "setrange") && len(args) > 2 {
		if n, err := strconv.ParseInt(args[2], 10, 64); err == nil && n > 100000 && n < maxStringBytes {
			args[2] = "7"
		}
	}
	return args
}

func (g *generator) wellFormed() []string {
	k, v, i := g.key, g.value, g.integer
	conditions := func(args ...string) []string {
		for range max(0, g.IntN(5)-2) {
			args = append(args, g.pick("NX", "XX", "GT", "LT", "lt", "foo", "fo\r\no\n"))
		}
		return args
	}
	switch g.IntN(64) {
	case 0, 1, 2, 3, 4:
		return append([]string{"SET", k(), v()}, g.setOptions()...)
	case 5:
		return []string{"SETNX", k(), v()}
	case 6:
		return []string{g.pick("SETEX", "PSETEX"), k(), g.relative(), v()}
	case 7, 8:
		return []string{"GET", k()}
	case 9:
		return []string{"GETSET", k(), v()}
	case 10:
		return []string{"GETDEL", k()}
	case 11, 12:
		args := []string{"GETEX", k()}
		if g.IntN(4) > 0 {
			args = append(args, g.expiry()...)
		}
		return args
	case 13:
		return append([]string{g.pick("MGET", "EXISTS", "TOUCH", "DEL", "UNLINK")}, g.repeat(func() []string { return []string{k()} })...)
	case 14:
		return append([]string{"MSET"}, g.repeat(func() []string { return []string{k(), v()} })...)
	case 15:
		return append([]string{"MSETNX"}, g.repeat(func() []string { return []string{k(), v()} })...)
	case 16, 17:
		return []string{"APPEND", k(), v()}
	case 18:
		return []string{"STRLEN", k()}
	case 19, 20:
		return []string{g.pick("INCR", "DECR"), g.pick("number", k())}
	case 21, 22:
		return []string{g.pick("INCRBY", "DECRBY"), g.pick("number", k()), i()}
	case 23, 24, 25, 26:
		return []string{"INCRBYFLOAT", g.pick("float", "number", k()), g.float()}
	case 27:
		return []string{"SETRANGE", k(), i(), v()}
	case 28, 29:
		return []string{g.pick("GETRANGE", "SUBSTR"), k(), i(), i()}
	case 30, 31:
		return []string{"OBJECT", g.pick("ENCODING", "encoding", "REFCOUNT", "FREQ", "HELP", "foo"), k()}
	case 32:
		return []string{"TYPE", k()}
	case 33:
		return []string{"KEYS", g.pattern()}
	case 34:
		args := []string{"SCAN", g.pick("0", "0", "0", "+0", "-0", "x", "99999999999999999999", "0x")}
		for _, o := range [][]string{{"MATCH", g.pattern()}, {"TYPE", g.pick("string", "STRING", "hash", "foo")}, {g.pick("MATCH", "TYPE", "COUNT", "FOO")}} {
			if g.IntN(3) == 0 {
				args = append(args, o...)
			}
		}
		return append(args, "COUNT", g.pick("1000", "1000", "1000", "0", "-1", "x", "1000000"))
	case 35, 36:
		return []string{g.pick("RENAME", "RENAMENX"), k(), k()}
	case 37, 38:
		args := []string{"COPY", k(), k()}
		for _, o := range [][]string{{"REPLACE"}, {"DB", g.pick("0", "1", "2", "16", "-1", "x", "99999999999")}, {g.pick("DB", "foo")}} {
			if g.IntN(3) == 0 {
				args = append(args, o...)
			}
		}
		return args
	case 39:
		return []string{"MOVE", k(), g.pick("0", "1", "2", "99", "x")}
	case 40:
		if g.IntN(20) > 0 {
			return []string{"DBSIZE"}
		}
		return g.flush()
	case 41:
		return conditions("EXPIRE", k(), g.relative())
	case 42:
		return conditions("PEXPIRE", k(), g.relative())
	case 43:
		return conditions("EXPIREAT", k(), g.at(1))
	case 44:
		return conditions("PEXPIREAT", k(), g.at(1000))
	case 45, 46:
		return []string{g.pick("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"), k()}
	case 47:
		return []string{"PERSIST", k()}
	case 48:
		return []string{"DUMP", k()}
	case 49:
		return []string{g.pick("DIGEST", "DELEX"), k()}
	case 50, 51:
		return append([]string{"DELEX", k()}, g.condition()...)
	case 52, 53:
		return append([]string{"SET", k(), g.pick("one", "two", "three")}, g.condition()...)
	case 54, 55:
		pairs := g.repeat(func() []string { return []string{k(), v()} })
		count := strconv.Itoa(len(pairs) / 2)
		return slices.Concat([]string{"MSETEX", g.pick(count, count, count, count, i())}, pairs, g.setOptions())
	case 56, 57, 58, 59, 60:
		return g.increment()
	}
	return g.restore(k(), v())
}

func (g *generator) restore(key, value string) []string {
	enc := rdb.Encoder{Compress: g.IntN(2) == 0}
	payload := enc.AppendPayload(nil, []byte(value))
	if g.IntN(10) == 0 {
		payload[g.IntN(len(payload))]++
	}
	ttl := g.pick("0", "0", g.relative())
	if strings.HasPrefix(ttl, "9223372036854775") { // the sum overflows: Redis takes the negative result for a time in the past
		ttl = "0"
	}
	args := []string{"RESTORE", key, ttl, string(payload)}
	for range g.IntN(4) {
		switch g.IntN(5) {
		case 0, 1:
			args = append(args, g.pick("REPLACE", "replace", "foo"))
		case 2:
			args[2] = g.pick("0", "-5", "1000000", strconv.FormatInt(time.Now().UnixMilli()+1e6, 10)) // far in the future with and without ABSTTL
			args = append(args, "ABSTTL")
		case 3:
			args = append(args, g.pick("IDLETIME", "idletime"), g.pick("0", "5", "100000", "-1", g.integer()))
		case 4:
			args = append(args, g.pick("FREQ", "freq"), g.pick("0", "255", "256", "-1", g.integer()))
		}
	}
	return args
}

func (g *generator) flush() []string {
	switch g.IntN(4) {
	case 0:
		return []string{"SWAPDB", g.pick("0", "1", "x", "99"), g.pick("0", "2", "x", "-1", "99999999999")}
	case 1:
		return []string{"FLUSHDB", g.pick("SYNC", "ASYNC", "foo", "sync")}
	case 2:
		return []string{"FLUSHALL"}
	}
	return []string{"FLUSHALL", g.pick("SYNC", "ASYNC", "foo", "async")}
}

func (s *redisServer) choose(db string)   { s.do("SELECT", db) }
func (s *redisServer) pass(time.Duration) { s.t.Fatal("time cannot be passed to redis-server") }

// TestScriptsAgreeWithRedis runs the scripts against redis-server, or against valkey-server, so that their replies are not our opinion.
func TestScriptsAgreeWithRedis(t *testing.T) {
	redis := startRedis(t)
	for _, file := range scripts(t) {
		s, name := readScript(t, file), filepath.Base(file)
		if strings.Contains(s.String(), "\n.pass ") || name == "lenient.txt" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			oracle := redis
			if name == "valkey.txt" {
				oracle = startValkey(t)
			}
			oracle.do("FLUSHALL")
			oracle.choose("0")
			for _, e := range s {
				assert.Equal(t, strings.Join(e.replies, "\n"), strings.Join(e.play(t, olderDumps{oracle}), "\n"), "replies to\n%s", strings.Join(e.commands, "\n"))
			}
		})
	}
}

// olderDumps gives the replies of DUMP the version that Duva writes, which is the lowest one that holds the value.
type olderDumps struct{ *redisServer }

func (s olderDumps) do(args ...string) string {
	reply := s.redisServer.do(args...)
	if text, err := rdb.ParsePayload([]byte(bulkOf(reply)), maxStringBytes); err == nil {
		return string(resp.AppendBulk(nil, new(rdb.Encoder).AppendPayload(nil, text)))
	}
	return reply
}
