package topology

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func id(n byte) raft.NodeID { return raft.NodeID{n} }

func member(n byte) Member {
	return Member{ID: id(n), Life: 1, Highest: 4, Client: fmt.Sprintf("10.0.0.%d:6379", n), Peer: fmt.Sprintf("10.0.0.%d:16379", n)}
}

func with(m Member, change func(m *Member)) Member {
	change(&m)
	return m
}

// founded returns a topology of four shards with the members 1 to n. Member 1 has all replicas.
func founded(t *testing.T, n byte) *Topology {
	top := New(4)
	require.Empty(t, top.Apply(5, &Entry{Kind: CreateEntry, Node: member(1), Number: 3}))
	for i := byte(2); i <= n; i++ {
		require.Empty(t, top.Apply(raft.Index(4+i), &Entry{Kind: JoinEntry, Node: member(i)}))
	}
	return top
}

func voters(nodes ...byte) (want []Want) {
	for _, n := range nodes {
		want = append(want, Want{Node: id(n), Voter: true})
	}
	return want
}

func TestEntriesChangeTheTopology(t *testing.T) {
	top := founded(t, 3)
	assert.Equal(t, &Topology{
		Version: 7, Level: 4, Factor: 3,
		Members: []Member{member(1), member(2), member(3)},
		Shards:  []Shard{{Want: voters(1)}, {Want: voters(1)}, {Want: voters(1)}, {Want: voters(1)}},
	}, top)

	moved := with(member(2), func(m *Member) { m.Life, m.Client, m.Highest = 2, "[::1]:7000", 5 })
	for i, e := range []Entry{
		{Kind: JoinEntry, Node: moved},
		{Kind: FactorEntry, Number: 1},
		{Kind: DrainEntry, Node: Member{ID: id(3), Draining: true}},
		{Kind: PlaceEntry, Base: 22, Places: []Place{{Shard: 2, Want: voters(2, 1)}, {Shard: 0, Want: append(voters(2), Want{Node: id(3)})}}},
		{Kind: ForgetEntry, Node: Member{ID: id(2)}, Time: 1000},
	} {
		if i == 2 {
			assert.Equal(t, moved, *top.Member(id(2)))
		}
		require.Empty(t, top.Apply(raft.Index(20+i), &e), "%+v", e)
	}
	assert.Equal(t, &Topology{
		Version: 24, Level: 4, Factor: 1,
		Members:    []Member{member(1), with(member(3), func(m *Member) { m.Draining = true })},
		Tombstones: []Tombstone{{ID: id(2), At: 1000}},
		Shards:     []Shard{{Want: voters(3)}, {Want: voters(1)}, {Want: voters(1)}, {Want: voters(1)}}, // the learner of shard 0 votes now, because each shard needs a voter
	}, top)
	assert.Nil(t, top.Member(id(2)))
	assert.True(t, top.Forgotten(id(2)))
	assert.Equal(t, id(3), top.Shards[0].Preferred())
}

