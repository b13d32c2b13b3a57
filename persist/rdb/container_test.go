package rdb

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// quoted returns a string as text, and of a long one the beginning, the length and the checksum.
func quoted(s []byte) string {
	if len(s) <= 200 {
		return strconv.Quote(string(s))
	}
	return fmt.Sprintf("%.10q+%d,%x", s, len(s)-10, checksum(0, s))
}

func elementLine(s Shape, e Element) string {
	line := quoted(e.Text)
	switch s {
	case Hash:
		line += "=" + quoted(e.Value)
	case SortedSet:
		line += "=" + strconv.FormatFloat(e.Score, 'g', -1, 64)
	}
	if e.Twice {
		line += " twice"
	}
	return line
}

// elementLines returns all elements as text. It sorts those of other containers than lists.
func elementLines(s Shape, all []Element) string {
	var lines []string
	for _, e := range all {
		lines = append(lines, elementLine(s, e))
	}
	if s != List {
		slices.Sort(lines)
	}
	return strings.Join(lines, " ")
}

// elements reads the elements of the current item, and copies them.
func elements(r *Reader) (all []Element, err error) {
	for {
		e, err := r.Element()
		if err == io.EOF {
			return all, nil
		} else if err != nil {
			return all, err
		}
		e.Text, e.Value = bytes.Clone(e.Text), bytes.Clone(e.Value)
		all = append(all, e)
	}
}

// readPayload returns the only item of a payload.
func readPayload(p []byte) (Event, []Element, error) {
	r, err := NewPayloadReader(p, 1<<20, Options{Seed: 5})
	if err != nil {
		return Event{}, nil, err
	}
	item, err := r.Next()
	if err != nil {
		return item, nil, err
	}
	all, err := elements(r)
	if err == nil {
		_, err = r.Next()
	}
	return item, all, err
}

func payloadContents(t *testing.T, p []byte) string {
	item, all, err := readPayload(p)
	require.NoError(t, err, "%.100q", p)
	return elementLines(item.Type.Shape(), all)
}

// testdata/payloads.txt has payloads of redis-server 7.0.15 and their contents as Redis shows them.
// TestContainersOfRedisAreRead writes it again with -rdb.golden.
func redisPayloads(t testing.TB) (names []string, payloads []string, contents []string) {
	file, err := os.ReadFile("testdata/payloads.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(file)) {
		columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		p, err := strconv.Unquote(columns[1])
		require.NoError(t, err)
		want, err := strconv.Unquote(columns[2])
		require.NoError(t, err)
		names, payloads, contents = append(names, columns[0]), append(payloads, p), append(contents, want)
	}
	return names, payloads, contents
}

func TestPayloadsOfContainersOfRedisAreRead(t *testing.T) { // types:T8
	names, payloads, contents := redisPayloads(t)
	types := map[Type]bool{}
	for i, p := range payloads {
		assert.True(t, contents[i] == payloadContents(t, []byte(p)), names[i])
		types[Type(p[0])] = true
	}
	assert.Len(t, types, 7, "the types that Redis 7.0 writes: 2, 4, 5, 11, 16, 17, 18")
}

func TestContainersAreWrittenAsByRedis(t *testing.T) {
	names, payloads, _ := redisPayloads(t)
	count := 0
	for i, p := range payloads {
		item, all, err := readPayload([]byte(p))
		require.NoError(t, err)
		if strings.HasSuffix(names[i], "long") || item.Type == 17 || item.Type == 18 {
			continue // compressed by other rules, or a type that is only read
		}
		var e Encoder
		got := e.AppendContainerPayload([]byte("before"), item.Type, len(all))
		for k := range all {
			got = e.AppendElement(got, &all[k])
		}
		assert.Equal(t, p, string(got[6:]), names[i])
		count++
	}
	assert.Equal(t, 7, count)
}

func TestFilesOfContainersAreRead(t *testing.T) {
	for _, tt := range []struct{ name, want string }{
		{"list", `"a" "b" "c"`}, {"set-ints", `"1" "2" "3"`}, {"set", `"a" "b" "c"`}, {"hash-small", `"f"="v"`}, {"hash", `"f"="v" "g"="w"`},
		{"zset", `"a"=1 "b"=2.5`}, {"zset-small", `"a"=1 "b"=2.5`},
	} {
		file, err := os.ReadFile("../../testdata/dumps/redis7/" + tt.name + ".rdb")
		require.NoError(t, err)
		for _, skip := range []bool{false, true} {
			r := NewReader(iotest.OneByteReader(bytes.NewReader(file)), Options{Containers: true})
			for {
				e, err := r.Next()
				require.NoError(t, err, tt.name)
				if e.Kind == KindEnd {
					assert.True(t, e.Checked)
					break
				}
				if e.Kind == KindItem && !skip {
					all, err := elements(r)
					require.NoError(t, err, tt.name)
					assert.Equal(t, tt.want, elementLines(e.Type.Shape(), all), tt.name)
					assert.Equal(t, "my"+strings.TrimSuffix(strings.TrimSuffix(tt.name, "-small"), "-ints"), string(e.Key))
				}
			}
		}
	}
}

