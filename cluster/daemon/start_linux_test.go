package daemon

import (
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

func TestAServerThatCannotSaveSaysSoAtTheStart(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Chmod(dir, 0o500))
	if os.Geteuid() == 0 {
		dir = "/proc/self" // root may write everywhere else
	}
	p := startProgram(t, "--dir", dir, "--save", "3600 1")
	require.NoError(t, syscall.Kill(os.Getpid(), syscall.SIGTERM))
	<-p.ended
	assert.Contains(t, p.said.String(), "the server cannot save its keys")
	assert.Zero(t, p.status, "it has no keys to lose")
}

func TestCheckPassesWithAPartOfTheMemory(t *testing.T) {
	status, out := runOnce(t, "--check", "--dir", t.TempDir(), "--port", "0", "--maxmemory", "50%")
	assert.Zero(t, status)
	assert.Equal(t, "the settings are valid\n", out)
}

func TestCheckPassesWithOnePortAtTwoAddresses(t *testing.T) {
	port := porttest.Free(t, 1)[0]
	out := newDirectory(t).check("--port", strconv.Itoa(port), "--replicated",
		"--http-bind", "127.0.0.2", "--http-port", strconv.Itoa(port+10_000))
	assert.Contains(t, out, "the settings are valid")
	assert.NotContains(t, out, "in use")
}

func TestCheckAndStartFailWithAnAddressBesideAllAddresses(t *testing.T) {
	port := strconv.Itoa(porttest.Free(t, 1)[0])
	args := []string{"--dir", t.TempDir(), "--port", port, "--bind", "*", "127.0.0.1"}
	status, out := runOnce(t, append(args, "--check")...)
	assert.Equal(t, exitUsage, status)
	assert.Contains(t, out, "port: port already uses 0.0.0.0:"+port)
	status, _ = runOnce(t, args...)
	assert.Equal(t, exitFailed, status)
}
