package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestASourceRunsItsOwnTextDespiteACollisionOfSHA1(t *testing.T) {
	store, source := NewStore(newTable()), NewSource([]byte("return 2"))
	other, err := store.Load([]byte("return 1"))
	require.NoError(t, err)
	source.digest = []byte(other.Digest)
	script, err := store.scriptOf(source)
	require.NoError(t, err)
	assert.Equal(t, "return 2", string(script.Text))
}
