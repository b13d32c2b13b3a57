package types

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzPack(f *testing.F) {
	for _, e := range []string{"", "0", "9", "10", "137", "138", "-1", "-10", "007", "-0", "8191", "8192", "\x80", "\xc0", "\xff", "\x80a", "\xc0a", "\xc1a",
		fmt.Sprint(math.MinInt64), fmt.Sprint(math.MaxInt64), "9223372036854775808"} {
		f.Add([]byte(e))
	}
	f.Fuzz(func(t *testing.T, e []byte) {
		var out []byte
		entry := appendPacked(nil, e)
		require.Equal(t, string(e), string(unpack(&out, entry)), "entry %x", entry)
		require.LessOrEqual(t, len(entry), len(e)+1)
	})
}

// TestNumbersAreNoLargerThanInRedis compares with listpack.c: each element has an encoding byte, its bits and a length
// of one byte.
func TestNumbersAreNoLargerThanInRedis(t *testing.T) { // types:T21
	for digits := 1; digits < 20; digits++ {
		for _, first := range "123456789" {
			text := string(first) + strings.Repeat("7", digits-1)
			n, ok := integer([]byte(text))
			if !ok {
				continue // above 2^63
			}
			redis := 10
			for _, size := range []struct {
				most int64
				size int
			}{{1<<31 - 1, 6}, {1<<23 - 1, 5}, {1<<15 - 1, 4}, {1<<12 - 1, 3}, {127, 2}} {
				if n <= size.most {
					redis = size.size
				}
			}
			require.LessOrEqual(t, 1+len(appendPacked(nil, []byte(text))), redis, text)
		}
	}
}

func FuzzInteger(f *testing.F) {
	for _, text := range numberLike {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, _ := strconv.ParseInt(text, 10, 64)
		got, ok := integer([]byte(text))
		require.Equal(t, fmt.Sprint(want) == text, ok)
		require.True(t, !ok || got == want, "got %d", got)
	})
}

// numberLike has integers at the limits of their sizes, and texts that only resemble integers.
var numberLike = strings.Split(",-,0,-0,00,07,-07,+7,7 ,1-1,--1,1.5,1,-1,127,128,-128,-129,32767,32768,4294967296,"+
	"9223372036854775807,9223372036854775808,-9223372036854775808,-9223372036854775809,9999999999999999999,"+
	"-9999999999999999999,18446744073709551617,\x80,\xff\xff", ",")