func TestEntriesWithoutEffectSayWhy(t *testing.T) {
	three := func() *Topology { return founded(t, 3) }
	forgotten := func() *Topology {
		top := three()
		require.Empty(t, top.Apply(10, &Entry{Kind: ForgetEntry, Node: member(3), Time: 1_000_000}))
		return top
	}
	crowded := func() *Topology { return founded(t, 32) }
	node3 := "node 0300000000000000000000000000000000000000 "
	for _, tt := range []struct {
		in   func() *Topology
		e    Entry
		want string
	}{
		{func() *Topology { return New(4) }, Entry{Kind: FactorEntry, Number: 2}, "there is no cluster yet"},
		{func() *Topology { return New(4) }, Entry{Kind: CreateEntry, Node: member(1)}, "the replication factor must be 1 to 9"},
		{three, Entry{Kind: CreateEntry, Node: member(4), Number: 3}, "the cluster exists already"},
		{crowded, Entry{Kind: JoinEntry, Node: member(99)}, "the cluster has 32 members, which is the limit"},
		{three, Entry{Kind: JoinEntry, Node: with(member(3), func(m *Member) { m.ID[8] = 1 })}, "is too similar to that of " + strings.TrimSpace(node3)},
		{three, Entry{Kind: JoinEntry, Node: with(member(9), func(m *Member) { m.Highest = 3 })}, "does not know level 4 of the cluster, but level 3"},
		{three, Entry{Kind: JoinEntry, Node: with(member(9), func(m *Member) { m.Highest = 6 })}, "does not know level 4 of the cluster, but level 6"},
		{three, Entry{Kind: JoinEntry, Node: with(member(9), func(m *Member) { m.Client = "a b:1" })}, `has the invalid address "a b:1"`},
		{forgotten, Entry{Kind: JoinEntry, Node: member(3), Time: 1_059_999}, node3 + "was forgotten less than 60 s ago: use CLUSTER MEET, or wait"},
		{forgotten, Entry{Kind: JoinEntry, Node: member(3), Time: 999_000}, node3 + "was forgotten less than 60 s ago: use CLUSTER MEET, or wait"},
		{forgotten, Entry{Kind: DrainEntry, Node: member(3)}, node3 + "is not a member"},
		{three, Entry{Kind: JoinEntry, Node: with(member(3), func(m *Member) { m.Life = 0 })}, node3 + "has started again since"},
		{three, Entry{Kind: DrainEntry, Node: Member{ID: id(3), Draining: true}},
			"draining 0300000000000000000000000000000000000000 leaves 2 nodes for 3 replicas: add a node, or lower the number with CLUSTER FACTOR"},
		{three, Entry{Kind: ForgetEntry, Node: member(4)}, "is not a member"},
		{three, Entry{Kind: ForgetEntry, Node: member(1)}, "is the last replica of shard 0"},
		{three, Entry{Kind: PlaceEntry, Base: 6}, "the topology has changed from version 6 to 7"}, // cluster:N6
		{three, Entry{Kind: PlaceEntry, Base: 7, Places: []Place{{Shard: 4, Want: voters(1)}}}, "there is no shard 4"},
		{three, Entry{Kind: PlaceEntry, Base: 7, Places: []Place{{0, voters(2)}, {1, voters(4)}}}, "of shard 1 is not a member"},
		{three, Entry{Kind: PlaceEntry, Base: 7, Places: []Place{{0, voters(2, 2)}}}, "twice"},
		{three, Entry{Kind: PlaceEntry, Base: 7, Places: []Place{{0, []Want{{Node: id(1)}}}}}, "shard 0 has no voter"},
		{three, Entry{Kind: FactorEntry, Number: 10}, "the replication factor must be 1 to 9"},
		{three, Entry{Kind: LevelEntry, Number: 3}, "the level never falls, and is 4"},
		{three, Entry{Kind: LevelEntry, Number: 5}, "does not know level 5: its highest is 4"},
		{three, Entry{Kind: 99}, "unknown entry of kind 99"},
	} {
		top := tt.in()
		before := top.Hash()
		assert.Contains(t, top.Apply(50, &tt.e), tt.want)
		assert.Equal(t, before, top.Hash(), "%+v", tt.e)
	}

	top := forgotten()
	later := *forgotten()
	assert.Empty(t, top.Apply(50, &Entry{Kind: JoinEntry, Node: member(3), Time: 1_000_001, Meet: true})) // cluster:N4
	assert.Empty(t, later.Apply(50, &Entry{Kind: JoinEntry, Node: member(3), Time: 1_060_000}))
	assert.Equal(t, top, &later)
	assert.False(t, top.Forgotten(id(3)))
}

// randomEntry returns an entry about few nodes and shards, so that many entries meet the others' effects.
func randomEntry(r *rand.Rand, top *Topology) Entry {
	e := Entry{Kind: Kind(1 + r.IntN(10)), Time: r.Int64N(200_000), Node: member(byte(r.IntN(6))), Meet: r.IntN(2) == 0, Number: r.IntN(7)}
	e.Node.Life = r.Uint64N(3)
	e.Node.Highest = 4 + r.IntN(2)
	e.Node.Draining = r.IntN(2) == 0
	if e.Kind == LevelEntry {
		e.Number = top.Level + r.IntN(3) - 1
	}
	if texts, _ := top.of(e.Kind); texts != nil {
		e.Base = texts.Version
		for range r.IntN(4) {
			e.Texts = append(e.Texts, TextChange{Text: user(r.IntN(6), fmt.Sprint("+@all -", r.IntN(2))), Delete: r.IntN(3) == 0})
		}
	}
	if e.Kind == PlaceEntry {
		e.Base = top.Version
		for range r.IntN(3) {
			p := Place{Shard: r.IntN(4)}
			for range 1 + r.IntN(3) {
				p.Want = append(p.Want, Want{Node: id(byte(r.IntN(6))), Voter: r.IntN(3) > 0})
			}
			e.Places = append(e.Places, p)
		}
	}
	return e
}

