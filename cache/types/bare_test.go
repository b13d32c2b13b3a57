package types

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSmallSetsTakeOneByteBesideEachMember(t *testing.T) {
	for _, n := range []int{20, 100, 128} {
		s, memory := newStore(0, 0)
		m, loaded := openSet(s, nil), openSet(s, nil)
		for i := range n {
			m.AllowBare()
			m.Add(fmt.Appendf(nil, "item:%07d", i))
			m = openSet(s, m.Value())
		}
		require.Equal(t, headBytes+13*n+1, len(m.Value())+memory.bytes)
		m.Each(0, n, loaded.AddByHash)
		require.Equal(t, m.Value(), loaded.Value())
	}
}

// pages returns the members and cursors of a whole scan.
func pages(m *Set) (text []byte) {
	for cursor := uint64(0); ; {
		cursor = m.Scan(cursor, 7, func(member []byte) { text = append(text, member...) })
		if text = fmt.Appendln(text, "", cursor); cursor == 0 {
			return text
		}
	}
}

func TestBareSetsHaveTheOrderAndCursorsOfOthers(t *testing.T) {
	histories(t, 6, func(t *testing.T, r *rand.Rand, steps int) {
		s, _ := newStore(150+r.IntN(300), 4)
		m, keyed, names := openSet(s, nil), openSet(s, nil), 20+r.IntN(250)
		for step := range steps {
			m.AllowBare()
			member := fmt.Appendf(nil, "m%d", r.IntN(names))
			require.Equal(t, keyed.Has(member), m.Has(member))
			if r.IntN(4) > 0 == (step < steps/3*2) {
				require.Equal(t, keyed.Add(member), m.Add(member))
			} else {
				require.Equal(t, keyed.Delete(member), m.Delete(member))
			}
			copied := openSet(s, nil)
			copied.CopyFrom(&m.Container)
			m = openSet(s, copied.Value())
			require.Equal(t, pages(&keyed), pages(&m), "step %d", step)
			common := 0
			Intersection([]Set{m, keyed, m}, nil, func([]byte) bool { common++; return true })
			require.Equal(t, keyed.Len(), common)
		}
	})
}
