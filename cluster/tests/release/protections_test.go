package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func TestShutdownOnSigtermDecidesWhetherTheServerSaves(t *testing.T) {
	simtest.Slow(t)
	s := newServers(t, t.TempDir(), 1)[0]
	s.restart("--shutdown-on-sigterm", "save now")
	s.says("INCR k")
	for range 2 {
		s.restart("--shutdown-on-sigterm", "nosave", "--save", "3600 1")
		assert.Equal(t, ":2", s.says("INCR k"))
	}
}

func TestUserDataCanBeHiddenFromTheLog(t *testing.T) {
	simtest.Slow(t)
	s := newServers(t, t.TempDir(), 1)[0]
	s.restart()
	s.says("SELECT 5; SET confidential v; SAVE")
	s.stop(syscall.SIGTERM)
	for hides, want := range map[string]string{"no": "confidential", "yes": "key *redacted* is in database 5"} {
		out, _ := exec.Command(porttest.Program(t), "--port", "0", "--dir", s.dir, "--databases", "1",
			"--hide-user-data-from-log", hides).CombinedOutput()
		assert.Contains(t, string(out), want)
	}
}

func TestATruncatedAppendOnlyFileCanBeRefused(t *testing.T) {
	simtest.Slow(t)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte("*2\r\n$4\r\nINCR\r\n$3\r\no"), 0o600))
	out, err := exec.Command(porttest.Program(t), "--check", "--dir", dir, "--aof-load-truncated", "no").CombinedOutput()
	assert.Error(t, err)
	assert.Contains(t, string(out), "aof-load-truncated is no")
}

func TestAWriteStopSurvivesARestart(t *testing.T) {
	simtest.Slow(t)
	for _, mode := range []string{"--appendonly no", "--appendonly yes", "--replicated", "--cluster"} {
		t.Run(mode, func(t *testing.T) {
			s := newServers(t, t.TempDir(), 1)[0]
			s.restart(arguments(mode)...)
			s.says("CONFIG SET min-replicas-to-write 1000")
			s.stop(syscall.SIGKILL)
			s.restart(arguments(mode)...)
			_, err := proctest.Ask(s.address(), "SET", "k", "v")
			require.ErrorContains(t, err, "NOREPLICAS")
			s.says("CONFIG SET min-replicas-to-write 0")
			s.restart(arguments(mode)...)
			assert.Equal(t, "+OK", s.says("SET k v"))
		})
	}
}
