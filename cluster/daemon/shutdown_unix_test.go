//go:build unix

package daemon

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestNoKeyIsLostByASignal sends the signals that arrive when a terminal closes, when logs are rotated,
// when a supervisor is impatient, and when the reader of the log dies.
func TestNoKeyIsLostByASignal(t *testing.T) {
	dir := t.TempDir()
	p, log, ask := startProcess(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n", ask("SET k v"))
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGPIPE, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM} {
		require.NoError(t, p.Process.Signal(s))
		assert.Equal(t, "$1\r\nv\r\n", ask("GET k"), "after %s", s)
	}
	require.NoError(t, log.Close())
	assert.Equal(t, "+OK\r\n+OK\r\n$1\r\nv\r\n", ask("SAVE", "SET l w", "GET k"),
		"the server must work although nobody reads the line about the dump")
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	_ = p.Process.Signal(syscall.SIGTERM)
	assert.NoError(t, p.Wait())
	after := startProgram(t, "--dir", dir)
	assert.Equal(t, "$1\r\nv\r\n$1\r\nw\r\n", after.ask("GET k", "GET l", "SHUTDOWN NOSAVE"))
	<-after.ended
}
