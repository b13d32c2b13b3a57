package cache

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/json/jsondoc"
	"duva/persist/rdb"
	"duva/resp"
)

// protoAsker adds the instruction ".proto n" to scripts.
type protoAsker struct{ *testClient }

func (a protoAsker) do(args ...string) string {
	if args[0] == ".proto" {
		a.proto = int8(args[1][0] - '0')
		return "+OK\r\n"
	}
	return a.testClient.do(args...)
}

// The script lies apart from the others, because the servers with which those are compared have no JSON.
func TestJSONScript(t *testing.T) {
	const file = "testdata/json.txt"
	s, a := readScript(t, file), protoAsker{newTestClient(t)}
	for i, e := range s {
		if s[i].replies = e.play(t, a); !*rewrite {
			assert.Equal(t, e.replies, s[i].replies, "replies to\n%s", strings.Join(e.commands, "\n"))
		}
	}
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(s.String()), 0o644))
	}
}

// jsonRecords returns a compact document of at least n bytes.
func jsonRecords(n int) string {
	var b strings.Builder
	b.WriteString(`{"count":0,"records":[`)
	for i := 0; b.Len() < n; i++ {
		fmt.Fprintf(&b, `{"id":%d,"name":"Customer number %d","score":4.25,"active":true,"tags":["new","eu"]},`, i, i)
	}
	return strings.TrimSuffix(b.String(), ",") + `],"last":1}`
}

func TestJSONWritesPublishEventsOnlyForChanges(t *testing.T) {
	tc := newTestClient(t)
	tc.all.Notify(EventModule)
	for _, line := range []string{`SET k $ {"a":[],"n":1,"s":"","b":true}`, `MSET k $.c 1`, `MERGE k $ {"c":2}`, `NUMINCRBY k n 1`, `NUMMULTBY k n 2`,
		`STRAPPEND k s "x"`, `TOGGLE k b`, `ARRAPPEND k a 1 2`, `ARRINSERT k a 0 1 2`, `ARRPOP k a`, `ARRTRIM k a 0 0`, `CLEAR k a`, `DEL k c`} {
		tc.line("JSON." + line)
		events := tc.all.TakeEvents(nil)
		require.Len(t, events, 1, line)
		assert.Equal(t, "json."+strings.ToLower(strings.Fields(line)[0]), events[0].Name)
	}
	for _, line := range []string{`SET k $ 1 NX`, `SET k $ x`, `MSET k $.c 1 k $.x.y 1`, `NUMINCRBY k $.s 1`, `ARRPOP k a`, `CLEAR k a`, `DEL k c`} {
		tc.line("JSON." + line)
		assert.Empty(t, tc.all.TakeEvents(nil), line)
	}
}

func jsonPayload(version int, text string) string {
	m := rdb.Module{Name: "ReJSON-RL", Version: version, Fields: []rdb.ModuleField{{Form: rdb.ModuleString, Bytes: []byte(text)}}}
	return string(new(rdb.Encoder).AppendModulePayload(nil, &m))
}

func TestJSONDumpsHaveTheFormOfRedisJSON(t *testing.T) {
	tc := newTestClient(t)
	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "k", "0", jsonPayload(3, `{"a": 1.0}`)))
	assert.Equal(t, bulkReply(`{"a":1.0}`), tc.do("JSON.GET", "k"))
	assert.Equal(t, bulkReply(jsonPayload(3, `{"a":1.0}`)), tc.do("DUMP", "k"))
	assert.Contains(t, tc.do("RESTORE", "bad", "0", jsonPayload(3, `{"a":`)), "invalid JSON")
	assert.Contains(t, tc.do("RESTORE", "bad", "0", jsonPayload(5, `1`)), "only versions 3 and 4")

	tc.do("JSON.SET", "large", "$", jsonRecords(100<<10))
	other, _ := tc.reloaded()
	assert.Equal(t, tc.state(), other.state())
	assert.True(t, bulkReply(jsonRecords(100<<10)) == other.do("JSON.GET", "large"))
	assert.Equal(t, bulkReply("1"), other.do("JSON.GET", "large", "last"))
}

func TestJSONDumpsOfRedis88AreReadFromLevel5On(t *testing.T) {
	payload, err := hex.DecodeString("078145e25238df912c04052da5646e616d6563616e6e6474616773836161f6f5616ed84d4601" +
		"0002002c016176d854440038003e6178f9c080000e00a42293a318c2568b") // from RedisJSON 8.8.0
	require.NoError(t, err)
	tc, args, reply := newTestClient(t), [][]byte{[]byte("RESTORE"), []byte("k"), []byte("0"), payload}, new(resp.Reply)
	old := tc.call(tc.table.Find(args), args, reply)
	old.Level = 4
	tc.all.Do(old)
	assert.Contains(t, old.Cmd.Refusal(args, 4), "needs level 5")
	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "k", "0", string(payload)))
	want := `{"name":"ann","tags":["a",null,true],"n":[1,2,300],"v":[0.5,1.5],"x":-2.25}`
	assert.Equal(t, bulkReply(want), tc.do("JSON.GET", "k"))
}

