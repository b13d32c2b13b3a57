package types

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Few hashes and few deadlines make many fields agree in both, so they compete for one name in the index.
func TestExpiringHashWithEqualHashesAndDeadlines(t *testing.T) {
	s, _ := newStore(128, 4)
	r := rand.New(rand.NewPCG(3, 4))
	s.hash = func(b []byte) uint32 { return uint32(b[len(b)-1]) * 0x01010101 }
	model := map[string]int64{}
	var value []byte
	for step := range simtest.Rounds(3000) {
		v := s.Open(value)
		h, field, deadline := v.AsExpiringHash(), fmt.Sprint(r.IntN(2000)), r.Int64N(5)
		if step/500%2 == 1 { // few fields, most of which have different deadlines
			field, deadline = fmt.Sprint(r.IntN(30)), max(0, r.Int64N(200)-1)
		}
		if step%500 == 0 {
			h.Clear()
			clear(model)
		}
		_, had := model[field]
		switch r.IntN(6) {
		case 0:
			require.Equal(t, had, h.Delete([]byte(field)))
			delete(model, field)
		case 1:
			first, ok := h.FirstExpired(nil, 1)
			require.Equal(t, slices.Contains(slices.Collect(maps.Values(model)), 1), ok)
			if ok {
				require.EqualValues(t, 1, model[string(first)])
				h.Delete(first)
				delete(model, string(first))
			}
		default:
			old, added := h.Set([]byte(field), []byte("v"), deadline)
			require.Equal(t, model[field], old)
			require.Equal(t, !had, added)
			model[field] = deadline
		}
		var want []int
		rank, earliest := 0, int64(0)
		h.Each(0, h.Fields(), func(field, _ []byte, deadline int64) bool {
			if deadline != model[string(field)] {
				t.Fatalf("the deadline of %s is %d", field, deadline)
			}
			if deadline == 1 {
				want = append(want, rank)
			}
			if rank++; deadline != 0 && (earliest == 0 || deadline < earliest) {
				earliest = deadline
			}
			return true
		})
		require.Equal(t, len(model), rank)
		require.Equal(t, want, h.ExpiredRanks(1))
		value = h.Value()
		first, end := Deadlines(value)
		require.Equal(t, earliest, first)
		if all := append(slices.Sorted(maps.Values(model)), 0); all[0] == 0 {
			require.Zero(t, end)
		} else {
			require.Equal(t, all[len(all)-2], end)
		}
	}
}
