package resp

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// feed passes in to p, in pieces of the sizes that next returns. 0 means as much as there is room for. It returns
// copies of the commands and stops after an error.
func feed(p *Parser, in []byte, next func() int) (cmds [][]string, err error) {
	for {
		var round [][][]byte
		for {
			args, e := p.Next()
			if e != nil {
				err = e
				break
			}
			if args == nil {
				break
			}
			round = append(round, args)
		}
		for _, args := range round { // all commands of a round must be valid until its end
			words := make([]string, len(args))
			for i, a := range args {
				words[i] = string(a)
			}
			cmds = append(cmds, words)
		}
		if err != nil || len(in) == 0 {
			return cmds, err
		}
		room := p.Buffer()
		if k := next(); k > 0 {
			room = room[:min(k, len(room))]
		}
		n := copy(room, in)
		p.Filled(n)
		if n%2 == 1 {
			p.Compact()
		}
		in = in[n:]
	}
}

// waiting is feed for a client that waits after each piece.
func waiting(p *Parser, in []byte, next func() int) (cmds [][]string, err error) {
	for err == nil && len(in) > 0 {
		n := len(in)
		if k := next(); k > 0 {
			n = min(n, k)
		}
		var more [][]string
		more, err = feed(p, in[:n], whole)
		cmds, in = append(cmds, more...), in[n:]
		before := p.Buffered()
		p.Release()
		if err == nil && p.Buffered() != before {
			panic("Release has changed the number of buffered bytes")
		}
	}
	return cmds, err
}

func whole() int  { return 0 }
func single() int { return 1 }

// twoPieces divides the input at n.
func twoPieces(n int) func() int {
	first := true
	return func() int {
		if first && n > 0 {
			first = false
			return n
		}
		return 0
	}
}

func randomPieces(r *rand.Rand) func() int {
	scale := 1 + r.IntN(5000)
	return func() int { return 1 + r.IntN(scale) }
}

func TestCommands(t *testing.T) { // seed:P1, seed:P3
	for _, tt := range []struct {
		name, in string
		want     [][]string
	}{
		{"an array of bulk strings", "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", [][]string{{"GET", "k"}}},
		{"binary safe", "*2\r\n$3\r\nGET\r\n$4\r\n\r\n\x00\xff\r\n", [][]string{{"GET", "\r\n\x00\xff"}}},
		{"an empty argument", "*2\r\n$3\r\nGET\r\n$0\r\n\r\n", [][]string{{"GET", ""}}},
		{"two digits", "*1\r\n$12\r\nabcdefghijkl\r\n", [][]string{{"abcdefghijkl"}}},
		{"eleven arguments", "*11\r\n" + strings.Repeat("$1\r\nx\r\n", 11), [][]string{strings.Split("xxxxxxxxxxx", "")}},
		{"several", "*1\r\n$4\r\nPING\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n", [][]string{{"PING"}, {"PING"}, {"QUIT"}}},
		{"no arguments are skipped", "*0\r\n*-1\r\n*-7\r\n\r\n\n  \t\r\n*1\r\n$1\r\na\r\n", [][]string{{"a"}}},
		{"the bytes after an argument are not checked", "*2\r\n$1\r\naXY$1\r\nbZ\n", [][]string{{"a", "b"}}},
		{"the byte after a carriage return is not checked", "*1\rX$1\rYa\r\n", [][]string{{"a"}}},
		{"half a header", "*3", nil},
		{"half an argument", "*1\r\n$5\r\nabc", nil},
		{"no trailer", "*1\r\n$3\r\nabc\r", nil},
		{"inline, line feed only", "SET k v\n", [][]string{{"SET", "k", "v"}}},
		{"a minus at first is inline", "-1\r\n", [][]string{{"-1"}}},
		{"a dollar at first is inline", "$1\r\n", [][]string{{"$1"}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, next := range []func() int{whole, single} {
				got, err := feed(new(Parser), []byte(tt.in), next)
				require.NoError(t, err)
				assert.Equal(t, tt.want, got)
			}
		})
	}
}

