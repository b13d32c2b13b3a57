package lua

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func TestNumbersAreParsedAlikeInEachWay(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range simtest.Rounds(100_000) {
		b := strconv.AppendUint(nil, r.Uint64()>>r.IntN(64), 10)
		if r.IntN(4) > 0 {
			at := r.IntN(len(b) + 1)
			b = append(b[:at:at], append([]byte("."), b[at:]...)...)
		}
		if f, ok := parseShort(string(b)); ok {
			want, err := strconv.ParseFloat(string(b), 64)
			assert.NoError(t, err)
			assert.Equal(t, want, f, string(b))
		}
	}
	for range simtest.Rounds(100_000) { // the short way gives the same as the long one
		b := make([]byte, r.IntN(6))
		for i := range b {
			b[i] = "0123456789.-+eE"[r.IntN(15)]
		}
		f, ok := parseNumber(string(b))
		want, wanted := parseUnusual(string(b))
		assert.Equal(t, wanted, ok, string(b))
		assert.Equal(t, want, f, string(b))
	}
	for _, text := range []string{"", ".", "1..2", "1 ", "-1", "1e5", "0x1", "1234567890123456", "12345678901234567"} {
		_, ok := parseShort(text)
		assert.False(t, ok, text)
	}
}
