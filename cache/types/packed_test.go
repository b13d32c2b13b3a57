package types

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Redis takes 8 bytes for each of these fields, and 7 for the listpack.
func TestHashOfNumbersIsAsSmallAsInRedis(t *testing.T) {
	s, _ := newStore(0, 0)
	v := s.Open(nil)
	for i := range 100 {
		v.AsHash().Set(fmt.Append(nil, i), fmt.Append(nil, 999_999_999-i))
	}
	require.LessOrEqual(t, len(v.Value()), 808)
}

// Releases without packed entries change the order of a hash when its pairs would exceed smallBytes.
func TestHashBecomesLargeByTheSizeOfItsTexts(t *testing.T) {
	simtest.Slow(t)
	histories(t, 8, func(t *testing.T, r *rand.Rand, _ int) {
		text := func() string {
			switch r.IntN(3) {
			case 0:
				return numberLike[r.IntN(len(numberLike))]
			case 1:
				return fmt.Sprint(int64(r.Uint64()) >> r.IntN(64))
			}
			return strings.Repeat("x", r.IntN(270))
		}
		sizeOf := func(field, value string) int { return cost(1, len(appendPair(nil, []byte(field), []byte(value)))) }
		s, _ := newStore(0, 0)
		want, size, stored := map[string]string{}, headBytes, []byte(nil)
		for large := false; !large; {
			original, v := s.Open(stored), s.Open(nil)
			v.CopyFrom(&original.AsHash().Container)
			h, field, value := v.AsHash(), text(), text()
			require.Equal(t, size, used(h.run)+int(h.saved))
			old, found := want[field]
			if r.IntN(4) == 0 {
				require.Equal(t, found, h.Delete([]byte(field)))
				delete(want, field)
			} else {
				require.Equal(t, !found, h.Set([]byte(field), []byte(value)))
				want[field], size = value, size+sizeOf(field, value)
				large = size > smallBytes
			}
			if found {
				size -= sizeOf(field, old)
			}
			require.Equal(t, large, h.Large())
			require.Equal(t, want, fields(h))
			stored = h.Value()
		}
	})
}
