//go:build unix

package setup

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
	"duva/persist/vfs"
)

func runIn(t *testing.T, dir, flags string) (string, error) {
	cfg, err := config.Load(append([]string{"--init", dir}, strings.Fields(flags)...), nil, nil)
	require.NoError(t, err)
	var out strings.Builder
	err = Run(cfg, &out, io.Discard)
	return out.String(), err
}

func TestAllFilesAndFoldersArePrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "it's new")
	out, err := runIn(t, dir, "--cluster --join [fd00::1]:6379")
	require.NoError(t, err)
	assert.Contains(t, out, `/it'\''s new/fd00__1-6379' '[fd00::1]:'`)
	names := 0
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := entry.Info()
		require.NoError(t, err)
		assert.Zero(t, info.Mode().Perm()&0o077, name)
		names++
		return nil
	}))
	assert.Equal(t, 15, names)
}

func TestARefusedRunLeavesNothingBehind(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	_, err := runIn(t, dir, "--replicated")
	assert.ErrorIs(t, err, ErrRefused)
	assert.NoDirExists(t, dir)
}

func TestTwoRunsCannotShareADirectory(t *testing.T) {
	dir := t.TempDir()
	unlock, err := vfs.OS(dir).Lock(".")
	require.NoError(t, err)
	defer unlock()
	_, err = runIn(t, dir, "")
	assert.ErrorIs(t, err, vfs.ErrLocked)
	assert.NoFileExists(t, filepath.Join(dir, authorityFile))
}
