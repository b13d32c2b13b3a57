//go:build interop

package cache

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

// TestContainersAgreeWithRedis sends random commands for one type after the other to a Space and to redis-server, each time
// several at once, and compares the replies. Replies of random elements need only have the same form and existing elements.
func TestContainersAgreeWithRedis(t *testing.T) { // types:T1, types:T14, types:T19
	seed := *interopSeed
	type test struct {
		name    string
		command func(r randomly, key func() string) []string
	}
	tests := []test{{"geo", randomly.placeCommand}, {"sort", randomly.sortCommand}}
	for kind := range kinds {
		if command := containerCommands[Kind(kind)]; command != nil {
			tests = append(tests, test{kinds[kind].name, command})
		}
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			p := peers{t: t, randomly: randomly{rand.New(rand.NewPCG(seed, uint64(i)))}, redis: startRedis(t), ours: newTestClient(t)}
			p.ours.all.SetSketches(Sketches{Caches: true})
			key := func() string { return fmt.Sprint("key:", p.IntN(6)) }
			for n := 0; n < *interopCommands; {
				if p.IntN(50) == 0 {
					p.ours.proto = int8(2 + p.IntN(2))
					p.redis.do("HELLO", strconv.Itoa(int(p.ours.proto)))
				}
				var batch [][]string
				for range 1 + p.IntN(20) {
					args := test.command(p.randomly, key)
					if p.IntN(15) == 0 {
						args = p.general(key)
						if args[0] == "PEXPIRE" {
							args[2] = "10000000" // after the test
						}
					}
					if p.IntN(100) == 0 {
						args = args[:1+p.IntN(len(args))]
					}
					if args[0] == "LCS" && n > 30_000 { // it would take most of the time of a long run
						args = []string{"PFCOUNT", "sketch:" + key()}
					}
					args = forRedis(args)
					batch = append(batch, args)
					if drawn[args[0]] {
						break // the others may depend on what was drawn
					}
				}
				n += len(batch)
				p.compare(batch)
				if p.IntN(100) == 0 {
					p.compareAll()
					p.compareDumps(key())
				}
			}
		})
	}
}

// forRedis changes the few calls for which Redis is no oracle.
func forRedis(args []string) []string {
	switch {
	case args[0] == "BITCOUNT" && len(args) == 3: // see TestRepliesAgreeWithValkey
		return append(args, "-1")
	case (args[0] == "LSET" || args[0] == "LINDEX") && len(args) > 2 && len(args[2]) > 10: // Redis keeps only 32 bits of the index in a listpack
		args[2] = "1000000"
	case args[0] == "SORT" && slices.Contains(args, "GET"): // it may store empty strings, which Redis does not sort: see lenient.txt
		for i := 1; i < len(args); i++ {
			if strings.EqualFold(args[i-1], "store") {
				args[i] = "stored"
			}
		}
	}
	return args
}

// peers are the two servers.
type peers struct {
	randomly
	t     *testing.T
	redis *redisServer
	ours  *testClient
	past  []string // the last commands, for the messages
}

// drawn has the commands that return random elements.
var drawn = map[string]bool{"SPOP": true, "SRANDMEMBER": true, "HRANDFIELD": true, "ZRANDMEMBER": true}