func TestBrokenInput(t *testing.T) { // seed:P2, seed:P3
	long := strings.Repeat("1", 65537)
	for _, tt := range []struct{ in, want string }{
		{"*\r\n", "invalid multibulk length"},
		{"*x\r\n", "invalid multibulk length"},
		{"*+1\r\n", "invalid multibulk length"},
		{"*01\r\n", "invalid multibulk length"},
		{"*-0\r\n", "invalid multibulk length"},
		{"* 1\r\n", "invalid multibulk length"},
		{"*2147483648\r\n", "invalid multibulk length"},
		{"*9223372036854775808\r\n", "invalid multibulk length"},
		{"*111111111111111111111\r\n", "invalid multibulk length"},
		{"*1\n$1\r\n", "invalid multibulk length"},
		{"*1\r\nx\r\n", "expected '$', got 'x'"},
		{"*1\r\n\r\n", "expected '$', got '\r'"},
		{"*1\r\n*1\r\n", "expected '$', got '*'"},
		{"*2\r\n$1\r\na\r\n:1\r\n", "expected '$', got ':'"},
		{"*1\r\n$\r\n", "invalid bulk length"},
		{"*1\r\n$-1\r\n", "invalid bulk length"},
		{"*1\r\n$a\r\nx\r\n" + strings.Repeat("x", 100), "invalid bulk length"},
		{"*1\r\n$\xc5\r\n" + strings.Repeat("x", 200), "invalid bulk length"},
		{"*1\r\n$1a\r\n" + strings.Repeat("x", 200), "invalid bulk length"},
		{"*1\r\n$a1\r\n" + strings.Repeat("x", 200), "invalid bulk length"},
		{"*1\r\n$12345a\r\n" + strings.Repeat("x", 20000), "invalid bulk length"},
		{"*1\r\n$1234a\r\n" + strings.Repeat("x", 20000), "invalid bulk length"},
		{"*1\r\n$03\r\n", "invalid bulk length"},
		{"*1\r\n$00\r\n", "invalid bulk length"},
		{"*1\r\n$536870913\r\n", "invalid bulk length"},
		{"*1\r\n$9223372036854775807\r\n", "invalid bulk length"},
		{"*" + long, "too big mbulk count string"},
		{"*" + long + "\r\n", "too big mbulk count string"},
		{"*" + long[:65535] + "\r\n", "invalid multibulk length"},
		{"*1\r\n$" + long, "too big bulk count string"},
		{"*2\r\n$1\r\na\r\n$" + long, "too big bulk count string"},
		{long, "too big inline request"},
		{long + "\n", "too big inline request"},
		{`SET k "v` + "\r\n", "unbalanced quotes in request"},
		{`SET k 'v` + "\r\n", "unbalanced quotes in request"},
		{`SET k "v"w` + "\r\n", "unbalanced quotes in request"},
	} {
		name := fmt.Sprintf("%.20q", tt.in)
		for _, next := range []func() int{whole, single} {
			p := new(Parser)
			got, err := feed(p, []byte("*1\r\n$4\r\nPING\r\n"+tt.in), next)
			assert.Equal(t, [][]string{{"PING"}}, got, name)
			assert.EqualError(t, err, "Protocol error: "+tt.want, name)
			copy(p.Buffer(), "*1\r\n$4\r\nPING\r\n")
			p.Filled(14)
			args, again := p.Next()
			assert.Nil(t, args, name)
			assert.Equal(t, err, again, "%s: the error is final", name)
			p.Release()
			assert.Zero(t, p.Memory(), name)
		}
	}
}

func TestLinesHaveALimit(t *testing.T) { // seed:P2
	in := strings.Repeat("a", 65536) + "\n"
	got, err := feed(new(Parser), []byte(in), whole)
	require.NoError(t, err)
	require.Equal(t, [][]string{{in[:65536]}}, got)

	got, err = feed(new(Parser), []byte("0123456789\na"+in), whole)
	assert.EqualError(t, err, "Protocol error: too big inline request")
	assert.Equal(t, [][]string{{"0123456789"}}, got)
}

