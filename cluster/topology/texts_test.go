package topology

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func user(n int, rules string) Text { return Text{Name: fmt.Sprintf("user%05d", n), Body: rules} }

// set returns the changes that set users.
func set(users ...Text) (changes []TextChange) {
	for _, u := range users {
		changes = append(changes, TextChange{Text: u})
	}
	return changes
}

func TestEntriesChangeUsers(t *testing.T) {
	top := founded(t, 3)
	placed := top.Version
	for i, step := range []struct {
		changes []TextChange
		want    []Text
	}{
		{set(user(3, "on"), user(1, "off")), []Text{user(1, "off"), user(3, "on")}},
		{set(user(2, "on"), user(3, "off")), []Text{user(1, "off"), user(2, "on"), user(3, "off")}},
		{[]TextChange{{Text: user(1, ""), Delete: true}, {Text: user(9, ""), Delete: true}}, []Text{user(2, "on"), user(3, "off")}},
		{[]TextChange{{Text: user(2, ""), Delete: true}, {Text: user(3, ""), Delete: true}}, []Text{}},
	} {
		old := *top
		before := slices.Clone(old.Users.List)
		index := raft.Index(20 + i)
		require.Empty(t, top.Apply(index, &Entry{Kind: UsersEntry, Base: top.Users.Version, Texts: step.changes}))
		assert.Equal(t, Texts{Version: index, List: step.want}, top.Users)
		assert.Equal(t, before, old.Users.List, "a copy has changed")
		since, refusal := old.Users.with(top.Users.Since(&old.Users), &userLimits)
		assert.Empty(t, refusal)
		assert.Equal(t, step.want, since)
	}
	assert.Equal(t, placed, top.Version, "the placement of replicas would begin again")
}

func TestRefusedChangesOfUsers(t *testing.T) {
	all := make([]Text, MaxUsers)
	for i := range all {
		all[i] = user(i, "on")
	}
	large := user(1, strings.Repeat("x", MaxUserBytes-len(user(1, "").Name)))
	many := make([]Text, maxTextsBytes/MaxUserBytes)
	for i := range many {
		many[i] = Text{user(i, "").Name, large.Body}
	}
	for _, tt := range []struct {
		level   int
		base    raft.Index
		changes []TextChange
		want    string
	}{
		{1, 20, nil, "users need level 2, and the cluster has level 1: upgrade all nodes, then send CLUSTER LEVEL 2"},
		{2, 19, nil, "the users have changed from version 19 to 20"},
		{2, 20, set(user(1, "on"), user(1, "off")), `user "user00001" is changed twice`},
		{2, 20, set(Text{"", "on"}), "a user needs a name"},
		{2, 20, set(all...), ""},
		{2, 20, set(append(all, user(MaxUsers, "on"))...), "there would be 10001 users; the limit is 10000"},
		{2, 20, set(large), ""},
		{2, 20, set(Text{large.Name, large.Body + "x"}), "the name and the rules of a user have 65537 bytes; the limit is 65536"},
		{2, 20, set(many...), ""},
		{2, 20, set(append(many, Text{"x", "on"})...), "all users together would have 2097155 bytes; the limit is 2097152"},
	} {
		top := founded(t, 1)
		top.Level, top.Users.Version = tt.level, 20
		require.Equal(t, tt.want, top.Apply(30, &Entry{Kind: UsersEntry, Base: tt.base, Texts: tt.changes}))
		require.Equal(t, tt.want == "", top.Users.Version == 30)
	}
}

// A release that knows level 1 must be able to read all entries and snapshots of a cluster on that level.
func TestTheEncodingOfLevelOneHasNoUsers(t *testing.T) {
	first := with(member(1), func(m *Member) { m.Highest = 1 })
	top := New(1)
	require.Empty(t, top.Apply(5, &Entry{Kind: CreateEntry, Node: first, Number: 3}))
	assert.Equal(t, top.encodeNodes(), top.Encode())
}

func FuzzParseTexts(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 1))
	for n := range 5 {
		u := Texts{Version: raft.Index(n)}
		for i := range n {
			u.List = append(u.List, user(i, fmt.Sprint(r.IntN(100))))
		}
		f.Add(AppendTexts(nil, &u))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		u, err := ParseTexts(b, UsersEntry)
		if err != nil {
			return
		}
		again, err := ParseTexts(AppendTexts(nil, &u), UsersEntry)
		require.NoError(t, err)
		require.Equal(t, u, again)
	})
}
