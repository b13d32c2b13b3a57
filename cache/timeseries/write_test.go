package timeseries

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TS.MADD puts off encoding a block while its samples belong there.
func TestABatchOfLateSamplesStoresTheSameBytesAsSingleOnes(t *testing.T) {
	entries := func(s *server, key string) (all []string) {
		m := s.value(key).Map()
		m.Each(0, m.Len(), false, func(k uint64, _, value []byte) bool {
			all = append(all, fmt.Sprintf("%d %x", k, value))
			return true
		})
		return all
	}
	for seed, policy := range []string{"SUM", "BLOCK", "LAST RETENTION 9000"} {
		r, single, batched := rand.New(rand.NewPCG(uint64(seed), 0)), newServer(t), newServer(t)
		for _, s := range []*server{single, batched} {
			s.must("CREATE a DUPLICATE_POLICY %s; CREATE b", policy)
			for i := range 600 {
				s.must("ADD a %d 1", 8000+5*i)
			}
		}
		for range 25 {
			var samples, replies []string
			at, step := 3000+r.IntN(9000), []int{1, -1, 7, -7, 0}[r.IntN(5)]
			for range 1 + r.IntN(150) {
				if at += step; r.IntN(20) == 0 {
					at = 3000 + r.IntN(9000)
				}
				sample := fmt.Sprintf("%c %d %d", "ab"[r.IntN(21)/20], at, r.IntN(100))
				samples, replies = append(samples, sample), append(replies, single.do("ADD %s", sample))
			}
			want := fmt.Sprintf("*%d %s", len(replies), strings.Join(replies, " "))
			require.Equal(t, want, batched.do("MADD %s", strings.Join(samples, " ")))
			require.Equal(t, entries(single, "a"), entries(batched, "a"))
		}
		require.NoError(t, batched.value("a").Check())
	}
}
