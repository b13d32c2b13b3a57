package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestSharedStringsArePatched changes a large string while replies and cuts refer to it, and compares all of them with plain strings.
func TestSharedStringsArePatched(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	r := rand.New(rand.NewPCG(1, 1))
	want := make([]byte, patchedFrom+pieceBytes/2)
	tc.do("SETRANGE", "k", strconv.Itoa(len(want)-1), "\x00")
	position := func() int { // often at the border of two pieces
		return min(len(want)-20, max(0, r.IntN(len(want)/pieceBytes+2)*pieceBytes+r.IntN(40)-20))
	}
	type snapshot struct {
		call *Call
		want string
	}
	var taken []snapshot
	for n := range simtest.Rounds(3000) {
		at := position()
		switch r.IntN(12) {
		case 0, 1, 2, 3:
			bit := r.IntN(8 * 20)
			i, mask := at+bit/8, byte(0x80)>>(bit%8)
			assert.Equal(t, fmt.Sprintf(":%d\r\n", min(1, want[i]&mask)), tc.do("SETBIT", "k", strconv.Itoa(8*at+bit), "1"))
			want[i] |= mask
		case 4:
			copy(want[at:], "some text")
			tc.do("SETRANGE", "k", strconv.Itoa(at), "some text")
		case 5:
			value := uint16(r.Uint32())
			tc.do("BITFIELD", "k", "SET", "u16", strconv.Itoa(8*at), strconv.Itoa(int(value)))
			want[at], want[at+1] = byte(value>>8), byte(value)
		case 6, 7:
			if len(taken) < 8 {
				c := tc.prepared("GET k")
				tc.all.Do(c)
				taken = append(taken, snapshot{c, fmt.Sprintf("$%d\r\n%s\r\n", len(want), want)})
			}
		case 8:
			end := min(len(want), at+1+r.IntN(2*pieceBytes))
			require.Equal(t, fmt.Sprintf("$%d\r\n%s\r\n", end-at, want[at:end]), tc.do("GETRANGE", "k", strconv.Itoa(at), strconv.Itoa(end-1)))
		case 9:
			end := min(len(want), at+1+r.IntN(4*pieceBytes))
			require.Equal(t, fmt.Sprintf(":%d\r\n", countOnes(want, 8*at, 8*end)), tc.do("BITCOUNT", "k", strconv.Itoa(at), strconv.Itoa(end-1)))
			require.Equal(t, fmt.Sprintf(":%d\r\n", findBit(want, 8*at, 8*end, true)), tc.do("BITPOS", "k", "1", strconv.Itoa(at), strconv.Itoa(end-1)))
		case 10:
			if n%20 == 0 {
				tc.do("BITOP", "NOT", "other", "k")
				tc.do("BITOP", "NOT", "other", "other")
				require.Equal(t, string(want), bulkText(tc.do("GET", "other")))
			}
		case 11:
			if n%50 == 0 { // a command that needs the string in one piece
				want = append(want, 'x')
				tc.do("APPEND", "k", "x")
			}
			if len(taken) > 0 {
				require.Equal(t, taken[0].want, string(taken[0].call.Reply.AppendTo(nil)), "a reply has changed")
				taken = taken[1:]
			}
		}
	}
	checkKeyspace(t, tc.keys)
}

func bulkText(reply string) string {
	for i := range reply {
		if reply[i] == '\n' {
			return reply[i+1 : len(reply)-2]
		}
	}
	return ""
}

// While a cut refers to a large string, SETBIT copies one piece. Another cut has the pieces.
func TestSetBitCopiesOnePieceForACut(t *testing.T) { // types:T20
	tc := newTestClient(t)
	const length = 16 << 20
	tc.do("SETRANGE", "k", strconv.Itoa(length-1), "x")
	tc.do("SETBIT", "k", "5", "1")
	first := tc.all.Cut()
	before := tc.all.Stats().BlobBytes
	tc.do("SETBIT", "k", "7", "1")
	tc.do("SETBIT", "k", "8", "1")
	assert.Equal(t, before+pieceBytes, tc.all.Stats().BlobBytes)
	assert.Equal(t, ":3\r\n", tc.do("BITCOUNT", "k", "0", "1"))
	second := tc.all.Cut()
	tc.do("SETBIT", "k", "8", "0")
	for i, cut := range []*Cut{first, second} {
		value := ""
		for owner := range tc.keys.stores {
			for done := false; !done; {
				var items Items
				done = cut.Step(owner, &items)
				for c := items.Cursor(); c.Next(); {
					value += string(c.Value)
				}
			}
			cut.End(owner)
		}
		assert.Len(t, value, length)
		assert.Equal(t, []string{"\x04\x00", "\x05\x80"}[i], value[:2])
	}
	assert.Equal(t, ":2\r\n", tc.do("BITCOUNT", "k", "0", "1"))
}
