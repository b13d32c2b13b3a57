package release

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func TestABackupOfTheReleaseRestoresKeysUsersAndSettings(t *testing.T) {
	simtest.Slow(t)
	for _, r := range releases {
		if r.level < 6 { // the first release that restores a cluster
			continue
		}
		t.Run(r.version, func(t *testing.T) {
			files := stored{r, mode{name: "backup"}}
			if r.isRecorded() {
				files.writeBackup(t)
			}
			dir, want := files.unpack(t)
			for _, mode := range []string{"--appendonly", "--replicated"} {
				s := newServers(t, t.TempDir(), 1)[0]
				s.restart(mode, "yes", "--restore-from", dir)
				require.Equal(t, want, s.contents(r, rounds[:1], twoDatabases...))
				require.Contains(t, s.says("CONFIG GET maxmemory-policy"), "volatile-lfu")
			}
		})
	}
}

// writeBackup lets the release write a scheduled backup, and packs it.
func (f stored) writeBackup(t *testing.T) {
	program := porttest.Program(t)
	dir, s := t.TempDir(), newServers(t, t.TempDir(), 1)[0]
	s.start(program, "--replicated")
	awaitReady(s)
	s.fill(f.release, rounds[0], twoDatabases...)
	s.says("CONFIG SET maxmemory-policy volatile-lfu")
	contents := strings.Join(s.contents(f.release, rounds[:1], twoDatabases...), "\n")
	s.stop(syscall.SIGTERM)
	s.start(program, "--backup-to", dir, "--backup-every", "5s")
	proctest.Await(t, func() error {
		manifests, err := filepath.Glob(filepath.Join(dir, "*.json"))
		if len(manifests) == 0 {
			return os.ErrNotExist
		}
		return err
	})
	s.stop(syscall.SIGTERM)
	f.pack(t, dir, contents)
}