// compare runs commands on both servers.
func (p *peers) compare(batch [][]string) {
	last := batch[len(batch)-1]
	if drawn[last[0]] {
		batch = batch[:len(batch)-1]
	}
	p.ours.now = time.Now().UnixMilli()
	want := p.redis.pipeline(batch)
	got := p.ours.pipeline(batch)
	for i, args := range batch {
		p.past = append(p.past, fmt.Sprintf("%.300q -> %.300q", args, want[i]))
		if want[i] != got[i] && !p.sameElements(args, want[i], got[i], len(batch) == 1) {
			p.fail(args, want[i], got[i])
		}
	}
	if len(last) < 2 || !drawn[last[0]] {
		return
	}
	p.past = append(p.past, fmt.Sprintf("%.300q", last))
	// redis-server draws from a copy, because the elements that it removes are others.
	p.redis.do("COPY", last[1], "copy", "REPLACE")
	if p.redis.do("EXISTS", last[1]) == ":0\r\n" {
		p.redis.do("DEL", "copy")
	}
	read := map[string][]string{"SPOP": {"SMEMBERS", last[1]}, "SRANDMEMBER": {"SMEMBERS", last[1]}, "HRANDFIELD": {"HGETALL", last[1]},
		"ZRANDMEMBER": {"ZRANGE", last[1], "0", "-1", "WITHSCORES"}}
	there := decode(p.t, p.redis.do(read[last[0]]...))
	copied := slices.Clone(last)
	copied[1] = "copy"
	wanted := p.redis.do(copied...)
	p.redis.do("DEL", "copy")
	draw := p.ours.do(last...)
	a, b := decode(p.t, wanted), decode(p.t, draw)
	if a.Kind == resp.KindError || a.Null || b.Kind == resp.KindError {
		if wanted != draw {
			p.fail(last, wanted, draw)
		}
		return
	}
	if a.Kind != b.Kind || len(a.List) != len(b.List) || len(a.List) > 0 && (a.List[0].Kind != b.List[0].Kind || len(a.List[0].List) != len(b.List[0].List)) {
		p.fail(last, wanted, draw)
	}
	all := map[string]int{}
	for _, e := range flat(there) {
		all[plainScore(e)]++
	}
	elements := flat(b)
	for _, e := range elements {
		if all[plainScore(e)] == 0 {
			p.fail(last, "an element of "+there.String(), e)
		}
	}
	if last[0] == "SPOP" && len(elements) > 0 {
		if n := p.redis.do(append([]string{"SREM", last[1]}, elements...)...); n != fmt.Sprintf(":%d\r\n", len(elements)) {
			p.fail(last, n, draw)
		}
		if left := len(there.List) - len(elements); left > 0 && left*popRatio < len(elements) && len(last) > 2 { // see popMost
			deadline := strings.TrimSpace(p.redis.do("PEXPIRETIME", last[1])[1:])
			p.redis.do("SUNIONSTORE", last[1], last[1])
			if deadline != "-1" {
				p.redis.do("PEXPIREAT", last[1], deadline)
			}
		}
	}
}

func flat(v resp.Value) (elements []string) {
	if v.Kind != resp.KindArray && v.Kind != resp.KindSet && v.Kind != resp.KindMap {
		return []string{string(v.Text)}
	}
	for _, e := range v.List {
		elements = append(elements, flat(e)...)
	}
	return elements
}

func (p *peers) fail(args []string, want, got string) {
	p.t.Helper()
	require.Fail(p.t, "replies differ", "%.300q\n got %.2000q\nwant %.2000q\nbefore:\n%s", args, got, want, strings.Join(p.past[max(0, len(p.past)-25):], "\n"))
}

// sameElements reports whether two replies differ only in the order of elements that have no order. Small containers have
// one. small sets whether redis-server still knows if the container is small.
func (p *peers) sameElements(args []string, want, got string, small bool) bool {
	if sameReply(args, want, got) {
		return true
	}
	pairs := 1
	if args[0][0] == 'Z' {
		return p.sameScores(args, want, got)
	}
	switch args[0] {
	case "XADD": // redis-server 7.0 returns one of two errors if the last sequence number is the greatest, depending on an earlier error
		return strings.Contains(want, "Elements are too large") && strings.Contains(got, "equal or smaller")
	case "SORT", "SORT_RO": // the test has cut off STORE: without it, the order of a set is not defined
		by := slices.Index(args, "BY") + 1
		return by > 0 && by < len(args) && !strings.Contains(args[by], "*") && strings.HasPrefix(args[1], "set:")
	case "GEOPOS", "GEOSEARCH", "GEORADIUS", "GEORADIUS_RO", "GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO":
		return almostEqual(decode(p.t, want), decode(p.t, got))
	case "OBJECT": // in Redis the history of a list counts, too: see TestListsOutgrowAListpackAsInRedis
		return bulkOf(want) == "quicklist" && bulkOf(got) == "listpack" || bulkOf(want) == "listpack" && bulkOf(got) == "quicklist"
	case "XPENDING", "XINFO":
		a, b := decode(p.t, want), decode(p.t, got)
		return sameTimes(a, b, 0)
	case "HGETALL", "HSCAN":
		pairs = 2
	case "HKEYS", "HVALS", "SMEMBERS", "SINTER", "SUNION", "SDIFF", "SSCAN":
	default:
		return false
	}
	ordered := "listpack"
	if args[0][0] == 'S' { // Redis keeps other small sets in the order of their arrival, and Duva by hash
		ordered = "intset"
	}
	if small && args[0][:2] != "SI" && args[0][:2] != "SU" && args[0][:2] != "SD" && len(want) < 8<<10 && strings.Contains(p.redis.do("OBJECT", "ENCODING", args[1]), ordered) {
		return false
	}
	a, b := decode(p.t, want), decode(p.t, got)
	if strings.HasSuffix(args[0], "SCAN") && len(a.List) == 2 && len(b.List) == 2 {
		if string(a.List[0].Text) != "0" || string(b.List[0].Text) != "0" {
			return true // a part of the elements
		}
		a, b = a.List[1], b.List[1]
	}
	return a.Kind == b.Kind && slices.Equal(sorted(a, pairs), sorted(b, pairs))
}

