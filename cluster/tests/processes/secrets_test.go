//go:build processes

package processes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// Argo CD draws both secrets anew when it renders the chart, and Kubernetes replaces the files under the pods.
func TestProcessesFollowTheirChangedSecrets(t *testing.T) {
	s := newServers(t, 3)
	file, all := filepath.Join(s.dir, "secret"), strings.Join(s.addresses, ",")
	program := func(i int, args string) *exec.Cmd {
		_, port, _ := strings.Cut(s.addresses[i], ":")
		cmd := exec.Command(s.bin, strings.Fields(args)...)
		cmd.Dir = s.dir
		cmd.Env = []string{"DUVA_PORT=" + port, "DUVA_DIR=" + s.home(i), "DUVA_REQUIREPASS_FILE=secret",
			"DUVA_CLUSTER_SECRET_FILE=" + file}
		return cmd
	}
	start := func(i int) { s.procs[i] = proctest.Start(t, program(i, "--replicated --fsync no --join "+all)) }
	run := func(i int, args string) string {
		out, _ := program(i, args).CombinedOutput()
		return strings.TrimSpace(string(out))
	}
	require.NoError(t, os.WriteFile(file, []byte("old"), 0o600))
	for i := range s.procs {
		start(i)
	}
	proctest.AwaitSetUp(t, func() error { return program(2, "--do SET k v").Run() })

	require.NoError(t, os.WriteFile(file, []byte("new"), 0o600))
	for _, p := range s.procs {
		proctest.Await(t, p.Printed("finding=secret-changed"))
	}
	s.procs[2].Kill()
	start(2)
	s.await(func() bool { return run(2, "--do GET k") == "v" }, "the restarted node is back")
	assert.Contains(t, run(2, "--scale-to "+all), "prepared for these 3 nodes")
	assert.Equal(t, "OK", run(0, "--do ACL SETUSER ann on >old"))
	assert.Equal(t, "OK", run(0, "--do AUTH old"))
	assert.Contains(t, run(2, "--do AUTH old"), "WRONGPASS")
	assert.Contains(t, run(0, "--do AUTH ann new"), "WRONGPASS")
	assert.Equal(t, "OK", run(0, "--do CONFIG SET requirepass third"))
	assert.Contains(t, run(0, "--requirepass third --do AUTH new"), "WRONGPASS")
}

func TestProcessesReportARestoreAtEachRestart(t *testing.T) {
	s := newServers(t, 1)
	_, port, _ := strings.Cut(s.addresses[0], ":")
	cmd := exec.Command(s.bin, "--port", port, "--dir", s.home(0), "--save", "", "--restore-from",
		savedKeys(t, "SET", 1, 10))
	proctest.Await(t, proctest.StartServer(t, cmd).Printed("finding=restore-repeats"))
}

func TestProcessesRestartEmptyAfterTheAdviceOnARepeatedRestore(t *testing.T) {
	s, snapshot := newServers(t, 1), savedKeys(t, "SET", 100, 10)
	_, port, _ := strings.Cut(s.addresses[0], ":")
	restart := func(keys string, settings ...string) {
		if s.procs[0] != nil {
			s.procs[0].Kill()
		}
		settings = append(settings, "--port", port, "--dir", s.home(0), "--save", "")
		s.procs[0] = proctest.StartServer(t, exec.Command(s.bin, settings...))
		s.awaitInReply(0, keys, "DBSIZE")
	}
	restart(":100", "--restore-from", snapshot)
	require.Contains(t, s.awaitFinding(0, "restore-repeats"), "dump.rdb")
	restart(":100")
	s.awaitFinding(0, "restore-repeats") // half of the advice is not enough
	require.NoError(t, os.Remove(filepath.Join(s.home(0), "dump.rdb")))
	s.await(func() bool { return !strings.Contains(s.reply(0, "HEALTH", "FINDINGS"), "restore-repeats") }, "it remains")
	restart(":0")
}
