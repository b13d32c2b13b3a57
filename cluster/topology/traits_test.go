package topology

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func TestTraitsCountFromTheirLevelOn(t *testing.T) {
	top := New(1)
	apply := func(e Entry) (refusal string) {
		parsed, err := ParseEntry(AppendEntry(nil, &e))
		require.NoError(t, err)
		refusal = top.Apply(top.Version+1, &parsed)
		decoded, err := Decode(top.Encode())
		require.NoError(t, err)
		require.Equal(t, top.Members, decoded.Members)
		require.Equal(t, top.Databases, decoded.Databases)
		return refusal
	}
	join := func(n byte, traits Traits) Entry {
		return Entry{Kind: JoinEntry, Node: Member{ID: raft.NodeID{n}, Highest: TraitsLevel, Client: "h:1", Peer: "h:2", Traits: traits}}
	}
	create := join(1, Traits{})
	create.Kind, create.Number, create.Node.Highest = CreateEntry, 3, TraitsLevel-1
	require.Empty(t, apply(create))
	require.Empty(t, apply(join(1, Traits{Zone: "a", Databases: 16})))
	require.Empty(t, apply(join(2, Traits{Zone: "b", Databases: 8})))
	assert.Zero(t, top.Members[0].Traits)

	require.Empty(t, apply(Entry{Kind: LevelEntry, Number: TraitsLevel}))
	require.Empty(t, apply(join(1, Traits{Zone: "a", Databases: 16})))
	require.Empty(t, apply(join(2, Traits{Zone: "b", Databases: 8})))
	assert.Zero(t, top.Databases, "the members differ")
	require.Empty(t, apply(join(2, Traits{Zone: "b", Databases: 16})))
	assert.Equal(t, 16, top.Databases)

	assert.Contains(t, apply(join(3, Traits{Zone: "c", Databases: 8})), "start it again with --databases 16")
	require.Empty(t, apply(join(2, Traits{})))
	assert.Equal(t, Traits{Zone: "b", Databases: 16}, top.Members[1].Traits, "an entry without traits keeps them")
}