func TestJSONPowersOfIntegersAreExact(t *testing.T) {
	tc := newTestClient(t)
	for _, tt := range [][3]string{
		{"3", "39", "[4052555153018976267]"}, {"2", "-1", "[0.5]"}, {"9", "0.5", "[3.0]"}, {"-1", "99999999999", "[-1]"},
		{"2", "64", "overflow"}, {"2", "99999999999", "overflow"}, {"-1", "0.5", "not a number"},
	} {
		tc.do("JSON.SET", "k", "$", tt[0])
		assert.Contains(t, tc.do("JSON.NUMPOWBY", "k", "$", tt[1]), tt[2])
	}
}

func TestJSONLimitsLeaveTheDocumentUnchanged(t *testing.T) {
	simtest.Slow(t)
	nested := func(n int) string { return strings.Repeat(`{"a":`, n) + "[]" + strings.Repeat("}", n) }
	tc, mebibyte := newTestClient(t), strings.Repeat("x", 1<<20)
	tc.do("JSON.SET", "deep", "$", nested(jsondoc.MaxDepth-1))
	tc.do("JSON.SET", "wide", "$", "["+strings.Repeat(`"",`, 64)+`[]]`)
	tc.do("COPY", "wide", "wider")
	tc.do("JSON.SET", "named", "$", `[{"`+mebibyte+`":1}]`)
	before, last := tc.state(), "$"+strings.Repeat(".a", jsondoc.MaxDepth-2)
	for _, tt := range []struct {
		want error
		args []string
	}{
		{jsondoc.ErrTooDeep, []string{"JSON.SET", "deep", "$", nested(jsondoc.MaxDepth)}},
		{jsondoc.ErrTooDeep, []string{"JSON.SET", "deep", last + ".a", "[[]]"}},
		{jsondoc.ErrTooDeep, []string{"JSON.SET", "deep", last + ".b", "[[]]"}},
		{jsondoc.ErrTooDeep, []string{"JSON.MERGE", "deep", last, `{"b":[[]]}`}},
		{jsondoc.ErrTooDeep, []string{"JSON.ARRAPPEND", "deep", last + ".a", "1", "[]"}},
		{jsondoc.ErrTooLarge, []string{"JSON.SET", "wide", "$[*]", `"` + mebibyte + `"`}},
		{jsondoc.ErrTooLarge, []string{"JSON.STRAPPEND", "wide", "$[*]", `"` + mebibyte + `"`}},
		{jsondoc.ErrTooMuchGrowth, []string{"JSON.MSET", "wide", "$[:34]", `"` + mebibyte + `"`, "wider", "$[:34]", `"` + mebibyte + `"`}},
		{jsondoc.ErrTooMuchOutput, []string{"JSON.OBJKEYS", "named", "$[" + strings.Repeat("0,", 256) + "0]"}},
		{jsondoc.ErrTooMuchEffort, []string{"JSON.DEL", "deep", "$..*..*..*..*..*.b"}},
	} {
		assert.Equal(t, "-ERR "+tt.want.Error()+"\r\n", fmt.Sprintf("%.200s", tc.do(tt.args...)), "%.40q", tt.args)
	}
	assert.Equal(t, before, tc.state())
	assert.Equal(t, "+OK\r\n", tc.do("JSON.SET", "deep", last+".b", "[]"))
}

func TestLongJSONCommandsRunInSlices(t *testing.T) {
	simtest.Slow(t)
	large, deep := jsonRecords(300<<10), strings.Repeat("[", 24)+"1"+strings.Repeat("]", 24)
	for _, args := range [][]string{
		{"JSON.SET", "new", "$", large},
		{"RESTORE", "new", "0", jsonPayload(3, large)},
		{"JSON.MSET", "{k}new", "$", "1", "{k}large", "$..score", "0"},
		{"JSON.GET", "{k}large", "$..id"},
		{"JSON.MGET", "{k}large", "{k}deep", "$..id"},
		{"JSON.MERGE", "{k}large", "$.records[*]", `{"tags":null}`},
		{"JSON.ARRPOP", "{k}large", "records"},
		{"JSON.GET", "{k}deep", "$..*..*..*..[0]"}, // the document is small, but the path is costly
		{"JSON.NUMINCRBY", "{k}deep", "$..*..*..*..[0]", "1"},
	} {
		sliced, whole, turns := newTestClient(t), newTestClient(t), 0
		for _, tc := range []*testClient{sliced, whole} {
			tc.do("JSON.MSET", "{k}large", "$", large, "{k}deep", "$", deep, "{k}other", "$", "[0]")
		}
		got := sliced.slowly(func() {
			turns++
			sliced.do("JSON.SET", "{k}other", "$[*]", "0") // uses the buffers of the same owner
		}, args...)
		require.NotEqual(t, byte('-'), got[0], "%.100s", got)
		assert.True(t, whole.do(args...) == got, "%.30q", args)
		assert.Equal(t, whole.state(), sliced.state(), "%.30q", args)
		assert.Greater(t, turns, 2, "%.30q", args)
	}
}