func sorted(v resp.Value, pairs int) (s []string) {
	for i := 0; i+pairs <= len(v.List); i += pairs {
		s = append(s, fmt.Sprint(v.List[i:i+pairs]))
	}
	slices.Sort(s)
	return s
}

// compareAll compares the whole content of both databases that the commands use. The digest of a sorted set depends on the digits of
// its scores, so compareAll compares key by key if the digests differ.
func (p *peers) compareAll() {
	p.ours.now = time.Now().UnixMilli()
	whole := resp.Reply{}
	p.ours.all.Digest(&Call{Now: p.ours.now, Reply: &whole})
	if p.redis.do("DEBUG", "DIGEST") == string(whole.AppendTo(nil)) {
		return
	}
	sortedSets := 0
	for _, db := range []int{1, 0} {
		p.redis.do("SELECT", strconv.Itoa(db))
		p.ours.db = db
		p.compare([][]string{{"KEYS", "*"}})
		for _, key := range keysOf(p.redis.do("KEYS", "*")) {
			p.compare([][]string{{"PEXPIRETIME", key}})
			if p.redis.do("TYPE", key) == "+zset\r\n" {
				p.compare([][]string{{"ZRANGE", key, "0", "-1", "WITHSCORES"}})
				sortedSets++
				continue
			}
			r := resp.Reply{Proto: p.ours.proto}
			p.ours.all.DigestValues(&Call{Args: [][]byte{nil, nil, []byte(key)}, Keys: []Key{p.ours.all.Layout().Key([]byte(key))}, DB: db, Now: p.ours.now, Reply: &r})
			if want, got := p.redis.do("DEBUG", "DIGEST-VALUE", key), string(r.AppendTo(nil)); want != got {
				p.fail([]string{"DEBUG", "DIGEST-VALUE", key}, want, got)
			}
		}
	}
	require.NotZero(p.t, sortedSets, "the digests of the keyspace differ")
}

// compareDumps moves a value from each server to the other one.
func (p *peers) compareDumps(key string) {
	negativeZero := strings.Contains(p.redis.do("ZRANGE", key, "0", "0", "BYSCORE", "WITHSCORES"), "-0\r\n") // Duva keeps it only in a set that is large at the time
	if p.redis.do("EXISTS", key) == ":0\r\n" || negativeZero {
		return
	}
	ours, theirs := bulkOf(p.ours.do("DUMP", key)), bulkOf(p.redis.do("DUMP", key))
	require.Equal(p.t, "+OK\r\n", p.redis.do("RESTORE", "ours", "0", ours, "REPLACE"))
	require.Equal(p.t, "+OK\r\n", p.ours.do("RESTORE", "theirs", "0", theirs, "REPLACE"))
	require.Equal(p.t, "+OK\r\n", p.redis.do("RESTORE", "theirs", "0", theirs, "REPLACE"))
	digests := decode(p.t, p.redis.do("DEBUG", "DIGEST-VALUE", "theirs", "ours"))
	require.Equal(p.t, digests.List[0], digests.List[1], "the DUMP of %s", key)
	encoding := []string{"OBJECT", "ENCODING", "theirs"}
	want, got := p.redis.do(encoding...), p.ours.do(encoding...)
	if bulkOf(got) == "intset" && bulkOf(want) == "listpack" { // the set has lost its other members
		got = want
	}
	if !p.sameElements(encoding, want, got, true) {
		p.fail(encoding, want, got)
	}
	require.Equal(p.t, "+OK\r\n", p.redis.do("RESTORE", "ours", "0", bulkOf(p.ours.do("DUMP", "theirs")), "REPLACE"))
	digests = decode(p.t, p.redis.do("DEBUG", "DIGEST-VALUE", "theirs", "ours"))
	require.Equal(p.t, digests.List[0], digests.List[1], "the value of %s after RESTORE", key)
	p.ours.do("DEL", "theirs")
	p.redis.do("DEL", "ours", "theirs")
}

