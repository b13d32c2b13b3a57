//go:build interop

package interop

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp"
	"duva/resp/redistest"
)

// fieldScript makes random commands for hashes. Its deadlines have passed or lie in the year 2100, so both servers agree on them.
type fieldScript struct{ *rand.Rand }

func (r fieldScript) one(from ...string) string { return from[r.IntN(len(from))] }

func (r fieldScript) field() string { return "f" + strconv.Itoa(r.IntN(12)) }

func (r fieldScript) value() string {
	if r.IntN(200) == 0 {
		return strings.Repeat("v", 300)
	}
	return strconv.Itoa(r.IntN(100))
}

// time returns a Unix time with so many digits behind the seconds.
func (r fieldScript) time(digits string) string {
	if r.IntN(8) == 0 {
		return r.one("0", "1", "-1", "x", "70368744177663", "70368744177664", "9223372036854775807")
	}
	return strconv.Itoa(4102444800+r.IntN(4)) + digits
}

func (r fieldScript) fields(values bool) []string {
	n := 1 + r.IntN(4)
	args := []string{r.one("FIELDS", "fields"), strconv.Itoa(n)}
	for range n {
		if args = append(args, r.field()); values {
			args = append(args, r.value())
		}
	}
	return args
}

func (r fieldScript) lifetime(other string) []string {
	return [][]string{nil, {other}, {"EXAT", r.time("")}, {"PXAT", r.time(r.one("000", "001"))}, {r.one("EX", "PX"), r.one("0", "-1")}}[r.IntN(5)]
}

// parts joins the beginning of a command with its options and fields in a random order.
func (r fieldScript) parts(head []string, parts ...[]string) []string {
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	return append(head, slices.Concat(parts...)...)
}

func (r fieldScript) command() []string {
	key, condition := "h"+strconv.Itoa(r.IntN(4)), strings.Fields(r.one("", "", "NX", "XX", "GT", "LT", "NX GT"))
	switch r.IntN(20) {
	case 0, 1:
		return append([]string{"HSET", key}, r.fields(true)[2:]...)
	case 2, 3, 4, 5:
		return r.parts([]string{"HSETEX", key}, strings.Fields(r.one("", "", "FNX", "FXX")), r.lifetime("KEEPTTL"), r.fields(true))
	case 6:
		return r.parts([]string{"HEXPIREAT", key, r.time("")}, condition, r.fields(false))
	case 7, 8:
		return r.parts([]string{"HPEXPIREAT", key, r.time(r.one("000", "001"))}, condition, r.fields(false))
	case 9:
		return r.parts([]string{r.one("HEXPIRE", "HPEXPIRE"), key, r.one("0", "-1", "70368744177663")}, condition, r.fields(false))
	case 10, 11:
		return r.parts([]string{"HGETEX", key}, r.lifetime("PERSIST"), r.fields(false))
	case 12, 13, 14:
		return append([]string{r.one("HPERSIST", "HGETDEL", "HEXPIRETIME", "HPEXPIRETIME", "HTTL", "HPTTL"), key}, r.fields(false)...)
	case 15:
		return []string{r.one("HINCRBY", "HINCRBYFLOAT", "HSETNX"), key, r.field(), "2"}
	case 16:
		return []string{r.one("HDEL", "HGET", "HEXISTS", "HSTRLEN", "HMGET"), key, r.field()}
	case 17:
		return []string{r.one("HLEN", "HGETALL", "HKEYS", "HVALS", "TYPE"), key}
	case 18:
		return append([]string{"HSCAN", key, "0", "COUNT", "100"}, strings.Fields(r.one("", "NOVALUES", "NOVALUES MATCH f1*"))...)
	}
	return [][]string{{"DEL", key}, {"COPY", "h0", "h1", "REPLACE"}, {"RENAME", "h2", "h3"}, {"HTTL", "text", "FIELDS", "1", "f"}, {"HSETEX", "text", "FIELDS", "1", "f", "v"}}[r.IntN(5)]
}

// damaged returns a command that is sometimes invalid.
func (r fieldScript) damaged() []string {
	args := r.command()
	switch at := 1 + r.IntN(len(args)-1); {
	case !slices.ContainsFunc(args, func(arg string) bool { return strings.EqualFold(arg, "fields") }) || at == 1:
	case r.IntN(20) == 0:
		args = args[:at]
	case r.IntN(20) == 0 && !slices.Contains([]string{"HEXPIRE", "HPEXPIRE"}, args[0]) && !slices.Contains(args, "EX") && !slices.Contains(args, "PX"):
		args[at] = r.one("FIELDS", "0", "2", "junk")
	}
	return args
}

var manyDigits = regexp.MustCompile(`:\d{5,}`)