// packedString returns a packed value as a string of a file.
func packedString(b string) string { return string(appendLength(nil, uint64(len(b)))) + b }

// ziplistOf returns a ziplist of entries without the size of the entry before.
func ziplistOf(entries ...string) string {
	b := make([]byte, ziplistHead)
	last, before := len(b), 0
	for _, e := range entries {
		last = len(b)
		if before < 254 {
			b = append(b, byte(before))
		} else {
			b = append(b, 0xfe, byte(before), byte(before>>8), byte(before>>16), byte(before>>24))
		}
		b = append(b, e...)
		before = len(b) - last
	}
	b = append(b, packedEnd)
	copy(b, []byte{byte(len(b)), byte(len(b) >> 8), byte(len(b) >> 16), 0, byte(last), byte(last >> 8), byte(last >> 16), 0, byte(len(entries)), byte(len(entries) >> 8)})
	return packedString(string(b))
}

func listpackOf(words ...string) string {
	b := make([]byte, listpackHead)
	for _, w := range words {
		b = AppendListpack(b, []byte(w))
	}
	b = append(b, packedEnd)
	copy(b, []byte{byte(len(b)), byte(len(b) >> 8), byte(len(b) >> 16), 0, byte(len(words)), byte(len(words) >> 8)})
	return packedString(string(b))
}

// handmade is a value written by hand, after the sources of Redis 2.6 to 7.2.
type handmade struct {
	name  string
	typ   Type
	value string
	items int64
	want  string
}

func handmades() []handmade {
	long := strings.Repeat("x", 300)
	wide := strings.Repeat("y", 20_000)
	numbers := []string{"\xc0\x00\x80", "\xd0\x00\x00\x00\x80", "\xe0\x00\x00\x00\x00\x00\x00\x00\x80", "\xf0\x00\x00\x80", "\xfe\x80", "\xf1", "\xfd"}
	const inNumbers = `"-32768" "-2147483648" "-9223372036854775808" "-8388608" "-128" "0" "12"`
	return []handmade{
		{"list", 1, "\x03\x01a\xc0\x05\x00", 3, `"a" "5" ""`},
		{"set", 2, "\x02\x01b\x01a", 2, `"a" "b"`},
		{"scores as text", 3, "\x06\x01a\x032.5\x01b\xfd\x01c\xfe\x01d\xff\x01e\x05-1e-3\x01f\x051e999", 6, `"a"=2.5 "b"=NaN "c"=+Inf "d"=-Inf "e"=-0.001 "f"=+Inf`},
		{"hash", 4, "\x01\x01f\x01v", 1, `"f"="v"`},
		{"binary scores", 5, "\x02\x01a\x00\x00\x00\x00\x00\x00\x04\x40\x01b\x01\x00\x00\x00\x00\x00\xf8\x7f", 2, `"a"=2.5 "b"=NaN`},
		{"zipmap", 9, packedString("\x02\x01f\x03\x02one\x00\x00\x01g\x00\x00\xff"), 2, `"f"="one" "g"=""`},
		{"zipmap with a long value", 9, packedString("\x01\x01f\xfe\x2c\x01\x00\x00\x00" + long + "\xff"), 1, `"f"=` + quoted([]byte(long))},
		{"zipmap of unknown length", 9, packedString("\xfe\x01f\x01\x00v\xff"), -1, `"f"="v"`},
		{"ziplist of numbers", 10, ziplistOf(numbers...), 7, inNumbers},
		{"ziplist of strings", 10, ziplistOf("\x01a", "\x41\x2c"+long, "\x80\x00\x00\x4e\x20"+wide, "\x00"), 4, `"a" ` + quoted([]byte(long)) + " " + quoted([]byte(wide)) + ` ""`},
		{"ziplist of one string", 10, packedString("\x0e\x00\x00\x00\x0a\x00\x00\x00\x01\x00\x00\x01a\xff"), 1, `"a"`},
		{"empty ziplist", 10, packedString("\x0b\x00\x00\x00\x0a\x00\x00\x00\x00\x00\xff"), 0, ""},
		{"intset", 11, packedString("\x02\x00\x00\x00\x02\x00\x00\x00\xff\xff\x05\x00"), 2, `"-1" "5"`},
		{"intset with equal numbers", 11, packedString("\x02\x00\x00\x00\x02\x00\x00\x00\x05\x00\x05\x00"), 2, `"5" "5" twice`},
		{"sorted set in a ziplist", 12, ziplistOf("\x01a", "\xf3", "\x01b", "\x032.5", "\x01c", "\x04-inf", "\x01d", "\x03nan"), 4, `"a"=2 "b"=2.5 "c"=-Inf "d"=NaN`},
		{"hash in a ziplist", 13, ziplistOf("\x01f", "\x01v", "\xf3", "\xf4"), 2, `"2"="3" "f"="v"`},
		{"hash in a ziplist, equal fields", 13, ziplistOf("\x012", "\x01v", "\xf3", "\xf4"), 2, `"2"="3" twice "2"="v"`},
		{"quicklist", 14, "\x03" + ziplistOf("\x01a", "\x01a") + ziplistOf() + ziplistOf("\xf2"), -1, `"a" "a" "1"`},
		{"hash in a listpack", 16, listpackOf("f", "v", "g", "5", "f", ""), 3, `"f"="" twice "f"="v" "g"="5"`},
		{"sorted set in a listpack", 17, listpackOf("a", "1", "b", "2.5", "a", "3"), 3, `"a"=1 "a"=3 twice "b"=2.5`},
		{"quicklist 2", 18, "\x03\x01\x05plain\x02" + listpackOf("a", "7") + "\x01\x01b", -1, `"plain" "a" "7" "b"`},
		{"empty quicklist 2", 18, "\x00", -1, ""},
		{"set in a listpack", 20, listpackOf("a", "7", "b"), 3, `"7" "a" "b"`},
		{"listpack of unknown length", 20, packedString("\x09\x00\x00\x00\xff\xff\x07\x01\xff"), -1, `"7"`},
		{"empty list", 1, "\x00", 0, ""},
	}
}