// pipeline runs all commands as one batch, except for those that visit the keyspace.
func (tc *testClient) pipeline(batch [][]string) (replies []string) {
	replies = make([]string, len(batch))
	var b Batch
	calls := map[int]*Call{}
	for i, line := range batch {
		args := make([][]byte, len(line))
		for j, a := range line {
			args[j] = []byte(a)
		}
		r := resp.Reply{Proto: tc.proto}
		cmd := tc.table.Resolve(args, &r)
		if cmd == nil || cmd.Scope != ScopeKeys {
			if cmd != nil {
				tc.all.Run(&b)
				b.Reset()
				tc.run(tc.call(cmd, args, &r))
			}
			replies[i] = string(r.AppendTo(nil))
			continue
		}
		calls[i] = tc.call(cmd, args, &r)
		b.Add(calls[i])
	}
	tc.all.Run(&b)
	for i, c := range calls {
		replies[i] = string(c.Reply.AppendTo(nil))
	}
	return replies
}

// sameScores reports whether two replies differ only in the format of scores: Redis does not always find the shortest digits, and prints -0. It
// also ignores the order of ZSCAN.
func (p *peers) sameScores(args []string, want, got string) bool {
	a, b := decode(p.t, want), decode(p.t, got)
	if args[0] == "ZSCAN" && len(a.List) == 2 && len(b.List) == 2 {
		if string(a.List[0].Text) != "0" || string(b.List[0].Text) != "0" {
			return true // a part of the members
		}
		return slices.Equal(pairs(flat(a.List[1])), pairs(flat(b.List[1])))
	}
	return almostEqual(a, b)
}

// sameTimes reports whether two replies differ only in times: those since 1970, and idle times, which follow a text at the places
// that XPENDING and XINFO CONSUMERS have for them.
func sameTimes(a, b resp.Value, depth int) bool {
	if a.Kind != b.Kind || a.Null != b.Null || string(a.Text) != string(b.Text) || len(a.List) != len(b.List) {
		return false
	}
	if apart := max(a.Int-b.Int, b.Int-a.Int); apart != 0 && (min(a.Int, b.Int) < 1e12 || apart > 3000+slowest.Milliseconds()) {
		return false
	}
	for i := range a.List {
		x, y := a.List[i], b.List[i]
		idle := depth == 1 && i > 0 && x.Kind == resp.KindInt && (len(a.List) == 4 && i == 2 || string(a.List[i-1].Text) == "idle" || string(a.List[i-1].Text) == "inactive")
		if idle {
			x.Int, y.Int = x.Int+1e12, y.Int+1e12
		}
		if !sameTimes(x, y, depth+1) {
			return false
		}
	}
	return true
}

func almostEqual(a, b resp.Value) bool {
	return a.Kind == b.Kind && a.Null == b.Null && a.Int == b.Int && plainScore(string(a.Text)) == plainScore(string(b.Text)) &&
		slices.EqualFunc(a.List, b.List, almostEqual)
}

func pairs(list []string) (s []string) {
	for i := 0; i+1 < len(list); i += 2 {
		s = append(s, list[i]+" "+plainScore(list[i+1]))
	}
	slices.Sort(s)
	return s
}

// plainScore returns a number in its shortest form, and any other text as it is.
func plainScore(s string) string {
	if f, err := strconv.ParseFloat(s, 64); err == nil {
		return strconv.FormatFloat(f+0, 'g', -1, 64)
	}
	return s
}

