package resp

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// allocated returns the number of bytes that f allocates. No other test may run at the same time.
func allocated(f func()) uint64 {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would empty the pool of buffers
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func give(t *testing.T, p *Parser, in string) {
	t.Helper()
	for len(in) > 0 {
		n := copy(p.Buffer(), in)
		p.Filled(n)
		in = in[n:]
		args, err := p.Next()
		require.NoError(t, err)
		require.Nil(t, args)
	}
}

func TestMemoryFollowsTheBytesReceived(t *testing.T) { // seed:P2
	for _, tt := range []struct {
		name, one string
		most      int // memory for each received byte
	}{
		{"empty arguments", "$0\r\n\r\n", 12}, // the table has 24 bytes for an argument of 6 bytes
		{"small arguments", "$100\r\n" + strings.Repeat("x", 102), 4},
		{"largest arguments in blocks", "$16383\r\n" + strings.Repeat("x", 16385), 4},
		{"large arguments", "$20000\r\n" + strings.Repeat("x", 20002), 2},
	} {
		p := new(Parser)
		in := "*1048576\r\n" + strings.Repeat(tt.one, 4<<20/len(tt.one))
		give(t, p, in)
		assert.Equal(t, len(in), p.Buffered(), tt.name)
		assert.LessOrEqual(t, p.Memory(), tt.most*len(in), tt.name)
	}
}

// The parser examines each byte once, even if the bytes arrive one by one. This takes milliseconds. A parser that
// starts again with each read would take hours.
func TestParsingAMillionArgumentsIsLinear(t *testing.T) { // seed:P2, seed:X29
	simtest.Slow(t)
	for _, tt := range []struct {
		n    int
		next func() int
	}{{1 << 20, whole}, {1 << 20, func() int { return 1000 }}, {1 << 17, single}} {
		n, next := tt.n, tt.next
		rest := append([]byte(fmt.Sprintf("*%d\r\n", n)), strings.Repeat("$0\r\n\r\n", n)...)
		p := new(Parser)
		count := 0
		for len(rest) > 0 {
			room := p.Buffer()
			if k := next(); k > 0 {
				room = room[:min(k, len(room))]
			}
			k := copy(room, rest)
			p.Filled(k)
			rest = rest[k:]
			args, err := p.Next()
			require.NoError(t, err)
			if args != nil {
				count = len(args)
			}
		}
		assert.Equal(t, n, count)
		p.Release()
		assert.Zero(t, p.Memory())
	}
}

func TestALongLineIsScannedOnce(t *testing.T) { // seed:X29
	p := new(Parser)
	line := strings.Repeat("a", 65535) + "\r\n"
	for i := range line {
		p.Buffer()[0] = line[i]
		p.Filled(1)
		if i < 65535 {
			args, err := p.Next()
			require.NoError(t, err)
			require.Nil(t, args)
			require.Equal(t, i+1, p.scanned)
		}
	}
	args, err := p.Next()
	require.NoError(t, err)
	assert.Len(t, args, 1)
	assert.LessOrEqual(t, p.Memory(), 140<<10+pooledArgs*24)
	p.Buffer()
	assert.LessOrEqual(t, p.in.memory(), blockBytes, "the buffer of a long line is not kept")
}

func TestParsingAllocatesNothing(t *testing.T) {
	small := []byte(strings.Repeat("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\nGET key\r\n", 1000))
	p := new(Parser)
	run := func() {
		rest := small
		for len(rest) > 0 {
			n := copy(p.Buffer(), rest)
			p.Filled(n)
			rest = rest[n:]
			for {
				if args, _ := p.Next(); args == nil {
					break
				}
			}
		}
	}
	run()
	assert.Zero(t, testing.AllocsPerRun(20, run), "full blocks, and rounds that end within a command")
}

func TestAnIdleParserHoldsNoBuffers(t *testing.T) {
	p := new(Parser)
	for _, in := range []string{"PING\r\n", string(conversation()), strings.Repeat("a", 60000) + "\n"} {
		_, err := feed(p, []byte(in), whole)
		require.NoError(t, err)
		require.True(t, p.Idle())
		p.Release()
		assert.Zero(t, p.Memory())
	}
	give(t, p, "*1\r\n$4\r\nPI")
	assert.False(t, p.Idle())
	p.Release()
	assert.NotZero(t, p.Memory(), "an incomplete command is kept")
	got, err := feed(p, []byte("NG\r\n"), whole)
	require.NoError(t, err)
	assert.Equal(t, [][]string{{"PING"}}, got)
}

func TestALongCommandReturnsItsBlocks(t *testing.T) {
	args := make([]string, 2000)
	for i := range args {
		args[i] = strings.Repeat("x", 500)
	}
	p := new(Parser)
	got, err := feed(p, AppendCommandString(nil, args...), whole)
	require.NoError(t, err)
	require.Len(t, got, 1)
	assert.Greater(t, p.in.memory(), 1000_000)
	p.Buffer()
	assert.Equal(t, blockBytes, p.in.memory())
}

func TestReservedCountsTheRestOfALargeArgument(t *testing.T) {
	const size = 1 << 20
	p := new(Parser)
	one := "*1\r\n$1048576\r\n" + strings.Repeat("x", size) + "\r\n"
	begin := func() {
		p.Filled(copy(p.Buffer(), one[:100]))
		args, err := p.Next()
		require.NoError(t, err)
		require.Nil(t, args)
	}
	end := func() {
		for rest := one[100:]; rest != ""; {
			n := copy(p.Buffer(), rest)
			p.Filled(n)
			rest = rest[n:]
			assert.LessOrEqual(t, p.Buffered()+p.Reserved(), 3*size)
			args, err := p.Next()
			require.NoError(t, err)
			if rest == "" {
				require.Equal(t, size, len(args[0]))
			}
		}
	}
	begin()
	assert.Equal(t, ownedStep, p.Reserved(), "before the first large argument")
	assert.Less(t, p.Memory(), ownedStep, "not allocated yet")
	end()
	assert.Zero(t, p.Reserved())
	begin()
	assert.Equal(t, size, p.Reserved(), "after an argument of the same size")
	assert.Less(t, p.Memory(), ownedStep)
	p.Buffer()
	assert.InDelta(t, size, p.Reserved(), 16<<10, "the part that has not arrived")
	assert.InDelta(t, size, p.Memory()-blockBytes, 16<<10)
	end()
	assert.Zero(t, p.Reserved())
}

// After a very large argument, a client gets at most trustMax at once for the next one that it announces.
func TestAHugeArgumentDoesNotRaiseLaterAllocationsWithoutLimit(t *testing.T) {
	const size = trustMax + 1000
	p := new(Parser)
	first := fmt.Appendf(nil, "*1\r\n$%d\r\n%s\r\n", size, make([]byte, size))
	got := 0
	for len(first) > 0 {
		n := copy(p.Buffer(), first)
		p.Filled(n)
		first = first[n:]
		args, err := p.Next()
		require.NoError(t, err)
		if args != nil {
			got = len(args[0])
		}
	}
	require.Equal(t, size, got)
	give(t, p, "*1\r\n$536870912\r\nx")
	assert.Equal(t, trustMax, p.Reserved())
	p.Buffer()
	assert.LessOrEqual(t, p.Memory(), trustMax+2*blockBytes)
}

// A client that waits in the middle of a small command occupies no block. Before AUTH all commands are small.
func TestAnIncompleteCommandTakesLittleMemory(t *testing.T) {
	for _, in := range []string{
		"*", "*2\r\n", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500\r\nvalue", strings.Repeat("x", 1000),
		"*10\r\n" + strings.Repeat("$100\r\n"+strings.Repeat("x", 102), 9) + "$11\r\n" + strings.Repeat("x", 11),
	} {
		for _, unauthenticated := range []bool{false, true} {
			for _, next := range []func() int{whole, single} {
				p := new(Parser)
				p.SetLimits(Limits{Unauthenticated: unauthenticated})
				_, err := feed(p, []byte(in), next)
				require.NoError(t, err)
				p.Release()
				assert.Equal(t, len(in), p.Buffered(), "%.20q", in)
				assert.Less(t, p.Memory(), len(in)+slackBytes+1, "%.20q", in)
			}
		}
	}
	for _, in := range []string{"*" + strings.Repeat("1", 2000), strings.Repeat("x", 2000), "*10\r\n" + strings.Repeat("$200\r\n"+strings.Repeat("x", 202), 9)} {
		p := new(Parser)
		p.SetLimits(Limits{Unauthenticated: true})
		_, err := feed(p, []byte(in), whole)
		assert.Error(t, err, "%.20q", in)
	}
}

func TestCompactKeepsASmallBuffer(t *testing.T) {
	p := new(Parser)
	run := func() {
		p.Filled(copy(p.Buffer(), "SET key value\r\nGET key\r\n"))
		p.Compact()
		for range 2 {
			if args, _ := p.Next(); len(args) < 2 || string(args[1]) != "key" {
				panic("a command is lost")
			}
		}
	}
	run()
	assert.LessOrEqual(t, p.in.memory(), smallBytes+slackBytes)
	assert.Zero(t, testing.AllocsPerRun(100, run))
	p.Release()
	assert.Zero(t, p.Memory())

	p.Filled(copy(p.Buffer(), strings.Repeat("x", smallBytes+1)))
	p.Compact()
	assert.Equal(t, blockBytes, p.in.memory(), "the input is too long")
}
