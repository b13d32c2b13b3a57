package backup

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEditedSettingsWinOverTheBackup(t *testing.T) {
	items := Items(
		map[string]string{"same": "a", "changed": "a", "deleted": "a", "edited": "a", "removed": "a"},
		map[string]string{"same": "a", "changed": "b", "created": "b", "edited": "b", "removed": "a"})
	start := map[string]string{"same": "a", "changed": "a", "deleted": "a", "edited": "c", "new": "c"}
	want := []Item{{"changed", "a", "b"}, {"created", "", "b"}, {"deleted", "a", ""}}
	assert.Equal(t, want, ItemsToRestore(items, start))
}

func TestTheUsersOfALostFileComeBack(t *testing.T) {
	users := map[string]string{"default": "a", "app": "b"}
	assert.Equal(t, []Item{{"app", "b", "b"}}, ItemsToRestore(Items(users, users), map[string]string{"default": "a"}))
}

func TestAUserKeepsAnyBytes(t *testing.T) {
	want := Item{Name: "\xff\"ü", Value: `on ~a\*` + "\x80"}
	text, err := json.Marshal(want)
	require.NoError(t, err)
	var got Item
	require.NoError(t, json.Unmarshal(text, &got))
	assert.Equal(t, want, got)
}
