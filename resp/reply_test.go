package resp

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRepliesInBothVersions(t *testing.T) { // seed:P1
	for _, tt := range []struct {
		name       string
		f          func(r *Reply)
		two, three string
	}{
		{"OK", func(r *Reply) { r.OK() }, "+OK\r\n", ""},
		{"Simple", func(r *Reply) { r.Simple("PONG") }, "+PONG\r\n", ""},
		{"Simple keeps to its line", func(r *Reply) { r.Simple("a\r\nb") }, "+a  b\r\n", ""},
		{"Error", func(r *Reply) { r.Error("ERR no") }, "-ERR no\r\n", ""},
		{"Error keeps to its line", func(r *Reply) { r.Error("ERR a\nb\rc\r\n") }, "-ERR a b c  \r\n", ""},
		{"Int", func(r *Reply) { r.Int(7) }, ":7\r\n", ""},
		{"Int of two digits", func(r *Reply) { r.Int(42) }, ":42\r\n", ""},
		{"Int of many", func(r *Reply) { r.Int(math.MinInt64) }, ":-9223372036854775808\r\n", ""},
		{"Int below zero", func(r *Reply) { r.Int(-1) }, ":-1\r\n", ""},
		{"Bulk", func(r *Reply) { r.Bulk([]byte("a\r\n\x00")) }, "$4\r\na\r\n\x00\r\n", ""},
		{"empty Bulk", func(r *Reply) { r.Bulk(nil) }, "$0\r\n\r\n", ""},
		{"BulkString", func(r *Reply) { r.BulkString("twelve bytes") }, "$12\r\ntwelve bytes\r\n", ""},
		{"BulkInt", func(r *Reply) { r.BulkInt(3) }, "$1\r\n3\r\n", ""},
		{"long BulkInt", func(r *Reply) { r.BulkInt(-12345) }, "$6\r\n-12345\r\n", ""},
		{"Null", func(r *Reply) { r.Null() }, "$-1\r\n", "_\r\n"},
		{"NullArray", func(r *Reply) { r.NullArray() }, "*-1\r\n", "_\r\n"},
		{"Array", func(r *Reply) { r.Array(0) }, "*0\r\n", ""},
		{"Map", func(r *Reply) { r.Map(6) }, "*12\r\n", "%6\r\n"},
		{"Set", func(r *Reply) { r.Set(2) }, "*2\r\n", "~2\r\n"},
		{"Push", func(r *Reply) { r.Push(3) }, "*3\r\n", ">3\r\n"},
		{"Double", func(r *Reply) { r.Double(1.5) }, "$3\r\n1.5\r\n", ",1.5\r\n"},
		{"infinite Double", func(r *Reply) { r.Double(math.Inf(-1)) }, "$4\r\n-inf\r\n", ",-inf\r\n"},
		{"true", func(r *Reply) { r.Bool(true) }, ":1\r\n", "#t\r\n"},
		{"false", func(r *Reply) { r.Bool(false) }, ":0\r\n", "#f\r\n"},
		{"BigNumber", func(r *Reply) { r.BigNumber("12345678901234567890") }, "$20\r\n12345678901234567890\r\n", "(12345678901234567890\r\n"},
		{"Verbatim", func(r *Reply) { r.Verbatim("txt", "a\nb") }, "$3\r\na\nb\r\n", "=7\r\ntxt:a\nb\r\n"},
		{"small Blob", func(r *Reply) { r.Blob([]byte("v")) }, "$1\r\nv\r\n", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.three == "" {
				tt.three = tt.two
			}
			two, three := Reply{}, Reply{Proto: 3}
			tt.f(&two)
			tt.f(&three)
			assert.Equal(t, tt.two, string(two.Buf))
			assert.Equal(t, tt.three, string(three.Buf))
		})
	}
}

func TestDoublesAreFormattedLikeRedis(t *testing.T) {
	for _, tt := range []struct {
		f    float64
		want string
	}{
		{0, "0"}, {math.Copysign(0, -1), "-0"}, {1, "1"}, {-17, "-17"}, {3.14, "3.14"}, {0.1, "0.1"}, {-0.25, "-0.25"},
		{3.1415926535897931, "3.141592653589793"}, {0.30000000000000004, "0.30000000000000004"},
		{1e15, "1000000000000000"}, {1 << 52, "4503599627370496"}, {1 << 53, "9007199254740992"}, {1e22, "1e+22"}, {12e20, "1.2e+21"},
		{1e17, "100000000000000000"}, {123456789e8, "12345678900000000"}, {123456789012345678, "123456789012345680"},
		{1798366800123456789, "1798366800123456768"}, {1 << 62, "4611686018427387904"}, {5e18, "5e+18"},
		{-1 << 62, "-4611686018427387904"}, {1<<62 + 1024, "4611686018427389000"},
		{1.7976931348623157e308, "1.7976931348623157e+308"}, {5e-324, "5e-324"},
		{0.001, "0.001"}, {0.0001, "0.0001"}, {0.000001, "0.000001"}, {1e-7, "1e-7"}, {1.5e-9, "1.5e-9"}, {0.00012345678, "1.2345678e-4"}, {0.0012345678, "0.0012345678"},
		{math.Inf(1), "inf"}, {math.Inf(-1), "-inf"}, {math.NaN(), "nan"}, {-1e100, "-1e+100"},
	} {
		assert.Equal(t, tt.want, string(AppendDouble(nil, tt.f)), "%g", tt.f)
	}
}