func TestOldAndNewEncodingsOfContainersAreRead(t *testing.T) {
	for _, tt := range handmades() {
		item, all, err := readPayload(payload(string([]byte{byte(tt.typ)})+tt.value, Version))
		if assert.NoError(t, err, tt.name) {
			assert.Equal(t, tt.want, elementLines(tt.typ.Shape(), all), tt.name)
			assert.Equal(t, tt.items, item.Items, tt.name)
		}
		r := NewReader(iotest.OneByteReader(strings.NewReader(ended(11, string([]byte{byte(tt.typ)})+"\x01k"+tt.value+"\x00\x01a\x01b"))), Options{Containers: true})
		item, err = r.Next()
		require.NoError(t, err, tt.name)
		all, err = elements(r)
		assert.NoError(t, err, tt.name)
		assert.Equal(t, tt.want, elementLines(tt.typ.Shape(), all), tt.name)
		assert.Equal(t, "k", string(item.Key), tt.name)
		item, err = r.Next()
		assert.NoError(t, err, tt.name)
		assert.Equal(t, "b", string(item.Value), tt.name)
	}
}

func TestDamagedContainersAreErrorsWithAPlace(t *testing.T) { // types:T15
	for _, tt := range []struct {
		typ   Type
		value string
		cause error
		want  string
	}{
		{1, "\x05\x01a", ErrTruncated, `offset 12: key "k": the file ends too early: 5 elements announced, room for 2`},
		{1, "\x02\x02ab", ErrTruncated, `offset 16: key "k": the file ends too early`},
		{2, "\x81\xff\xff\xff\xff\xff\xff\xff\xff", ErrLength, `offset 12: key "k": invalid length: 18446744073709551615`},
		{3, "\x01\x01a\x01x", ErrScore, `offset 15: key "k": a score is not a number: "x"`},
		{9, packedString("\x01\x01f\x09\x00v\xff"), ErrPacked, `offset 12: key "k": damaged zipmap: byte 3: invalid entry`},
		{9, packedString("\x01\x01f\xff"), ErrPacked, `offset 12: key "k": damaged zipmap: byte 3: 2 entries announced, 1 found`},
		{9, packedString("\x01\x01f\x01\x00v"), ErrPacked, `offset 12: key "k": damaged zipmap: byte 6: the end is missing`},
		{10, packedString("\x0f\x00\x00\x00\x0a\x00\x00\x00\x01\x00\x00\x01a\xff"), ErrPacked, `offset 12: key "k": damaged ziplist: byte 10: it announces 15 bytes and has 14`},
		{10, packedString("\x0e\x00\x00\x00\x0b\x00\x00\x00\x01\x00\x00\x01a\xff"), ErrPacked, `offset 12: key "k": damaged ziplist: byte 13: the offset of the last entry is wrong`},
		{10, packedString("\x0e\x00\x00\x00\x0a\x00\x00\x00\x02\x00\x00\x01a\xff"), ErrPacked, `offset 12: key "k": damaged ziplist: byte 13: 2 entries announced, 1 found`},
		{10, packedString("\x11\x00\x00\x00\x0d\x00\x00\x00\x02\x00\x00\x01a\x04\x01b\xff"), ErrPacked, `offset 12: key "k": damaged ziplist: byte 13: the entry before it has 3 bytes, not 4`},
		{11, packedString("\x03\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00"), ErrPacked, `offset 12: key "k": damaged intset: byte 0: its numbers have 3 bytes`},
		{11, packedString("\x02\x00\x00\x00\xff\xff\xff\xff\x01\x00"), ErrPacked, `offset 12: key "k": damaged intset: byte 8: it announces 8589934598 bytes and has 10`},
		{11, packedString("\x02\x00\x00\x00\x02\x00\x00\x00\x05\x00\x04\x00"), ErrPacked, `offset 12: key "k": damaged intset: byte 12: 4 comes after 5`},
		{12, ziplistOf("\x01a", "\x01x"), ErrScore, `offset 12: key "k": a score is not a number: "x"`},
		{16, listpackOf("a", "b", "c"), ErrPacked, `offset 12: key "k": damaged listpack: byte 15: the last element is incomplete`},
		{18, "\x01\x03\x00", ErrPacked, `offset 13: key "k": damaged list: a node has the unknown form 3`},
		{18, "\x01\x01\x00", ErrPacked, `offset 14: key "k": damaged list: a plain node is empty`},
		{20, packedString("\x09\x00\x00\x00\x01\x00\x07\x02\xff"), ErrPacked, `offset 12: key "k": damaged listpack: byte 6: invalid entry`},
		{20, packedString("\x0a\x00\x00\x00\x01\x00\x07\x01\xff\xff"), ErrPacked, `offset 12: key "k": damaged listpack: byte 8: the end comes too early`},
	} {
		in := "REDIS0011" + string([]byte{byte(tt.typ)}) + "\x01k" + tt.value
		r := NewReader(strings.NewReader(in), Options{Size: int64(len(in)), Containers: true})
		_, err := r.Next()
		if err == nil {
			_, err = elements(r)
		}
		assert.ErrorIs(t, err, tt.cause, "%v %q", tt.typ, tt.value)
		assert.EqualError(t, err, "rdb: "+tt.want, "%v %q", tt.typ, tt.value)
		_, again := r.Next()
		assert.Equal(t, err, again, "the error must be final")
	}
}

