package daemon

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCheckFailsIfTheUserMayNotUseTheLog(t *testing.T) {
	d := newDirectory(t)
	d.serve("SET k v", "--appendonly", "yes")
	require.NoError(t, filepath.WalkDir(d.path, func(name string, _ fs.DirEntry, _ error) error {
		return os.Chmod(name, 0o777)
	}))
	// A start does not enter this folder.
	require.NoError(t, os.Mkdir(filepath.Join(d.path, "snap", "lost+found"), 0))
	if os.Getuid() == 0 { // root may use any file, but only the real user counts for access
		if err := syscall.Setreuid(65534, -1); err != nil {
			t.Skip("there is no other user than root:", err)
		}
		defer func() { require.NoError(t, syscall.Setreuid(0, -1)) }()
	}
	require.Contains(t, d.check(), "the settings are valid")
	for pattern, mode := range map[string]fs.FileMode{
		"lock": 0o444, "super": 0o444, "log": 0o555, "log/*.seg": 0, "snap": 0o555, "snap/*/*": 0,
	} {
		names, _ := filepath.Glob(filepath.Join(d.path, pattern))
		require.NotEmpty(t, names, pattern)
		require.NoError(t, os.Chmod(names[0], mode))
		status, out := runOnce(t, "--dir", d.path, "--port", "0", "--check")
		assert.Equal(t, exitUsage, status, pattern)
		assert.Contains(t, out, "permission denied for "+names[0]+":")
		require.NoError(t, os.Chmod(names[0], 0o777))
	}
}
