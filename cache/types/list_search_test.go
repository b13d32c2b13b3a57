package types

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSearchFindsExactlyTheEqualElements(t *testing.T) {
	long := strings.Repeat("a", 300)
	words := []string{"", "\x00", "a", "aa", "aaaa", "baaaa", "caaaa", "7", "70000", long, "b" + long, "c" + long}
	r := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{1, 5, 3000} {
		s, memory := newMarkingStore(0, 0)
		l, model := openList(s, nil), make([]string, size)
		for i := range model {
			model[i] = words[r.IntN(len(words))]
			l.Append([]byte(model[i]))
		}
		for range 300 {
			memory.compressSome(r, l.Value(), 1, true)
			word, from, most := words[r.IntN(len(words))], r.IntN(size), 1+r.IntN(100)
			step, n := 1, r.IntN(size-from+1)
			if r.IntN(2) == 0 {
				step, n = -1, r.IntN(from+2)
			}
			var want, got []int
			for i := range n {
				if rank := from + i*step; model[rank] == word && len(want) < most {
					want = append(want, rank)
				}
			}
			l.Search([]byte(word), from, n, step < 0, func(rank int) bool {
				got = append(got, rank)
				return len(got) < most
			})
			require.Equal(t, want, got, "%q in %d elements from %d, step %d", word, n, from, step)
		}
	}
}