func TestTheRootOfALargeDocumentIsNotCopied(t *testing.T) {
	tc := newTestClient(t)
	for _, size := range []int{1, resp.BlobBytes - 200, resp.BlobBytes, 300 << 10} {
		text := jsonRecords(size)
		for path, want := range map[string]string{".": text, "$": "[" + text + "]"} {
			tc.do("JSON.SET", "k", "$", text)
			assert.True(t, "*1\r\n"+bulkReply(want) == tc.do("JSON.MGET", "k", path), "%s of %d", path, size)
			b := tc.batch("JSON.GET", "k", path)
			tc.all.Run(b)
			tc.do("JSON.SET", "k", "$.count", "7")
			assert.True(t, bulkReply(want) == string(b.Reply.AppendTo(nil)), "%s of %d", path, size)
			assert.Less(t, b.Reply.Held(), resp.BlobBytes+20, "%s of %d", path, size)
		}
	}
}

func TestJSONWritesTellTheirGrowth(t *testing.T) {
	tc, value := newTestClient(t), `"`+strings.Repeat("x", 998)+`"`
	tc.do("JSON.SET", "k", "$", "["+strings.Repeat("[],", 100)+"[]]")
	for line, want := range map[string]float64{"SET k $[0]": 0, "SET k $[*]": 100_000, "ARRAPPEND k $[:11]": 10_000, "MSET k $[0] 1 k $[0,1]": 1000} {
		g := tc.all.Growth(tc.batch(append(strings.Fields("JSON."+line), value)...).First)
		assert.InDelta(t, want, g.Most-g.Brings, want/100, line)
	}
}

func TestJSONTakesTheMemoryOfItsText(t *testing.T) {
	for _, size := range []int{100, 1000, 100_000} {
		tc, text := newTestClient(t), jsonRecords(size)
		tc.do("SET", "a", text+" ") // one byte names the type
		tc.do("JSON.SET", "b", "$", strings.ReplaceAll(text, ",", " ,\n"))
		assert.Equal(t, tc.all.locate(0, tc.key("a")).memory(), tc.all.locate(0, tc.key("b")).memory(), size)
	}
}

// jsonCall returns a call that can run many times. The keys k and text hold the same document of 1 KB, which is also the argument DOC.
func jsonCall(t testing.TB, line string) (*testClient, *Call) {
	tc, doc := newTestClient(t), jsonRecords(950)
	tc.do("JSON.SET", "k", "$", doc)
	tc.do("SET", "text", doc)
	var args [][]byte
	for word := range strings.FieldsSeq(line) {
		args = append(args, []byte(strings.ReplaceAll(word, "DOC", doc)))
	}
	return tc, tc.call(tc.table.Find(args), args, new(resp.Reply))
}

var hotJSONCommands = []string{"JSON.GET k", "JSON.GET k .", "JSON.GET k $", "JSON.GET k $.last", "JSON.GET k $.count $.records[3].name",
	"JSON.GET k $.records[?(@.score>4&&@.id==3)].name", "JSON.MGET k $", "JSON.MGET k none $.count", "JSON.SET k $ DOC", "JSON.SET k $.records[5].active false",
	"JSON.MSET k $.count 1 k $.last 2", `JSON.MERGE k $ {"count":2}`, "JSON.NUMINCRBY k $.count 1", "JSON.NUMPOWBY k $.count 1", "JSON.NUMMULTBY k $..score 1.0",
	"JSON.TOGGLE k $..active", "JSON.ARRLEN k records", "JSON.TYPE k $.count", "JSON.DEL k $.none"}

func TestHotJSONCommandsAllocateNothing(t *testing.T) {
	for _, line := range hotJSONCommands {
		tc, c := jsonCall(t, line)
		assert.Zero(t, testing.AllocsPerRun(20, func() {
			c.Reply.Reset()
			tc.all.Do(c)
		}), line)
		assert.False(t, c.Reply.Failed(c.From, c.To), line)
	}
}

// BenchmarkJSON runs commands on a document of 1 KB, beside GET and SET of the same text.
func BenchmarkJSON(b *testing.B) {
	for _, line := range append([]string{"GET text", "SET text DOC"}, hotJSONCommands...) {
		b.Run(line, func(b *testing.B) {
			tc, c := jsonCall(b, line)
			b.ReportAllocs()
			for b.Loop() {
				c.Reply.Reset()
				tc.run(c)
			}
			b.ReportMetric(float64(tc.all.locate(0, &c.Keys[0]).memory()), "B/key")
		})
	}
}