func TestLimits(t *testing.T) { // seed:P2
	bulk := func(n int) string { return fmt.Sprintf("*1\r\n$%d\r\n%s\r\n", n, strings.Repeat("v", n)) }
	array := func(n int) string { return fmt.Sprintf("*%d\r\n", n) + strings.Repeat("$1\r\nx\r\n", n) }
	for _, tt := range []struct {
		limits   Limits
		in, want string
	}{
		{Limits{}, array(1000) + bulk(100000), ""},
		{Limits{Unauthenticated: true}, "*10\r\n$1000\r\n", ""},
		{Limits{Unauthenticated: true}, "*11\r\n", "unauthenticated multibulk length"},
		{Limits{Unauthenticated: true}, "*1\r\n$1021\r\n", "unauthenticated bulk length"},
		{Limits{Unauthenticated: true}, "*" + strings.Repeat("1", 64), "too big mbulk count string"},
		{Limits{Unauthenticated: true}, strings.Repeat("x", 1025), "too big inline request"},
		{Limits{Unauthenticated: true}, "*2147483648\r\n", "invalid multibulk length"},
		{Limits{Unauthenticated: true}, "*1\r\n$536870913\r\n", "invalid bulk length"},
		{Limits{MaxBulk: 5}, bulk(5), ""},
		{Limits{MaxBulk: 5}, bulk(6), "invalid bulk length"},
		{Limits{MaxBulk: 20000}, bulk(20000), ""},
		{Limits{MaxBulk: 20000}, bulk(20001), "invalid bulk length"},
	} {
		p := new(Parser)
		p.SetLimits(tt.limits)
		_, err := feed(p, []byte(tt.in), whole)
		if tt.want == "" {
			assert.NoError(t, err, "%+v %.20q", tt.limits, tt.in)
		} else {
			assert.EqualError(t, err, "Protocol error: "+tt.want, "%+v %.20q", tt.limits, tt.in)
		}
	}
}

func TestLimitsAreLiftedBetweenPipelinedCommands(t *testing.T) {
	p := new(Parser)
	p.SetLimits(Limits{Unauthenticated: true})
	n := copy(p.Buffer(), "AUTH secret\r\n*11\r\n"+strings.Repeat("$1\r\nx\r\n", 11))
	p.Filled(n)
	args, err := p.Next()
	require.NoError(t, err)
	require.Len(t, args, 2)
	p.SetLimits(Limits{})
	args, err = p.Next()
	require.NoError(t, err)
	assert.Len(t, args, 11)
}

func TestArgumentsBeforeAuthAreSmall(t *testing.T) { // seed:P3
	const most = unauthenticatedBytes - len("*2\r\n$4\r\nAUTH\r\n")
	for _, n := range []int{most, most + 1} {
		p := new(Parser)
		p.SetLimits(Limits{Unauthenticated: true})
		in := AppendCommandString(nil, "AUTH", strings.Repeat("x", n))
		var args [][]byte
		var err error
		for len(in) > 0 && err == nil {
			k := copy(p.Buffer(), in)
			in = in[k:]
			p.Filled(k)
			args, err = p.Next()
		}
		if n > most {
			assert.Equal(t, errBulkUnauth, err)
			continue
		}
		require.NoError(t, err)
		assert.Len(t, args, 2)
	}
}

// conversation returns commands of all sorts: small and large arguments, empty ones, and lines.
func conversation() []byte {
	var b []byte
	v := strings.Repeat("0123456789abcdef", 1600)
	b = AppendCommandString(b, "SET", "key", "value")
	b = append(b, "*0\r\n\r\nSET k \"a \\x41\" 'b'\r\n"...)
	b = AppendCommandString(b, "SET", "owned", v)
	b = AppendCommandString(b, "MSET", "a", v[:OwnedBytes-1], "b", v[:OwnedBytes], "c", v[:OwnedBytes+1], "d", "")
	b = AppendCommandString(b, "GET", "a")
	b = append(b, "PING\n"...)
	return b
}

func TestEverySplitGivesTheSameCommands(t *testing.T) { // seed:P1, seed:X29
	simtest.Slow(t)
	in := conversation()
	want, err, left := slowParse(in, Limits{})
	require.NoError(t, err)
	require.Zero(t, left)
	require.Len(t, want, 6)
	for n := range in {
		if n > 200 && n < len(in)-200 && n%37 != 0 { // test only some places within large values
			continue
		}
		p := new(Parser)
		got, err := feed(p, in, twoPieces(n))
		require.NoError(t, err)
		if !assert.ObjectsAreEqual(want, got) {
			t.Fatalf("cut at %d: commands differ", n)
		}
		require.True(t, p.Idle())
		require.Zero(t, p.Buffered())
	}
}

