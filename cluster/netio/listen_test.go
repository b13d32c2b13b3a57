package netio

import (
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/config"
)

// socketPath returns a free path that is short enough for a Unix socket.
func socketPath(t testing.TB) string {
	dir, err := os.MkdirTemp("", "duva") // t.TempDir is too long
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Join(dir, "s")
}

func TestUnixSocketIsServedBesideThePort(t *testing.T) {
	path := socketPath(t)
	port := strconv.Itoa(porttest.Free(t, 1)[0])
	n := startNode(t, "tcp", "--port", port, "--unixsocket", path, "--unixsocketperm", "600")
	assert.Equal(t, "+PONG\r\n", n.ask("PING"))
	p := dial(t, "unix", path)
	assert.Equal(t, "+OK\r\n", p.do("SET", "k", "v"))
	assert.Equal(t, bulk("v"), n.ask("GET", "k"))

	line := n.line(p.id())
	assert.Contains(t, line, " addr="+path+":0 laddr="+path+":0 ", "want the format of Redis")
	assert.Contains(t, line, " flags=U ")
	assert.Contains(t, n.line(n.control.id()), " flags=N ")
	info, err := os.Stat(path)
	require.NoError(t, err)
	assert.Equal(t, fs.FileMode(0o600), info.Mode().Perm())

	n.server.Shutdown(0)
	assert.NoFileExists(t, path, "the server must remove its file")
}

func TestSocketOfAnotherServerStays(t *testing.T) {
	path := socketPath(t)
	old, err := openUnix(path, 0)
	require.NoError(t, err)
	require.NoError(t, os.Remove(path))
	l, err := openUnix(path, 0)
	require.NoError(t, err)
	require.NoError(t, old.Close())
	dial(t, "unix", path)
	require.NoError(t, l.Close())
	assert.NoFileExists(t, path)
}

func TestOnlyAnAbandonedSocketIsReplaced(t *testing.T) {
	cfg := func(path string) *config.Config {
		c, err := config.Load([]string{"--port", "0", "--unixsocket", path}, nil, nil)
		require.NoError(t, err)
		return c
	}
	log := slog.New(slog.DiscardHandler)

	path := socketPath(t)
	dead, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	require.NoError(t, err)
	dead.SetUnlinkOnClose(false)
	require.NoError(t, dead.Close())
	ls, err := Listen(cfg(path), log)
	require.NoError(t, err, "no server listens there, so the file must be replaced")
	dial(t, "unix", path)

	_, err = Listen(cfg(path), log)
	assert.ErrorContains(t, err, "address already in use", "a server listens there")
	dial(t, "unix", path)
	ls.Close()

	require.NoError(t, os.WriteFile(path, []byte("dear"), 0o600))
	_, err = Listen(cfg(path), log)
	assert.ErrorContains(t, err, "address already in use", "the file is no socket")
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, "dear", string(text))

	_, err = Listen(cfg("/"+strings.Repeat("x", 200)), log)
	assert.ErrorContains(t, err, "listen on /xxx")
}