// TestEncodingsFollowTheSettings changes the limits of OBJECT ENCODING between commands, here and in redis-server.
func TestEncodingsFollowTheSettings(t *testing.T) { // types:T5
	redis, ours := startRedis(t), newTestClient(t)
	r := randomly{rand.New(rand.NewPCG(5, 5))}
	key := func() string { return fmt.Sprint("key:", r.IntN(6)) }
	for range 4000 {
		if r.IntN(30) == 0 {
			fields, bytes, integers := r.IntN(6), r.IntN(12), 2+r.IntN(5) // Redis converts a set even for a SADD of more members that are all there
			members := 2 + r.IntN(integers-1)                             // with more, Redis would keep some sets of integers in listpacks
			redis.do("CONFIG", "SET", "hash-max-listpack-entries", strconv.Itoa(fields), "hash-max-listpack-value", strconv.Itoa(bytes),
				"set-max-intset-entries", strconv.Itoa(integers), "set-max-listpack-entries", strconv.Itoa(members), "set-max-listpack-value", strconv.Itoa(1+bytes))
			limits := defaultEncodings
			limits.HashFields, limits.HashBytes, limits.SetIntegers = fields, bytes, integers
			limits.SetMembers, limits.SetBytes = members, 1+bytes
			ours.all.SetEncodings(limits)
		}
		k, e := key(), strconv.Itoa(r.IntN(8))
		var done []string
		for _, args := range [][]string{
			[][]string{{"HSET", "h" + k, e, r.element()}, {"HDEL", "h" + k, e}, {"HINCRBY", "h" + k, "n" + e, "100"}, {"HSETNX", "h" + k, e, "12345678"},
				{"SADD", "s" + k, e}, {"SADD", "s" + k, e, "x" + e}, {"SREM", "s" + k, e, "x" + e}, {"SMOVE", "s" + k, "s" + key(), e},
				{"SUNIONSTORE", "s" + k, "s" + key(), "s" + key()}, {"COPY", "s" + k, "s" + key(), "REPLACE"}, {"RENAME", "h" + k, "h" + key()}, {"DEL", "h" + k, "s" + k}}[r.IntN(12)],
			{"OBJECT", "ENCODING", "h" + k}, {"OBJECT", "ENCODING", "s" + k},
		} {
			done = append(done, args...)
			require.Equal(t, redis.do(args...), ours.do(args...), "%.200q with %+v", done, ours.all.stores[0].encodings)
		}
	}
}

func TestListsOutgrowAListpackAsInRedis(t *testing.T) {
	redis, ours := startRedis(t), newTestClient(t)
	r := randomly{rand.New(rand.NewPCG(*interopSeed, 6))}
	for key := range 10 {
		for encoding := ""; !strings.Contains(encoding, "quicklist"); {
			element := []string{strconv.FormatInt(int64(r.Uint64())>>r.IntN(64), 10), strings.Repeat("x", r.IntN(200))}[r.IntN(2)]
			calls := [][]string{{"RPUSH", strconv.Itoa(key), element}, {"OBJECT", "ENCODING", strconv.Itoa(key)}}
			want, got := redis.pipeline(calls), ours.pipeline(calls)
			if want[1] != got[1] { // Redis estimates the size of the new element by its text, and errs by a few bytes
				calls[0][2] = strings.Repeat("x", 12)
				want, got = redis.pipeline(calls), ours.pipeline(calls)
			}
			encoding = got[1]
			require.Equal(t, want[1], encoding)
		}
	}
}

// TestStoredDistancesAgreeWithRedis compares distances with all digits. The C library of redis-server does not always round correctly.
func TestStoredDistancesAgreeWithRedis(t *testing.T) {
	redis, ours := startRedis(t), newTestClient(t)
	r := randomly{rand.New(rand.NewPCG(*interopSeed, 3))}
	both := func(args ...string) (want, got string) {
		want, got = redis.do(args...), ours.do(args...)
		return want, got
	}
	for range 2000 {
		both(append(append([]string{"GEOADD", "k"}, r.place()...), r.placed())...)
		want, got := both(append(append([]string{"GEORADIUS", "k"}, r.place()...), r.length(), "km", "STOREDIST", "d")...)
		require.Equal(t, want, got)
		want, got = both("ZRANGE", "d", "0", "-1", "WITHSCORES")
		a, b := decode(t, want), decode(t, got)
		require.Len(t, b.List, len(a.List))
		for i := 1; i < len(a.List); i += 2 {
			x, err1 := strconv.ParseFloat(string(a.List[i].Text), 64)
			y, err2 := strconv.ParseFloat(string(b.List[i].Text), 64)
			require.NoError(t, errors.Join(err1, err2))
			require.InEpsilon(t, x+1, y+1, 1e-14)
		}
	}
}
