package backup

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyItsOwnManifestDescribesAFile(t *testing.T) {
	text, err := json.Marshal(Manifest{File: "a&b.rdb"})
	require.NoError(t, err)
	assert.True(t, Describes("a&b.rdb", text))
	assert.True(t, Describes("a&b.rdb", text[:len(text)-9]), "damage must stop a start, and not drop the users")
	assert.False(t, Describes("renamed.rdb", text))
	assert.False(t, Describes("dump.rdb", []byte(`{"file":"dump.rdb","host":"redis-1"}`)))
}
