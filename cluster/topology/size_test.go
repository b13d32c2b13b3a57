package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheLimitOfMembersDependsOnLevelAndShards(t *testing.T) {
	for _, tt := range []struct {
		level, shards, members int
		refusal                string
	}{
		{4, 12, 32, "has 32 members, which is the limit below level 5: upgrade all nodes, and send CLUSTER LEVEL 5"},
		{5, 1, 32, "has 32 members, which is the limit while it is replicated"},
		{5, 12, 255, "has 255 members, which is the limit: remove one"},
	} {
		top := New(tt.shards)
		enter := func(kind Kind, n int) string {
			m := member(byte(n))
			m.Highest, m.ID[1] = tt.level, 1
			return top.Apply(top.Version+1, &Entry{Kind: kind, Node: m, Number: 3})
		}
		require.Empty(t, enter(CreateEntry, 0))
		for n := 1; n < tt.members; n++ {
			require.Empty(t, enter(JoinEntry, n))
		}
		require.Contains(t, enter(JoinEntry, tt.members), tt.refusal)
		require.Empty(t, enter(JoinEntry, 1), "a member can still announce its addresses")
		decoded, err := Decode(top.Encode())
		require.NoError(t, err)
		require.Equal(t, top.Members, decoded.Members)
	}
}
