package cache

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

// arrayElements is enough to make a command on all of them long.
const arrayElements = 12_000

func arrayTexts(n int) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf("%0*d", 1+i/32%70, i))
	}
	return texts
}

// newArrayClient returns a client with a large array named "large" and a small one named "small".
func newArrayClient(t *testing.T) *testClient {
	tc := newTestClient(t)
	tc.do(append([]string{"ARINSERT", "large"}, arrayTexts(arrayElements)...)...)
	tc.mustDo("ARSET small 5 a 1.5;PEXPIRE small 5000;SET string 7")
	return tc
}

// encodeCut returns a cut as an RDB file. It calls between before each step.
func encodeCut(t *testing.T, cut *Cut, between func()) (file []byte, steps int) {
	var enc rdb.Encoder
	body := rdb.AppendHeader(nil, rdb.Header{})
	for owner := range cut.parts {
		for done := false; !done; steps++ {
			var items Items
			between()
			done = cut.Step(owner, &items)
			require.Less(t, items.Bytes(), longSlice+itemsBytes)
			for c := items.Cursor(); c.Next(); {
				if c.Type == rdb.TypeString {
					body = enc.AppendString(body, c.Key, c.Value, c.Deadline)
				} else if c.Rank == 0 {
					body = enc.AppendContainer(body, c.Key, c.Type, c.Size, c.Deadline)
				}
				for c.NextElement() {
					body = enc.AppendElement(body, &c.Element)
				}
			}
		}
	}
	var out bytes.Buffer
	w := rdb.NewWriter(&out, true)
	_, err := w.Write(body)
	require.NoError(t, err)
	require.NoError(t, w.Finish())
	return out.Bytes(), steps
}

// loadFile loads strings and maps, one element at a time. It returns the number of maps that were in Redis's form.
func (tc *testClient) loadFile(file []byte) (converted int) {
	load := func(add func(*Items)) {
		var items Items
		add(&items)
		require.NoError(tc.t, tc.all.Load(&items, tc.now))
	}
	for r := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true, Maps: MapLoader}); ; {
		e, err := r.Next()
		require.NoError(tc.t, err)
		switch {
		case e.Kind == rdb.KindEnd:
			return converted
		case e.Kind == rdb.KindItem && e.Type == rdb.TypeString:
			load(func(l *Items) { l.Add(0, e.Key, e.Value, e.Deadline) })
		case e.Converted:
			converted++
		}
		for rank := 0; ; rank++ {
			element, err := r.Element()
			if err == io.EOF {
				break
			}
			require.NoError(tc.t, err)
			load(func(l *Items) {
				l.AddContainer(0, e.Key, e.Type, rank, 0, e.Deadline)
				l.AddElement(&element)
			})
		}
	}
}

func TestCutsHaveMapsAsTheyWereInEitherForm(t *testing.T) {
	// The first write after the cut is the one that finds the array's blocks unshared.
	for forRedis, first := range map[bool]string{false: "ARSEEK large 2", true: "ARSET large 2 7"} {
		tc := newArrayClient(t)
		tc.keys.restless()
		want, cut := newArrayClient(t).state(), tc.all.Cut() // state cuts too, and would leave the array with a history
		if forRedis {
			cut.ForRedis()
		}
		tc.mustDo(first)
		changes := 0
		file, steps := encodeCut(t, cut, func() {
			changes++
			tc.mustDo(fmt.Sprintf("ARSET large 1 %d;ARSEEK large 1;ARSET small 5 b;ARDELRANGE large %d 99999",
				changes%10, arrayElements-50*changes))
		})
		assert.Greater(t, steps, 8)
		tc.freed(t)

		loaded := newTestClient(t)
		assert.Equal(t, 2*int(oneIf(forRedis)), loaded.loadFile(file))
		assert.Equal(t, want, loaded.state())
	}
}

func TestEndingACutStopsItsConversion(t *testing.T) {
	tc := newArrayClient(t)
	cut := tc.all.Cut()
	cut.ForRedis()
	tc.do("DEL", "large")
	for owner := range cut.parts {
		cut.Step(owner, new(Items))
		cut.End(owner)
	}
	tc.do("DEL", "small", "string")
	tc.freed(t)
	for _, st := range tc.keys.stores {
		assert.Zero(t, st.slabs.Used)
	}
}

func TestScansOfMapsNeitherRestartNorSeeLaterChanges(t *testing.T) {
	for _, args := range [][]string{
		{"AROP", "large", "0", "99999", "SUM"}, {"ARGREP", "large", "+", "-", "RE", "7$", "WITHVALUES"},
		{"ARGETRANGE", "large", "0", "99999"}, {"ARGETRANGE", "small", "0", "99999"}, {"DUMP", "large"},
	} {
		tc := newArrayClient(t)
		tc.keys.restless()
		want := tc.do(args...)
		c, r := tc.divisible(args...)
		abandoned, _ := tc.divisible(args...)
		abandoned.Remainder.Next()
		abandoned.Remainder.Abandon()
		got, slices := r.AppendTo(nil), 0
		for ; !c.Remainder.Done(); slices++ {
			tc.do("ARSET", args[1], fmt.Sprint(arrayElements-1-slices), "5")
			if slices == 2 {
				tc.do("FLUSHALL")
			}
			c.Remainder.Next()
			got = c.Remainder.Part.AppendTo(got)
			c.Remainder.Part.Reset()
		}
		assert.Greater(t, slices, 2, args)
		assert.True(t, want == string(got), args)
		tc.freed(t)
	}
}