// fieldReply removes from a reply what may differ: the order of fields, and the time that is left.
func fieldReply(name, reply string) string {
	switch name {
	case "HTTL", "HPTTL":
		return manyDigits.ReplaceAllStringFunc(reply, func(n string) string { return fmt.Sprint(len(n), " digits") })
	case "HGETALL", "HKEYS", "HVALS", "HSCAN":
		return strings.Join(slices.Sorted(slices.Values(strings.Fields(reply))), " ")
	}
	return reply
}

// eventsUntilNow returns the messages that a subscriber receives for the last command of a writer.
func eventsUntilNow(writer, listener *testClient) (all []string) {
	writer.do("PUBLISH", "end", "of the events")
	for m := listener.read(); !strings.Contains(m, "of the events"); m = listener.read() {
		all = append(all, m)
	}
	return all
}

func TestDeadlinesOfFieldsAgreeWithRedis(t *testing.T) {
	for i, tt := range []struct{ log, proto, events string }{{"no", "2", "ghKSTIV"}, {"no", "3", "ghE"}, {"yes", "2", "ghE"}, {"yes", "3", "ghKSTIV"}} {
		t.Run(fmt.Sprintf("log %s, RESP%s", tt.log, tt.proto), func(t *testing.T) {
			settings := []string{"--notify-keyspace-events", tt.events, "--enable-debug-command", "yes"}
			socket := startRedis(t, settings...)
			settings = append(settings, "--dir", t.TempDir(), "--appendonly", tt.log, "--fsync", "no")
			p := startProcess(t, settings...)
			redis, ours := dial(t, "unix", socket), p.dial()
			theirEvents, ourEvents := dial(t, "unix", socket), p.dial()
			for _, c := range []*testClient{redis, ours} {
				c.do("HELLO", tt.proto)
				c.do("SET", "text", "v")
			}
			theirEvents.do("PSUBSCRIBE", "*")
			ourEvents.do("PSUBSCRIBE", "*")
			r := fieldScript{rand.New(rand.NewPCG(*interopSeed, uint64(i)))}
			for range *interopCommands / 10 {
				args := r.damaged()
				name := args[0]
				if r.IntN(10) == 0 && !strings.HasPrefix(name, "HS") && name != "HGETALL" {
					args = append([]string{"EVAL", "local r = redis.pcall(unpack(ARGV)) return type(r) == 'table' and r.err and 'error' or r", "0"}, args...)
				}
				require.Equal(t, fieldReply(name, redis.do(args...)), fieldReply(name, ours.do(args...)), "%q", args)
				want, got := eventsUntilNow(redis, theirEvents), eventsUntilNow(ours, ourEvents)
				require.Equal(t, want, got, "%q", args)
			}
			require.Equal(t, redis.do("DEBUG", "DIGEST"), ours.do("DEBUG", "DIGEST"))
			if tt.log == "yes" {
				ours.send(request("SHUTDOWN"))
				err := p.Wait()
				require.NoError(t, err)
				ours = startProcess(t, settings...).dial()
			}
			sameFields(t, redis.do, ours.do)
		})
	}
}

// sameFields compares the values and deadlines of the fields that a fieldScript uses.
func sameFields(t *testing.T, want, got func(...string) string) {
	for i := range 4 {
		for f := range 12 {
			for _, args := range [][]string{{"HPEXPIRETIME", fmt.Sprint("h", i), "FIELDS", "1", fmt.Sprint("f", f)}, {"HSTRLEN", fmt.Sprint("h", i), fmt.Sprint("f", f)}} {
				require.Equal(t, want(args...), got(args...), args)
			}
		}
	}
}

func TestConditionsOfValkeyForFields(t *testing.T) {
	valkey, ours := redistest.StartValkey(t), startNode(t, "tcp")
	for line := range strings.SplitSeq("HSETEX h XX FIELDS 1 a 1, HSETEX h NX FIELDS 1 a 1, HSETEX h NX FIELDS 1 b 1, HSETEX h XX FNX EX 500 FIELDS 1 b 1, "+
		"HSETEX h NX XX FIELDS 1 b 1, HEXPIRE h 100 XX LT FIELDS 2 a b, HEXPIRE h 900 XX GT FIELDS 2 a b, HLEN h", ", ") {
		assert.Equal(t, valkey.Do(strings.Fields(line)...), ours.ask(strings.Fields(line)...), line)
	}
}

