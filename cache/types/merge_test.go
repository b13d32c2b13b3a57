package types

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestCombinedSetsEqualMaps combines random sets while the result is stored, which moves the blocks that are read. Many
// members have equal hashes.
func TestCombinedSetsEqualMaps(t *testing.T) { // types:T3
	histories(t, simtest.Rounds(40), func(t *testing.T, r *rand.Rand, _ int) {
		s, memory := newStore(60, 4)
		sets, want := make([]Set, 1+r.IntN(4)), make([]map[string]bool, 4)
		members := 1 + r.IntN(900)
		for i := range sets {
			sets[i], want[i] = openSet(s, nil), map[string]bool{}
			texts := r.IntN(3)
			for range r.IntN(1 + r.IntN(1000)) {
				member := fmt.Sprint(r.IntN(members))
				if r.IntN(3) < texts {
					member = "m" + member
				}
				if r.IntN(100) == 0 {
					member += strings.Repeat("x", 300)
				}
				sets[i].Add([]byte(member))
				want[i][member] = true
			}
		}
		all := map[string]int{}
		for i := range sets {
			for member := range want[i] {
				all[member]++
			}
		}
		for _, tt := range []struct {
			name    string
			combine func([]Set, func(int), func([]byte) bool)
			has     func(member string) bool
		}{
			{"union", Union, func(string) bool { return true }},
			{"intersection", Intersection, func(m string) bool { return all[m] == len(sets) }},
			{"difference", Difference, func(m string) bool { return want[0][m] && all[m] == 1 }},
		} {
			expected := map[string]bool{}
			for member := range all {
				if tt.has(member) {
					expected[member] = true
				}
			}
			result := openSet(s, nil)
			tt.combine(sets, nil, func(member []byte) bool {
				require.True(t, result.AddByHash(member), "%s has %s twice", tt.name, member)
				return true
			})
			require.Equal(t, expected, setMembers(&result), tt.name)
			result.valid(t)
			result.Clear()
			n := 0
			tt.combine(sets, nil, func([]byte) bool { n++; return n < 3 })
			require.Equal(t, min(3, len(expected)), n, "%s ends when f returns false", tt.name)
		}
		for i := range sets {
			sets[i].Clear()
		}
		memory.empty(t, s)
	})
}