// big is a value that Blob does not copy.
var big = []byte(strings.Repeat("b", BlobBytes))

func TestPartsOfABlobAreJoined(t *testing.T) {
	var r Reply
	r.Blobs([][]byte{big, []byte("b"), big})
	r.OK()
	assert.Equal(t, "$49153\r\n"+strings.Repeat("b", 2*BlobBytes+1)+"\r\n+OK\r\n", string(r.AppendTo(nil)))
}

func TestBlobsAreNotCopied(t *testing.T) {
	var r Reply
	r.OK()
	from := r.Mark()
	r.Array(2)
	r.Blob(big)
	r.Blob([]byte("small"))
	to := r.Mark()
	r.Int(1)

	want := "+OK\r\n*2\r\n$24576\r\n" + string(big) + "\r\n$5\r\nsmall\r\n:1\r\n"
	assert.Equal(t, want, string(r.AppendTo(nil)))
	assert.Equal(t, len(want), r.Len())

	segments := r.Segments(nil)
	require.Len(t, segments, 3)
	assert.Same(t, &big[0], &segments[1][0], "not copied")

	var part []byte
	r.Range(from, to, func(b []byte) { part = append(part, b...) })
	assert.Equal(t, want[5:len(want)-4], string(part))

	for _, copyBelow := range []int{0, BlobBytes + 1} {
		out := Reply{}
		out.Simple("first")
		assert.Equal(t, to, out.Join(&r, from, to, copyBelow, 1<<30))
		assert.Equal(t, "+first\r\n"+want[5:len(want)-4], string(out.AppendTo(nil)))
		assert.Equal(t, out.Len(), len(out.AppendTo(nil)))
		assert.Equal(t, copyBelow == 0, len(out.Segments(nil)) > 1)
	}

	r.Reset()
	assert.Zero(t, r.Len())
	assert.Empty(t, r.Segments(nil))
}

func TestJoinKeepsLongRunsByReference(t *testing.T) {
	var src, out Reply
	for range 1000 {
		src.BulkString("0123456789")
	}
	src.Blob(big)
	src.Blob(big)
	out.OK()
	m := out.Mark()
	out.Join(&src, Mark{}, src.Mark(), 4096, 1<<30)
	out.Int(1)
	want := "+OK\r\n" + string(src.AppendTo(nil)) + ":1\r\n"
	assert.Equal(t, want, string(out.AppendTo(nil)))
	assert.Equal(t, len(want), out.Len())
	assert.Same(t, &src.Buf[0], &out.Segments(nil)[1][0])

	var part []byte
	collect := func(b []byte) {
		require.NotEmpty(t, b)
		part = append(part, b...)
	}
	out.Range(m, out.Mark(), collect)
	assert.Equal(t, want[5:], string(part))

	again := Reply{}
	again.Join(&out, m, out.Mark(), 1<<20, 1<<30) // copies everything
	assert.Equal(t, want[5:], string(again.Buf))
	assert.False(t, again.HasParts())

	out.Truncate(m)
	assert.Equal(t, "+OK\r\n", string(out.AppendTo(nil)))
	assert.Equal(t, 5, out.Len())
}

func TestTruncateRemovesReplies(t *testing.T) {
	var r Reply
	r.Blob(big)
	m := r.Mark()
	before := string(r.AppendTo(nil))
	r.Array(3)
	r.Blob(big)
	r.Truncate(m)
	assert.Equal(t, before, string(r.AppendTo(nil)))
	assert.Equal(t, len(before), r.Len())
}

func TestInsertAddsAHeaderInFront(t *testing.T) {
	var r Reply
	r.Blob(big)
	m := r.Mark()
	r.BulkString("a")
	r.Blob(big)
	r.Insert(m, AppendArray(nil, 2))
	r.OK()
	assert.Equal(t, "$24576\r\n"+string(big)+"\r\n*2\r\n$1\r\na\r\n$24576\r\n"+string(big)+"\r\n+OK\r\n", string(r.AppendTo(nil)))
}

