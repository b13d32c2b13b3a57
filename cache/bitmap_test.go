package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// stringCommand returns a command for bitmaps or for HyperLogLogs.
func (r randomly) stringCommand(key func() string) []string {
	if r.IntN(2) == 0 {
		return r.bitmap(key)
	}
	return r.sketch(func() string { return "sketch:" + key() })
}

// bitmap returns a command for bitmaps.
func (r randomly) bitmap(key func() string) []string {
	k := key()
	bit := func() string { return []string{"0", "1", "1", "0", "1", "2", "x", "-1"}[r.IntN(4+r.IntN(2)*r.IntN(5))] }
	switch r.IntN(17) {
	case 0, 1, 2, 3:
		return []string{"SETBIT", k, r.bitOffset(), bit()}
	case 4:
		return []string{"GETBIT", k, r.bitOffset()}
	case 5, 6:
		return append([]string{"BITCOUNT", k}, r.bitPositions()...)
	case 7, 8:
		return append([]string{"BITPOS", k, bit()}, r.bitPositions()...)
	case 9, 10:
		args := []string{"BITOP", []string{"AND", "or", "XOR", "NOT", "NOT", "DIFF", "diff1", "ANDOR", "ONE", "nor"}[r.IntN(9+r.IntN(2))], key(), k}
		for range r.IntN(4) {
			args = append(args, key())
		}
		return args
	case 11:
		return []string{"OBJECT", "ENCODING", k}
	case 12:
		return []string{"SETRANGE", k, strconv.Itoa(r.IntN(30_000)), strings.Repeat(string([]byte{byte(r.IntN(2) * 255)}), r.IntN(400))}
	case 13:
		return []string{"GET", k}
	case 14:
		options := [][]string{{}, {"LEN"}, {"IDX"}, {"IDX", "WITHMATCHLEN"}, {"IDX", "MINMATCHLEN", strconv.Itoa(r.IntN(9))}}
		return append([]string{"LCS", k, key()}, options[r.IntN(len(options))]...)
	}
	args := []string{[]string{"BITFIELD", "BITFIELD", "BITFIELD", "BITFIELD_RO"}[r.IntN(4)], k}
	for range r.IntN(5) {
		args = append(args, r.fieldOperation(args[0] == "BITFIELD")...)
	}
	return args
}

// bitOffset returns the position of a bit, which seldom creates a large string.
func (r randomly) bitOffset() string {
	switch r.IntN(40) {
	case 0:
		return []string{"-1", "x", "", "4294967296", "9223372036854775807", "9223372036854775808", "#1", "01"}[r.IntN(8)]
	case 1, 2:
		return strconv.Itoa(r.IntN(16 * resp.OwnedBytes))
	}
	return strconv.Itoa(r.IntN(300))
}

func (r randomly) bitPositions() (args []string) {
	for range r.IntN(4) {
		args = append(args, r.number())
	}
	if len(args) == 3 || r.IntN(40) == 0 {
		args = append(args[:max(0, len(args)-1)], []string{"BIT", "BYTE", "bit", "byte", "foo"}[r.IntN(4+r.IntN(2))])
	}
	return args
}

func (r randomly) fieldOperation(writes bool) []string {
	kind := []string{"i", "u"}[r.IntN(2)] + strconv.Itoa(1+r.IntN([]int{8, 63, 65}[r.IntN(3)]))
	offset := r.bitOffset()
	if r.IntN(3) == 0 {
		offset = "#" + strconv.Itoa(r.IntN(20))
	}
	number := strconv.FormatInt(int64(r.Uint64())>>r.IntN(64), 10)
	if r.IntN(4) == 0 {
		number = r.number()
	}
	switch n := r.IntN(20); {
	case n < 6 || !writes && n != 19:
		return []string{"GET", kind, offset}
	case n < 11:
		return []string{"SET", kind, offset, number}
	case n < 16:
		return []string{"incrby", kind, offset, number}
	case n < 19:
		return []string{"OVERFLOW", []string{"WRAP", "SAT", "FAIL", "FAIL", "foo"}[r.IntN(4+r.IntN(4)/3)]}
	}
	return []string{[]string{"GET", "SET", "foo"}[r.IntN(3)], kind}
}

// TestBitsAreFoundAndCounted compares the loops over whole words with loops over bits.
func TestBitsAreFoundAndCounted(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 20_000 {
		b := make([]byte, 1+r.IntN(100))
		fill := byte(r.IntN(2) * 255)
		for i := range b {
			b[i] = fill
		}
		for range r.IntN(3) {
			b[r.IntN(len(b))] ^= 1 << r.IntN(8)
		}
		from := r.IntN(8 * len(b))
		to := from + 1 + r.IntN(8*len(b)-from)
		count, first := 0, [2]int{-1, -1}
		for i := to - 1; i >= from; i-- {
			bit := int(b[i/8] >> (7 - i%8) & 1)
			count += bit
			first[bit] = i
		}
		require.Equal(t, count, countOnes(b, from, to), "%x from %d to %d", b, from, to)
		require.Equal(t, first, [2]int{findBit(b, from, to, false), findBit(b, from, to, true)}, "%x from %d to %d", b, from, to)
	}
}

func TestFieldsKeepTheBitsBesideThem(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 2))
	text := func(w *fieldWindow) string {
		return strings.ReplaceAll(strings.Trim(fmt.Sprintf("%08b", w[:]), "[]"), " ", "")
	}
	for range simtest.Rounds(20_000) {
		var w fieldWindow
		for i := range w {
			w[i] = byte(r.Uint32())
		}
		n, at := 1+r.IntN(64), r.IntN(8)
		x, before := r.Uint64()>>(64-n), text(&w)
		w.set(at, n, x)
		require.Equal(t, x, w.field(at, n), "%d bits at %d", n, at)
		require.Equal(t, before[:at]+fmt.Sprintf("%0*b", n, x)+before[at+n:], text(&w))
	}
}

// A bitmap that grows bit by bit must not be copied each time.
func TestABitmapGrowsInPlace(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SETBIT", "k", "800000", "1")
	before := tc.all.Dropped()
	for i := range 1000 {
		tc.do("SETBIT", "k", strconv.Itoa(800_000+8*i), "1")
	}
	assert.Less(t, tc.all.Dropped()-before, uint64(200_000))
	assert.Equal(t, ":1000\r\n", tc.do("BITCOUNT", "k"))
}

// BenchmarkBitmap shows the time for strings of 1 MiB.
func BenchmarkBitmap(b *testing.B) {
	tc := newTestClient(b)
	for _, key := range []string{"a", "b", "c"} {
		tc.do("SETRANGE", key, strconv.Itoa(1<<20-1), "\x01")
	}
	for _, line := range []string{"SETBIT a 12345 1", "GETBIT a 12345", "BITCOUNT a", "BITPOS a 1", "BITOP AND to a b c", "BITOP XOR to a b", "BITFIELD a INCRBY u16 99 1"} {
		b.Run(line, func(b *testing.B) {
			c := tc.prepared(line)
			for b.Loop() {
				c.Reply.Reset()
				tc.run(c)
			}
		})
	}
}
