package main

// The other tests of the program lie in cluster/daemon and cluster/tests.

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// TestMain runs the program itself if a test has started this process.
func TestMain(m *testing.M) {
	if os.Getenv("TEST_AS_PROGRAM") != "" {
		main()
	}
	os.Exit(m.Run())
}

func TestTheProgramServesAKeyAndEndsAtSIGINT(t *testing.T) {
	program := exec.CommandContext(t.Context(), os.Args[0], "--port", "0", "--bind", "127.0.0.1", "--dir", t.TempDir())
	program.Env = append(os.Environ(), "TEST_AS_PROGRAM=yes")
	log, err := program.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, program.Start())

	var address string
	for lines := bufio.NewScanner(log); lines.Scan() && !strings.Contains(lines.Text(), "Ready to accept"); {
		if _, after, ok := strings.Cut(lines.Text(), "msg=listening address="); ok {
			address = after
		}
	}
	_, err = proctest.Ask(address, "SET", "greeting", "hello")
	require.NoError(t, err)
	value, err := proctest.Ask(address, "GET", "greeting")
	require.NoError(t, err)
	assert.Equal(t, "hello", string(value.Text))

	require.NoError(t, program.Process.Signal(os.Interrupt))
	rest, err := io.ReadAll(log)
	require.NoError(t, err)
	assert.NoError(t, program.Wait())
	assert.Contains(t, string(rest), "shutdown complete")
}