// TestAnnouncedElementsTakeNoMemory reads containers that announce far more than they have.
func TestAnnouncedElementsTakeNoMemory(t *testing.T) { // types:T15
	for typ := range Type(len(layouts)) {
		if typ.Shape() == NoContainer {
			continue
		}
		for _, value := range []string{"\x80\xff\xff\xff\xff", "\x01\x80\xff\xff\xff\xff", "\x01\x02\x80\xff\xff\xff\xff", "\x81\x7f\xff\xff\xff\xff\xff\xff\xff"} {
			got := allocated(func() {
				r := NewReader(strings.NewReader("REDIS0011"+string([]byte{byte(typ)})+"\x01k"+value), Options{Containers: true})
				_, err := r.Next()
				if err == nil {
					_, err = r.Next()
				}
				assert.ErrorAs(t, err, new(*Error), "%v %q", typ, value)
			})
			assert.LessOrEqual(t, got, uint64(bufferBytes+growBytes+16<<10), "%v %q", typ, value)
		}
	}
}

func TestAContainerIsStreamed(t *testing.T) {
	const n = 10_000
	var file bytes.Buffer
	w := NewWriter(&file, true)
	w.Write(AppendHeader(nil, Header{}))
	for _, typ := range []Type{TypeList, TypeSet, TypeHash, TypeSortedSet} {
		var e Encoder
		b := e.AppendContainer(nil, []byte("k"), typ, n, 0)
		for i := range n {
			w.Write(b)
			b = e.AppendElement(b[:0], &Element{Text: fmt.Append(nil, "element ", i), Value: []byte("value"), Score: float64(i)})
		}
		w.Write(b)
	}
	require.NoError(t, w.Finish())
	got := allocated(func() {
		r := NewReader(bytes.NewReader(file.Bytes()), Options{Containers: true})
		count := 0
		for {
			e, err := r.Next()
			require.NoError(t, err)
			if e.Kind == KindEnd {
				break
			}
			for ; e.Kind == KindItem; count++ {
				el, err := r.Element()
				if err == io.EOF {
					break
				}
				require.NoError(t, err)
				require.Equal(t, byte('e'), el.Text[0])
			}
		}
		assert.Equal(t, 4*n, count)
	})
	assert.LessOrEqual(t, got, uint64(bufferBytes+64<<10), "an element must take no memory of its own")
}

