//go:build processes

package processes

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup"
)

// startTogether starts all servers of a cluster, and waits until they are ready.
func (s *servers) startTogether(settings ...string) {
	for i := range s.procs {
		s.start(i, append([]string{"--join", strings.Join(s.addresses, ","), "--redirect", "forward"}, settings...)...)
	}
	for i := range s.procs {
		s.awaitReady(i)
	}
}

func (s *servers) killTogether() {
	for i := range s.procs {
		s.kill(i)
	}
}

// awaitBackup waits until a server reports a backup with so many keys.
func (s *servers) awaitBackup(i, keys int) {
	s.await(func() bool {
		return strings.Contains(string(s.get(i, "/metrics")), "\nduva_backup_last_keys "+strconv.Itoa(keys)+"\n")
	}, "server %d reports no backup with %d keys", i, keys)
}

// timesLogged counts a text in the log of each server.
func (s *servers) timesLogged(text string) (counts []int) {
	for i := range s.procs {
		log, _ := os.ReadFile(filepath.Join(s.home(i), "messages"))
		counts = append(counts, strings.Count(string(log), text))
	}
	return counts
}

func TestProcessesTakeBackupsThroughAFailoverAndStartFromThem(t *testing.T) {
	t.Parallel()
	sharded, replicated := []string{"--shards", "3"}, []string{"--replicated"}
	for name, modes := range map[string][2][]string{
		"sharded to replicated":           {sharded, replicated},
		"replicated in memory to sharded": {{"--replicated", "--storage", "memory"}, sharded},
	} {
		t.Run(name, func(t *testing.T) {
			dir, old := t.TempDir(), newServers(t, 3)
			old.settings = modes[0]
			old.setUp(func() { old.startTogether("--backup-to", dir, "--backup-every", "1") })
			for _, a := range old.addresses {
				old.order(a, "FLUSHALL")
			}
			old.order(old.addresses[0], "MSET", "a", "1", "b", "2", "c", "3")
			for i := range old.procs {
				old.awaitBackup(i, 3)
			}
			for i, failed := range old.timesLogged("action=flushall outcome=failed") {
				assert.Equal(t, 1+failed, old.timesLogged("action=flushall outcome=accepted")[i], "server %d", i)
			}
			taken := old.timesLogged("backup taken")
			taker := slices.Index(taken, slices.Max(taken))
			old.kill(taker)
			old.order(old.addresses[(taker+1)%3], "SET", "d", "4")
			old.awaitBackup((taker+1)%3, 4)
			old.killTogether()

			s := newServers(t, 3)
			s.settings = append([]string{"--restore-from", dir, "--backup-to", dir, "--backup-every", "1"}, modes[1]...)
			for life := range 2 {
				s.startTogether()
				s.order(s.addresses[0], "SET", strconv.Itoa(life), "new")
				s.awaitBackup(1, 5+life)
				s.killTogether()
			}
			assert.ElementsMatch(t, []int{0, 0, 1}, s.timesLogged("backup fetched"))
			files, err := filepath.Glob(filepath.Join(dir, "*.json"))
			require.NoError(t, err)
			owners := map[string]bool{}
			for _, file := range files {
				name, _ := backup.ParseName(filepath.Base(file))
				owners[name.Owner] = true
			}
			assert.Len(t, owners, 2, "a failover or a restart must not change the owner")
		})
	}
}