// Each server loads the dump and the payloads of Duva, and Duva loads those of the server.
func TestDumpsWithDeadlinesOfFieldsTravelBothWays(t *testing.T) {
	for format, start := range map[string]func(testing.TB, ...string) *redistest.Server{"redis": redistest.Start, "valkey": redistest.StartValkey} {
		t.Run(format, func(t *testing.T) {
			dir := t.TempDir()
			ours := startProcess(t, "--dir", dir, "--dump-format", format)
			r := fieldScript{rand.New(rand.NewPCG(*interopSeed, 9))}
			for i := range 4 * 12 {
				ours.ask("HSETEX", fmt.Sprint("h", i%4), "PXAT", strconv.Itoa(4102444800000+r.IntN(9999)), "FIELDS", "1", r.field(), r.value())
				ours.ask("HSET", fmt.Sprint("h", i%3), r.field(), r.value())
			}
			ours.ask("HSET", "h0", "f0", strings.Repeat("long", 300))
			ours.ask("HSETEX", "soon", "PX", "300", "FIELDS", "1", "f", "v")
			require.Equal(t, "+OK\r\n", ours.ask("SAVE"))
			other := start(t, "--dir", dir)
			sameFields(t, ours.ask, other.Do)
			ours.until("the other server has deleted a field", func() bool { return other.Do("EXISTS", "soon") == ":0\r\n" })

			for i := range 4 {
				key := fmt.Sprint("h", i)
				payload, _, _ := resp.Decode([]byte(ours.ask("DUMP", key)))
				require.Equal(t, "+OK\r\n", other.Do("RESTORE", key, "0", string(payload.Text), "REPLACE"))
				require.Equal(t, "+OK\r\n", ours.ask("RESTORE", key, "0", string(other.Value("DUMP", key).Text), "REPLACE"))
			}
			sameFields(t, other.Do, ours.ask)

			require.NoError(t, os.Remove(filepath.Join(dir, "dump.rdb")))
			require.Equal(t, "+OK\r\n", other.Do("SAVE"))
			again := startProcess(t, "--dir", dir)
			sameFields(t, other.Do, again.ask)
		})
	}
}

func TestImportAndAppendOnlyFilesKeepTheDeadlinesOfFields(t *testing.T) {
	onRecentServers(t, func(t *testing.T, s recentServer) {
		r := fieldScript{rand.New(rand.NewPCG(*interopSeed, 10))}
		write := func() {
			for range 300 {
				if args := r.command(); !slices.ContainsFunc(args, func(arg string) bool { return len(arg) > len("4102444800000") && arg[0] != 'v' }) {
					s.do(args...) // only Valkey accepts later deadlines
				}
			}
		}
		write()
		n := startNode(t, "tcp")
		require.Equal(t, "+OK\r\n", n.importFrom(s.address))
		n.importing("state:following")
		write()
		require.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end")
		sameFields(t, s.do, n.ask)

		copied := t.TempDir()
		require.NoError(t, os.CopyFS(copied, os.DirFS(s.dir)))
		sameFields(t, s.do, startProcess(t, "--dir", copied, "--appendonly", "yes").ask)
	}, "--appendonly", "yes", "--appendfsync", "always")
}

func TestATableRefusesDeadlinesOfFieldsAndValuesOfModules(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	for _, tt := range []struct{ write, log string }{{"through", "no"}, {"through", "yes"}, {"behind", "yes"}} {
		t.Run(tt.write+", log "+tt.log, func(t *testing.T) {
			s.SQL(`DROP TABLE IF EXISTS acct; CREATE TABLE acct (id int PRIMARY KEY, name text, note text); INSERT INTO acct VALUES (1, 'Old', 'old')`)
			p := startProcess(t, append(originsOf(s, "a:* table acct as hash write "+tt.write), "--appendonly", tt.log)...)
			for _, line := range []string{"HEXPIRE a:1 100 FIELDS 1 name", "HSETEX a:1 FIELDS 1 name N EX 100", "HGETEX a:1 PX 100 FIELDS 1 name"} {
				assert.Contains(t, p.ask(strings.Fields(line)...), "-ORIGIN refused: fields of a hash can have deadlines only if", line)
			}
			for _, line := range []string{"JSON.SET a:2 $ 1", "BF.ADD a:3 x"} {
				assert.Regexp(t, "ORIGIN refused: a key can have a (JSON document|Bloom filter) only if", p.ask(strings.Fields(line)...), line)
			}
			p.ask("MULTI")
			p.ask("HEXPIRE", "a:1", "100", "FIELDS", "1", "name")
			assert.Contains(t, p.ask("EXEC"), "fields of a hash can have deadlines only if")
			runRowSteps(t, s, p, []rowStep{
				{"HTTL|a:1|FIELDS|1|name", "*1\r\n:-1"},
				{"sql UPDATE acct SET note = 'direct'", ""},
				{"HSETEX|a:1|FXX|FIELDS|1|name|ex", ":1"},
				{"sql SELECT * FROM acct", "1|ex|direct"},
				{"HGETDEL|a:1|FIELDS|1|name", "*1\r\n$2\r\nex"},
				{"sql SELECT * FROM acct", "1||direct"},
				{"HSETEX|other|EX|100|FIELDS|1|f|v", ":1"},
			})
		})
	}
}
