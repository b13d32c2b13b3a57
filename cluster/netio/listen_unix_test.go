//go:build unix

package netio

import (
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestUnixSocketIsNeverOpenToOthers checks that the socket has its permissions from the first moment: a
// client may connect while the server starts.
func TestUnixSocketIsNeverOpenToOthers(t *testing.T) {
	path := socketPath(t)
	umask := syscall.Umask(0)
	l, err := bindUnix(path, 0o600)
	syscall.Umask(umask)
	require.NoError(t, err)
	defer l.Close()
	info, err := os.Stat(path)
	require.NoError(t, err)
	assert.Equal(t, fs.FileMode(0o600), info.Mode().Perm())
}
