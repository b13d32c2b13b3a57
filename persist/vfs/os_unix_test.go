//go:build linux || darwin || freebsd || dragonfly

package vfs

import (
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheSystemTellsItsFreeSpace(t *testing.T) {
	free, known := Free(OS(t.TempDir()))
	require.True(t, known)
	assert.Positive(t, free)
	_, known = Free(OS(filepath.Join(t.TempDir(), "missing")))
	assert.False(t, known)
}

func TestOpenDoesNotWaitForAPipe(t *testing.T) {
	top := t.TempDir()
	require.NoError(t, syscall.Mkfifo(top+"/pipe", 0o644))
	f, err := OS(top).Open("pipe", Read)
	require.NoError(t, err)
	assert.Empty(t, content(t, f))
	require.NoError(t, f.Close())
	assert.ErrorIs(t, OS(top).RemoveAbandoned("pipe"), fs.ErrInvalid)
}