// TestRandomEntriesKeepTheRules checks after each entry that the topology is valid, that a snapshot restores it, that an
// older copy is unchanged, that a repeated entry has no further effect, and that the version names the last change.
func TestRandomEntriesKeepTheRules(t *testing.T) { // cluster:I9, cluster:N2
	effects := map[Kind]int{}
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		top := New(4)
		for index := raft.Index(1); index < 60; index++ {
			e := randomEntry(r, top)
			parsed, err := ParseEntry(AppendEntry(nil, &e))
			require.NoError(t, err)
			require.Equal(t, e, parsed)

			old, hash := *top, top.Hash()
			refusal := top.Apply(index, &e)
			require.Equal(t, hash, old.Hash(), "a copy has changed")
			require.NoError(t, top.check(), "%+v", e)
			if top.Hash() != hash {
				require.Empty(t, refusal)
				require.Equal(t, index, max(top.Version, top.Users.Version, top.Libraries.Version))
				require.Equal(t, e.Kind != UsersEntry && e.Kind != LibrariesEntry, top.Version == index, "texts have a version of their own")
				effects[e.Kind]++
			}

			restored, err := Decode(top.Encode())
			require.NoError(t, err)
			require.Equal(t, top.Hash(), restored.Hash())
			refusal = restored.Apply(index+1, &e)
			require.Equal(t, top.Hash(), restored.Hash(), "repeated: %+v", e)
			if e.Kind != PlaceEntry && top.Version == index {
				require.Empty(t, refusal, "repeated: %+v", e)
			}
		}
	}
	assert.Len(t, effects, 9, "some kinds never had an effect: %v", effects)
}

func TestOldTombstonesAreRemoved(t *testing.T) {
	top := founded(t, 1)
	for i := range maxTombstones + 5 {
		e := Entry{Kind: JoinEntry, Node: member(byte(i + 2)), Time: int64(i)}
		require.Empty(t, top.Apply(raft.Index(100+2*i), &e))
		e.Kind = ForgetEntry
		require.Empty(t, top.Apply(raft.Index(101+2*i), &e))
	}
	assert.Len(t, top.Tombstones, maxTombstones)
	assert.False(t, top.Forgotten(id(6)))
	assert.True(t, top.Forgotten(id(7)))
}

func FuzzParseEntry(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 20 {
		e := randomEntry(r, New(4))
		f.Add(AppendEntry(nil, &e))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := ParseEntry(b)
		if err != nil {
			return
		}
		again, err := ParseEntry(AppendEntry(nil, &e))
		require.NoError(t, err)
		require.Equal(t, e, again)
		for n := range b {
			_, err := ParseEntry(b[:n])
			require.Error(t, err, "the first %d of %d bytes", n, len(b))
		}
	})
}

func FuzzDecode(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 1))
	top := New(4)
	for i := range raft.Index(40) {
		e := randomEntry(r, top)
		top.Apply(i+1, &e)
		f.Add(top.Encode())
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		top, err := Decode(b)
		if err != nil {
			return
		}
		again, err := Decode(top.Encode())
		require.NoError(t, err)
		require.Equal(t, top, again)
	})
}

func TestTheNextLevelIsOneThatAllMembersKnow(t *testing.T) {
	top := Topology{Level: 4, Members: []Member{{Highest: 5}, {Highest: 4}}}
	assert.Zero(t, top.NextLevel())
	top.Members[1].Highest = 5
	assert.Equal(t, 5, top.NextLevel())
}