func (tc *testClient) dumpOf(key string) string { return string(tc.decoded("DUMP " + key).Text) }

func TestLongWritesToMapsTakeEffectAtOneInstant(t *testing.T) {
	one, sliced := newArrayClient(t), newArrayClient(t)
	sliced.keys.restless()
	sliced.all.halvings = 2
	for _, args := range [][]string{
		append([]string{"ARSET", "large", "9000"}, arrayTexts(6000)...),
		append([]string{"ARINSERT", "small"}, arrayTexts(6000)...),
		{"COPY", "large", "copy"},
		{"ARRING", "large", "10000", "x"},
		{"RESTORE", "restored", "0", one.dumpOf("large")},
	} {
		before, pauses := one.state(), 0
		got := sliced.slowly(func() {
			if pauses++; pauses == 1 {
				require.Equal(t, before, sliced.state(), args[0])
			}
		}, args...)
		require.Equal(t, one.do(args...), got, args[0])
		require.Equal(t, one.state(), sliced.state(), args[0])
		assert.Positive(t, pauses, args[0])
	}
	sliced.idle(t)
}

func TestMapsAreNeitherStreamsNorNumbers(t *testing.T) {
	tc := newArrayClient(t)
	for _, key := range []string{"small", "large"} {
		want := tc.dumpOf(key)
		for i := range 8 { // some of these names have other owners
			to := fmt.Sprint("renamed", i)
			tc.mustDo("RENAME " + key + " " + to)
			key = to
		}
		assert.True(t, want == tc.dumpOf(key))
		assert.Equal(t, "+array\r\n", tc.do("TYPE", key))
		assert.Equal(t, "$12\r\nsliced-array\r\n", tc.do("OBJECT", "ENCODING", key))
		for _, command := range []string{"XLEN", "INCR", "GET", "STRLEN", "PFCOUNT", "TS.GET", "VCARD", "BF.CARD"} {
			assert.Contains(t, tc.do(command, key), "WRONGTYPE", command)
		}
		tc.do("SET", key, "text")
		assert.Equal(t, "$4\r\ntext\r\n", tc.do("GET", key))
	}
	tc.do("XADD", "stream", "1-1", "a", "b")
	assert.Contains(t, tc.do("ARLEN", "stream"), "WRONGTYPE")
}

func TestRestoreValidatesTheExactEncoding(t *testing.T) {
	// These bytes are a stored format: an array with the integer 7 at index 33.
	const chunk, head = "\x01\x02\x00\x00\x00\x07", "\x01\x00\x00\x00\x00\x00\x00\x00\x22\x00\x00\x00\x00\x00\x00\x00"
	payload := func(tag, chunk string) string {
		var enc rdb.Encoder
		p := enc.AppendContainerPayload(nil, rdb.TypeMap, 2)
		p = enc.AppendElement(p, &rdb.Element{Text: rdb.AppendMapText(nil, 1, nil), Value: []byte(chunk)})
		return string(enc.AppendElement(p, &rdb.Element{
			Text: rdb.AppendMapText(nil, rdb.LastKey, []byte(tag)), Value: append([]byte(head), make([]byte, 16)...),
		}))
	}
	valid := payload("\x01\x01", chunk)
	require.Contains(t, valid, "\x3c\x01"+"\x01\x00\x06"+chunk+"\x81\xff\xff\xff\xff\xff\xff\xff\xff\x02\x01\x01\x20"+head)

	tc := newTestClient(t)
	assert.Contains(t, tc.do("RESTORE", "k", "0", payload("\x01\x01", chunk+"\x00")), "chunks is malformed")
	assert.Contains(t, tc.do("RESTORE", "k", "0", payload("\x01\x02", chunk)), "a later release")
	assert.Contains(t, tc.do("RESTORE", "k", "0", payload("\x09\x01", chunk)), "a later release")

	args := [][]byte{[]byte("RESTORE"), []byte("k"), zero, []byte(valid)}
	level, _ := restoreLevel(args)
	assert.Equal(t, mapsLevel, level)
	old := tc.call(tc.table.Find(args), args, new(resp.Reply))
	old.Level = mapsLevel - 1
	tc.run(old)
	assert.Equal(t, "-"+errBadFormat+"\r\n", string(old.Reply.Bytes()))

	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "k", "0", valid))
	assert.Equal(t, "$1\r\n7\r\n", tc.do("ARGET", "k", "33"))
}

func TestATransactionKeepsTheReplyToALongDump(t *testing.T) {
	tc := newArrayClient(t)
	want := tc.do("DUMP", "large")
	b := tc.batchOf("DUMP large;ARSET large 0 changed")
	dump := b.First
	b.Whole, b.Pauses, dump.Divisible = true, true, true
	for b.First != nil {
		tc.all.Run(b)
	}
	require.NotNil(t, dump.Remainder)
	for !dump.Remainder.Done() {
		dump.Remainder.Next()
	}
	assert.True(t, want == string(dump.Remainder.Part.AppendTo(nil)))
}
