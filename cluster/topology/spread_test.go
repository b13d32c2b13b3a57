package topology

import (
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/level"
)

func TestTheFirstSplitFixesTheListOfAllMembers(t *testing.T) {
	top := New(1)
	apply := func(e Entry) string {
		parsed, err := ParseEntry(AppendEntry(nil, &e))
		require.NoError(t, err)
		refusal := top.Apply(top.Version+1, &parsed)
		top, err = Decode(top.Encode())
		require.NoError(t, err)
		return refusal
	}
	listed := func(n byte, list string) Member {
		m := member(n)
		m.Highest, m.Traits = level.Spread, Traits{Databases: 16, SpreadKeys: list}
		return m
	}
	split := Entry{Kind: SplitEntry, Places: []Place{{}}, SpreadKeys: "a*"}
	require.Empty(t, apply(Entry{Kind: CreateEntry, Node: listed(1, "a*"), Number: 1}))
	require.Empty(t, apply(Entry{Kind: JoinEntry, Node: listed(2, "")}))
	require.Contains(t, apply(split), member(2).Client+` has ""`)
	require.False(t, top.FixesSpread())

	require.Empty(t, apply(Entry{Kind: JoinEntry, Node: listed(2, "a*")}))
	require.Empty(t, apply(split))
	require.Equal(t, "a*", top.SpreadKeys)
	require.Contains(t, apply(Entry{Kind: JoinEntry, Node: listed(3, "b*")}), `the cluster has spread-keys "a*"`)
	require.Empty(t, apply(Entry{Kind: JoinEntry, Node: listed(3, "a*")}))
}