func TestDecode(t *testing.T) {
	for _, tt := range []struct{ in, want string }{
		{"+OK\r\n", "+OK"},
		{"-ERR no\r\n", "-ERR no"},
		{":-5\r\n", ":-5"},
		{"$3\r\na\r\n\r\n", `"a\r\n"`},
		{"$-1\r\n", "nil"}, {"*-1\r\n", "nil"}, {"_\r\n", "nil"},
		{"*3\r\n$1\r\na\r\n:1\r\n*0\r\n", `["a" :1 []]`},
		{"%1\r\n$1\r\nk\r\n$1\r\nv\r\n", `{"k" "v"}`},
		{"~1\r\n+a\r\n", "~[+a]"},
		{">2\r\n+a\r\n+b\r\n", ">[+a +b]"},
		{",1.5\r\n", ",1.5"}, {"#t\r\n", "#t"}, {"#f\r\n", "#f"}, {"(123\r\n", "(123"},
		{"=5\r\ntxt:a\r\n", `="txt:a"`},
		{"!5\r\nERR x\r\n", `!"ERR x"`},
		{"|1\r\n+ttl\r\n:1\r\n+OK\r\n", "+OK"},
	} {
		v, n, err := Decode([]byte(tt.in + "+next"))
		require.NoError(t, err, "%q", tt.in)
		assert.Equal(t, tt.want, v.String(), "%q", tt.in)
		assert.Equal(t, len(tt.in), n, "%q", tt.in)

		for cut := range len(tt.in) {
			_, _, err := Decode([]byte(tt.in[:cut]))
			assert.ErrorIs(t, err, ErrShort, "%q", tt.in[:cut])
			var s Scanner
			n, done, err := s.Scan([]byte(tt.in[:cut]))
			require.NoError(t, err)
			require.False(t, done)
			require.Equal(t, cut, n)
			n, done, err = s.Scan([]byte(tt.in[cut:] + "+next"))
			require.NoError(t, err)
			assert.True(t, done)
			assert.Equal(t, len(tt.in)-cut, n)
		}
	}
}

func TestDecodeRejectsInvalidReplies(t *testing.T) {
	for _, in := range []string{
		"OK\r\n", "\r\n", "+OK\n", "$x\r\n", "$-2\r\n", "*-2\r\n", "%-1\r\n", "$01\r\n", "$?\r\n",
		"$536870913\r\n", "*2147483648\r\n", ":x\r\n", ":\r\n", "#x\r\n", "#\r\n", "$1\r\nabc\r\n",
		strings.Repeat("*1\r\n", 65) + "+a\r\n", "$" + strings.Repeat("1", 100) + "\r\n",
	} {
		_, _, err := Decode([]byte(in))
		assert.ErrorIs(t, err, ErrReply, "%.40q", in)
	}
}

func TestDecodeAllocatesByTheLengthOfTheInput(t *testing.T) { // seed:P2
	for _, in := range []string{"*2147483647\r\n+a\r\n", "$536870912\r\nabc", "%2147483647\r\n"} {
		got := allocated(func() {
			_, _, err := Decode([]byte(in))
			assert.Equal(t, ErrShort, err)
		})
		assert.Less(t, got, uint64(16<<10), "%q", in)
	}
}

func TestDecodedRepliesConvertToTheOtherVersion(t *testing.T) {
	var three Reply
	three.Proto = 3
	three.Array(9)
	three.Map(1)
	three.BulkString("k")
	three.Double(1.5)
	three.Set(1)
	three.Verbatim("txt", "hello")
	three.Bool(true)
	three.Null()
	three.Push(1)
	three.BigNumber("99")
	three.Error("ERR x")
	three.Simple("s")
	three.Int(-3)
	three.Raw([]byte("!5\r\nERR y\r\n"))

	v, n, err := Decode(three.Buf)
	require.NoError(t, err)
	require.Equal(t, len(three.Buf), n)
	var again, two Reply
	again.Proto = 3
	again.Value(v)
	assert.Equal(t, string(three.Buf), string(again.Buf))

	two.Value(v)
	w, _, err := Decode(two.Buf)
	require.NoError(t, err)
	assert.Equal(t, `[["k" "1.5"] ["hello"] :1 nil ["99"] -ERR x +s :-3 -ERR y]`, w.String())
	assert.Equal(t, 1.5, v.List[0].List[1].Double())
	assert.Equal(t, "ERR x", w.List[5].Err())
}

func TestRepliesAllocateNothing(t *testing.T) {
	r := Reply{Buf: make([]byte, 0, 1<<16), Proto: 3}
	dst := Reply{Buf: make([]byte, 0, 1<<16)}
	r.Blob(big)
	dst.Blob(big)
	n := 0
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		r.Reset()
		dst.Reset()
		from := r.Mark()
		r.OK()
		r.Int(123456)
		r.Double(0.001)
		r.BulkInt(-77777)
		r.Map(3)
		r.Verbatim("txt", "hello")
		r.Blob(big)
		r.Error("ERR text")
		r.Range(from, r.Mark(), func(b []byte) { n += len(b) })
		dst.Join(&r, from, r.Mark(), 0, 1<<30)
	}))
}
