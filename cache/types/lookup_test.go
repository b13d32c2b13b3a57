package types

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLookupsAheadChangeNothing runs lookups before batches of operations, which change the trees in between. Many elements
// have equal hashes.
func TestLookupsAheadChangeNothing(t *testing.T) { // types:T3
	histories(t, 8, func(t *testing.T, r *rand.Rand, steps int) {
		s, memory := newStore(60, 4)
		names := 300
		m, h, z := openSet(s, nil), openHash(s, nil), openSortedSet(s, nil)
		members, fields := map[string]bool{}, map[string]string{}
		for range steps / 10 {
			var batch []string
			var ways []*Lookup
			draft := openSet(s, bytes.Clone(m.Value()))
			draft.Draft()
			for range r.IntN(8) * r.IntN(8) {
				if e := []byte(fmt.Sprint("e", r.IntN(names))); r.IntN(2) == 0 {
					draft.Add(e)
				} else {
					draft.Delete(e)
				}
			}
			for range 1 + r.IntN(20) {
				e := fmt.Sprint("e", r.IntN(names))
				batch = append(batch, e)
				for _, value := range [][]byte{m.Value(), h.Value(), z.Value()} {
					if l := new(Lookup); s.Lookup(l, value, []byte(e)) {
						ways = append(ways, l)
					}
				}
			}
			for more := len(ways) > 0; more; {
				more = false
				for _, l := range ways {
					l.Read()
					l.Touch()
				}
				for _, l := range ways {
					more = l.Descend() || more
				}
			}
			for _, l := range ways {
				l.Find()
				l.Touch()
			}
			draft.Merge(&m.Container)
			m, members = draft, setMembers(&draft)
			for _, e := range batch {
				e2, value := []byte(e), fmt.Sprint(r.IntN(200))
				require.Equal(t, members[e], m.Has(e2), e)
				got, ok := h.Get(e2)
				want, present := fields[e]
				require.Equal(t, present, ok, e)
				require.Equal(t, want, string(got), e)
				if r.IntN(3) > 0 {
					require.Equal(t, !members[e], m.Add(e2), e)
					require.Equal(t, !present, h.Set(e2, []byte(value)), e)
					z.Set(e2, float64(r.IntN(5)))
					members[e], fields[e] = true, value
				} else {
					require.Equal(t, members[e], m.Delete(e2), e)
					require.Equal(t, present, h.Delete(e2), e)
					z.Delete(e2)
					delete(members, e)
					delete(fields, e)
				}
			}
			s.Free(3)
			m.valid(t)
			h.valid(t)
		}
		got := map[string]string{}
		h.Each(0, h.Len(), func(field, value []byte) bool { got[string(field)] = string(value); return true })
		require.Equal(t, fields, got)
		require.True(t, maps.Equal(members, setMembers(&m)))
		m.Clear()
		h.Clear()
		z.Clear()
		memory.empty(t, s)
	})
}

// The first element of a leaf has the same key as the item that leads to the leaf.
func TestALookupEndsInTheLeafOfItsElement(t *testing.T) {
	s, _ := newStore(0, 0)
	h := openHash(s, nil)
	const fields = 2000
	for i := range fields {
		h.Set(fmt.Append(nil, i), make([]byte, 100))
	}
	for i := range fields {
		field := fmt.Append(nil, i)
		var l Lookup
		require.True(t, s.Lookup(&l, h.Value(), field))
		for l.Read(); l.Descend(); l.Read() {
		}
		l.Find()
		var p path
		k, _ := h.find(&p, field)
		require.Equal(t, p[0].block, h.leafOf(k), "field %d", i)
	}
}
