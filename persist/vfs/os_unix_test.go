//go:build linux || darwin || freebsd || dragonfly

package vfs

import (
	"path/filepath"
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
