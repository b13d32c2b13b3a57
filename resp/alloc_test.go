//go:build !race

package resp

// The race detector allocates memory of its own and makes sync.Pool drop values. So allocations cannot be counted
// with it.

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLargeArgumentsAllocateTheirLength(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // another processor would not find the buffer in the pool
	for _, n := range []int{24576, 30000, 32768, 65536} {
		in := AppendCommandString(nil, "SET", "k", strings.Repeat("v", n))
		p := new(Parser)
		_, err := feed(p, in, whole)
		require.NoError(t, err)
		p.Release()
		got := allocated(func() {
			for rest := in; len(rest) > 0; {
				k := copy(p.Buffer(), rest)
				p.Filled(k)
				rest = rest[k:]
				_, err = p.Next()
			}
		})
		require.NoError(t, err)
		size := uint64(cap(append([]byte(nil), make([]byte, n)...))) // the size that the allocator uses for n bytes
		assert.LessOrEqual(t, got, size+1024, "%d bytes", n)
	}
}

func TestTheSecondLargeArgumentIsAllocatedAtOnce(t *testing.T) {
	const size = 1 << 20
	in := AppendCommandString(nil, "SET", "k", strings.Repeat("v", size))
	p := new(Parser)
	var err error
	run := func() {
		for rest := in; len(rest) > 0 && err == nil; {
			n := copy(p.Buffer(), rest)
			p.Filled(n)
			rest = rest[n:]
			_, err = p.Next()
		}
		p.Release()
	}
	run()
	again := allocated(run)
	require.NoError(t, err)
	assert.LessOrEqual(t, again, uint64(size+64<<10), "a single allocation of this size")
}

func TestAnnouncedNumbersAllocateNothing(t *testing.T) { // seed:P2
	for _, tt := range []struct {
		in   string
		most uint64
	}{
		{"*2147483647\r\n", 64 << 10},
		{"*1048576\r\n$3\r\nSET\r\n", 64 << 10},
		{"*2\r\n$3\r\nGET\r\n$536870912\r\n", 160 << 10},
		{"*2\r\n$3\r\nGET\r\n$536870912\r\n" + strings.Repeat("x", 100<<10), 450 << 10},
		{"*2147483647\r\n$16384\r\nxx", 96 << 10},
	} {
		p := new(Parser)
		got := allocated(func() {
			give(t, p, tt.in)
			p.Buffer()
		})
		assert.LessOrEqual(t, got, tt.most, "%.40q", tt.in)
		assert.LessOrEqual(t, p.Memory(), int(tt.most), "%.40q", tt.in)
		assert.Equal(t, len(tt.in), p.Buffered(), "%.40q", tt.in)
	}
}
