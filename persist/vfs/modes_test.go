//go:build unix

package vfs

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAReplacementIsClosedToOtherUsers(t *testing.T) {
	top := t.TempDir()
	require.NoError(t, os.WriteFile(top+"/dump", nil, 0o600))
	require.NoError(t, os.Chmod(top+"/dump", 0o664))
	require.NoError(t, WriteFile(OS(top), "dump", []byte("keys")))
	info, err := os.Stat(top + "/dump")
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o660), info.Mode())
}
