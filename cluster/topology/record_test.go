package topology

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/level"
)

func TestTheRecordOfConfiguredUsersChangesWithTheUsers(t *testing.T) {
	top := founded(t, 3)
	top.Level = level.ConfiguredUsers
	entry := func(texts ...Text) *Entry {
		return &Entry{Kind: UsersEntry, Base: top.Users.Version, Texts: set(texts...)}
	}
	require.Empty(t, top.Apply(20, entry(user(1, "on"), Text{RecordName, "first"})))
	require.Empty(t, top.Apply(21, entry(user(1, "off"))))
	assert.Equal(t, "first", top.Users.Record)
	require.Empty(t, top.Apply(22, entry(Text{RecordName, "second"})))
	want := Texts{Version: 22, List: []Text{user(1, "off")}, Record: "second"}
	assert.Equal(t, want, top.Users)

	decoded, err := Decode(top.Encode())
	require.NoError(t, err)
	assert.Equal(t, want, decoded.Users)
	parsed, err := ParseTexts(AppendTexts(nil, &want), UsersEntry)
	require.NoError(t, err)
	assert.Equal(t, want, parsed)

	assert.Empty(t, entry(Text{RecordName, strings.Repeat("x", MaxRecordBytes)}).CheckTexts())
	assert.NotEmpty(t, entry(Text{RecordName, strings.Repeat("x", MaxRecordBytes+1)}).CheckTexts())
}
