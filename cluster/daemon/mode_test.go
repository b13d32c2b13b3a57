package daemon

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
)

// A directory that has a log needs no setting: the server continues with it.
func TestAServerAloneKeepsItsLog(t *testing.T) {
	dir := t.TempDir()
	for i, args := range [][]string{{"--appendonly", "yes"}, nil, nil} {
		p := startProgram(t, append([]string{"--dir", dir}, args...)...)
		assert.Equal(t, ":"+strconv.Itoa(i+1)+"\r\n", p.ask("INCR k", "SHUTDOWN NOSAVE"))
		<-p.ended
	}
	var out bytes.Buffer
	assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir, "--appendonly", "no"}, nil, &out, &out))
	assert.Contains(t, out.String(), "start with --appendonly yes")
}

// The server has a dump, or a log of its own. A replicated one takes over all databases and functions, and has them after a restart.
func TestAServerAloneBecomesReplicated(t *testing.T) {
	simtest.Slow(t)
	for _, keeps := range [][2]string{{"no", "SHUTDOWN SAVE"}, {"yes", "SHUTDOWN NOSAVE"}} {
		dir := t.TempDir()
		p := startProgram(t, "--dir", dir, "--appendonly", keeps[0])
		p.ask("INCR k", "SELECT 9", "SET k nine", `FUNCTION LOAD "#!lua name=l\nredis.register_function('f', function() return 7 end)"`, keeps[1])
		<-p.ended
		for _, count := range []string{":2", ":3"} {
			p = startProgram(t, "--dir", dir, "--replicated")
			assert.Equal(t, count+"\r\n+OK\r\n$4\r\nnine\r\n:7\r\n", p.ask("INCR k", "SELECT 9", "GET k", "FCALL f 0", "SHUTDOWN NOSAVE"), "appendonly %s", keeps[0])
			<-p.ended
		}
	}
}

// The process has ended while it deleted the log whose keys it had written to the dump.
func TestAnInterruptedHandOverIsCompleted(t *testing.T) {
	dir := t.TempDir()
	p := startProgram(t, "--dir", dir, "--appendonly", "yes")
	p.ask("INCR k", "SHUTDOWN SAVE")
	<-p.ended
	require.NoError(t, os.WriteFile(filepath.Join(dir, "handover"), nil, 0o644))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "snap")))
	p = startProgram(t, "--dir", dir, "--replicated")
	assert.Equal(t, ":2\r\n", p.ask("INCR k", "SHUTDOWN NOSAVE"))
	<-p.ended
	assert.NoFileExists(t, filepath.Join(dir, "handover"))
}

func TestWriteBehindNeedsNoSettingInADirectoryWithALog(t *testing.T) {
	simtest.Slow(t)
	for _, first := range [][]string{{"--appendonly", "yes"}, {"--cluster"}} {
		down := "http://" + porttest.Address(porttest.Free(t, 1)[0]) + "/$1"
		args := []string{"--dir", t.TempDir(), "--origin", "a:*", down, "write", "behind"}
		t.Chdir(".")
		var out bytes.Buffer
		require.Equal(t, exitUsage, run(append([]string{"--port", "0"}, args...), nil, &out, &out))
		assert.Contains(t, out.String(), `invalid origin "a:*" (flag --origin): write behind requires a write-ahead log`)
		for _, more := range [][]string{first, nil} {
			p := startProgram(t, slices.Concat(args, more)...)
			assert.Contains(t, p.ask("CONFIG GET appendonly", "SHUTDOWN NOSAVE"), "yes")
			<-p.ended
		}
		assert.Equal(t, 0, run(append(args, "--port", "0", "--check"), nil, &out, &out), out.String())
	}
}