func TestRandomPiecesGiveTheSameCommands(t *testing.T) { // seed:P1, seed:X29
	for seed := range simtest.Rounds(uint64(200)) {
		r := rand.New(rand.NewPCG(seed, 1))
		in := randomInput(r)
		want, wantErr, left := slowParse(in, Limits{})
		p := new(Parser)
		got, err := feed(p, in, randomPieces(r))
		require.Equal(t, wantErr, err, "seed %d", seed)
		if !assert.ObjectsAreEqual(want, got) {
			t.Fatalf("seed %d: commands differ", seed)
		}
		if err == nil {
			require.Equal(t, left, p.Buffered(), "seed %d", seed)
		}
	}
}

// randomInput returns up to 40 random commands. Some inputs are truncated or damaged.
func randomInput(r *rand.Rand) []byte {
	var b []byte
	for range 1 + r.IntN(40) {
		switch r.IntN(8) {
		case 0:
			b = append(b, []string{"\r\n", "*0\r\n", "PING\r\n", "SET \"a b\" 'c'\n", "*-1\r\n"}[r.IntN(5)]...)
		default:
			args := make([][]byte, 1+r.IntN(1+r.IntN(100)))
			for i := range args {
				n := []int{0, 3, 30, 300, 3000, 20000, 140000}[min(r.IntN(7), r.IntN(7), r.IntN(7))]
				args[i] = bytes.Repeat([]byte{byte(r.Uint32())}, r.IntN(n+1))
			}
			b = AppendCommand(b, args...)
		}
	}
	switch r.IntN(4) {
	case 0:
		b = b[:r.IntN(len(b)+1)]
	case 1:
		b[r.IntN(len(b))] = byte(r.Uint32())
	}
	return b
}

func TestLargeArgumentsAreNotReused(t *testing.T) {
	p := new(Parser)
	var kept [][]byte
	var want []string
	var in []byte
	for i := range 20 {
		v := strings.Repeat(string(rune('a'+i)), OwnedBytes+i*997)
		want = append(want, v)
		in = AppendCommandString(in, "SET", "k", v)
	}
	for len(in) > 0 {
		n := copy(p.Buffer(), in)
		p.Filled(n)
		in = in[n:]
		for {
			args, err := p.Next()
			require.NoError(t, err)
			if args == nil {
				break
			}
			kept = append(kept, args[2])
		}
	}
	p.Release()
	require.Len(t, kept, len(want))
	for i := range kept {
		require.True(t, want[i] == string(kept[i]), "value %d was overwritten", i)
		require.Equal(t, len(kept[i]), cap(kept[i]))
	}
}

func TestLargeWordsOfALineAreNotReused(t *testing.T) {
	word := strings.Repeat("w", OwnedBytes)
	p := new(Parser)
	p.Filled(copy(p.Buffer(), "SET "+word[1:9]+" "+word+"\n"))
	args, err := p.Next()
	require.NoError(t, err)
	require.Len(t, args, 3)
	kept := args[2]
	clear(p.Buffer())
	assert.Equal(t, word, string(kept))
	for _, a := range p.args[:cap(p.args)] {
		require.Less(t, len(a), OwnedBytes, "the table keeps no reference to a large word")
	}
}

func TestNoCommandFollowsAnError(t *testing.T) { // seed:P3
	p := new(Parser)
	p.Filled(copy(p.Buffer(), "*x\r\n*1\r\n$4\r\nPING\r\n"))
	for range 3 {
		args, err := p.Next()
		assert.Nil(t, args)
		assert.EqualError(t, err, "Protocol error: invalid multibulk length")
	}
}

func TestBufferedCountsUnusedInput(t *testing.T) {
	in := conversation()
	p := new(Parser)
	given, done := 0, 0
	ends := map[int]bool{0: true}
	for i := range in {
		p.Buffer()[0] = in[i]
		p.Filled(1)
		given++
		before := p.Buffered()
		args, err := p.Next()
		require.NoError(t, err)
		if args != nil || p.Buffered() < before {
			done = given
			ends[done] = true
			require.True(t, p.Idle())
		}
		require.Equal(t, given-done, p.Buffered(), "after byte %d", i)
	}
	assert.Equal(t, len(in), done)
}

func TestFilledRefusesMoreThanTheRoom(t *testing.T) {
	p := new(Parser)
	n := len(p.Buffer())
	assert.Panics(t, func() { p.Filled(n + 1) })
	assert.Panics(t, func() { p.Filled(-1) })
}