func TestAnEncoderPanicsOnAWrongNumberOfElements(t *testing.T) {
	var e Encoder
	e.AppendContainer(nil, []byte("k"), TypeList, 1, 0)
	assert.PanicsWithValue(t, "rdb: 1 elements of the last container are missing", func() { e.AppendContainer(nil, []byte("k"), TypeList, 1, 0) })
	e.AppendElement(nil, &Element{})
	assert.PanicsWithValue(t, "rdb: more elements than announced", func() { e.AppendElement(nil, &Element{}) })
	e.AppendContainer(nil, []byte("k"), TypeSetIntset, 2, 0)
	e.AppendElement(nil, &Element{Text: []byte("5")})
	assert.PanicsWithValue(t, `rdb: "5" cannot follow 5 in an intset`, func() { e.AppendElement(nil, &Element{Text: []byte("5")}) })
}

// TestEqualElementsAreFoundInLargeValues has more elements than the first table of seen, whether their number is announced
// or not.
func TestEqualElementsAreFoundInLargeValues(t *testing.T) {
	var words []string
	for i := range 3000 {
		words = append(words, strconv.Itoa(i*7), "member "+strconv.Itoa(i))
	}
	want := strings.Join(append(slices.Clone(words), "700 twice", "member 2999 twice", "member 0 twice"), ",")
	words = append(words, "700", "member 2999", "member 0")
	for _, unknown := range []bool{false, true} {
		value := []byte("\x14" + listpackOf(words...))
		if unknown {
			head := bytes.Index(value, []byte{0x73, 0x17}) // 6003 entries
			copy(value[head:], "\xff\xff")
		}
		_, all, err := readPayload(payload(string(value), Version))
		require.NoError(t, err)
		var got []string
		for _, e := range all {
			word := string(e.Text)
			if e.Twice {
				word += " twice"
			}
			got = append(got, word)
		}
		assert.True(t, want == strings.Join(got, ","), "number unknown: %v", unknown)
	}
}

// TestLargeElementsStayValid keeps the elements and keys of OwnedBytes or more while the Reader reads on.
func TestLargeElementsStayValid(t *testing.T) {
	const n = 30
	large := func(i int) []byte { return bytes.Repeat([]byte{byte('a' + i%26), byte(i)}, OwnedBytes/2) }
	var file []byte
	for _, compress := range []bool{false, true} {
		for _, typ := range []Type{TypeList, TypeHash, TypeHashListpack} {
			e := Encoder{Compress: compress}
			file = e.AppendContainer(file, append(large(0), 'k'), typ, n, 0)
			for i := range n {
				file = e.AppendElement(file, &Element{Text: large(i), Value: []byte("small")})
			}
		}
	}
	r := NewReader(iotest.HalfReader(strings.NewReader(ended(10, string(file)))), Options{Containers: true})
	var keys, kept [][]byte
	for {
		item, err := r.Next()
		require.NoError(t, err)
		if item.Kind == KindEnd {
			break
		}
		for {
			e, err := r.Element()
			if err == io.EOF {
				break
			}
			require.NoError(t, err)
			kept = append(kept, e.Text)
			if item.Type != TypeList {
				require.Equal(t, "small", string(e.Value))
			}
		}
		keys = append(keys, item.Key)
	}
	require.Len(t, kept, 6*n)
	for i, got := range kept {
		assert.True(t, bytes.Equal(large(i%n), got), "element %d", i)
	}
	for _, key := range keys {
		assert.True(t, bytes.Equal(append(large(0), 'k'), key))
	}
}
