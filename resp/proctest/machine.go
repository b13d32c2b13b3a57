package proctest

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Machine runs programs with a fake memory size and boot ID in /proc. The memory size is not enforced.
type Machine struct{ dir string }

// Boot returns a machine with a new boot ID.
func Boot(t testing.TB, memoryBytes int) Machine {
	t.Helper()
	m := Machine{t.TempDir()}
	id := make([]byte, 16)
	_, _ = rand.Read(id) // it never fails
	for name, text := range map[string]string{
		"meminfo": fmt.Sprintf("MemTotal: %d kB\n", memoryBytes>>10),
		"boot_id": fmt.Sprintf("%x-%x-%x-%x-%x\n", id[:4], id[4:6], id[6:8], id[8:10], id[10:]),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600))
	}
	if out, err := m.Command("true").CombinedOutput(); err != nil {
		Missing(t, "mount namespaces", fmt.Sprintf("%v: %s", err, out))
	}
	return m
}

// Command is like exec.Command, but runs the program on the machine. The wrappers exec the program without changing the
// PID, so signals reach it.
func (m Machine) Command(program string, args ...string) *exec.Cmd {
	const script = `mount --bind "$0/meminfo" /proc/meminfo &&
		mount --bind "$0/boot_id" /proc/sys/kernel/random/boot_id && exec "$@"`
	cmd := exec.Command("unshare", "--map-root-user", "--mount", "sh", "-c", script, m.dir, program)
	cmd.Args = append(cmd.Args, args...)
	return cmd
}
