//go:build processes

package processes

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// These drills follow the sections of recover.md about restored disks and a moved node.

// commitStored is twice the time after which an idle replica stores its commit index.
const commitStored = 500 * time.Millisecond

func TestProcessesRecoverFromRestoredSnapshots(t *testing.T) {
	t.Parallel()
	for mode, shards := range map[string]int{"replicated": 1, "sharded": 3} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			s := startInMode(t, mode)
			s.awaitReplicas()
			snapshots := []string{t.TempDir(), t.TempDir()}
			for i, snapshot := range snapshots {
				s.procs[i].Signal(syscall.SIGSTOP)
				require.NoError(t, os.CopyFS(snapshot, os.DirFS(s.home(i))))
				s.procs[i].Signal(syscall.SIGCONT)
			}
			keys := strings.Fields("a b c d e f g h i j k l")
			for _, key := range keys {
				s.order(s.addresses[2], "SET", key, "paid")
			}
			s.await(func() bool { return s.ownKeys(2) == len(keys) }, "the survivor does not get the keys")
			pause(commitStored)
			s.killTogether()
			for i, snapshot := range snapshots {
				require.NoError(t, os.RemoveAll(s.home(i)))
				require.NoError(t, os.CopyFS(s.home(i), os.DirFS(snapshot)))
				s.start(i, "--redirect", "forward")
			}
			for _, key := range keys {
				s.order(s.addresses[0], "SET", "{"+key+"}later", "1")
			}
			s.order(s.addresses[0], "SET", keys[0], "refunded")

			s.start(2, "--redirect", "forward")
			s.awaitFinding(2, "replica-set-aside")
			var files []string
			s.await(func() bool {
				files, _ = filepath.Glob(filepath.Join(s.home(2), "set-aside", "*.rdb"))
				return len(files) == shards
			}, "not all shards are set aside")
			s.awaitReplicas()
			for _, file := range files {
				s.restoreMissing(0, file)
			}
			assert.Equal(t, "refunded", s.reply(0, "GET", keys[0]))
			for _, key := range keys[1:] {
				assert.Equal(t, "paid", s.reply(0, "GET", key), key)
			}

			require.NoError(t, os.RemoveAll(filepath.Join(s.home(2), "set-aside")))
			s.await(func() bool { return !strings.Contains(s.reply(2, "HEALTH", "FINDINGS"), "replica-set-aside") },
				"the finding does not end")
		})
	}
}

// ownKeys returns the number of values "paid" in the replicas of a server.
func (s *servers) ownKeys(i int) int {
	s.reply(i, "SAVE")
	file, _ := os.ReadFile(filepath.Join(s.home(i), "dump.rdb"))
	return bytes.Count(file, []byte("paid"))
}

// restoreMissing uploads an RDB file, and leaves the keys that exist as they are.
func (s *servers) restoreMissing(to int, file string) {
	content, err := os.ReadFile(file)
	require.NoError(s.t, err)
	r, err := http.NewRequest(http.MethodPut, "http://"+s.web[to]+"/api/restore?skip", bytes.NewReader(content))
	require.NoError(s.t, err)
	r.SetBasicAuth("default", "any")
	reply, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	require.NoError(s.t, reply.Body.Close())
	require.Equal(s.t, http.StatusOK, reply.StatusCode, file)
}

func TestProcessesMoveANodeAndKeepItsOldMachineOut(t *testing.T) {
	t.Parallel()
	s, machine := startInMode(t, "replicated"), newServers(t, 1)
	s.end(2, syscall.SIGTERM)
	require.NoError(t, os.CopyFS(machine.home(0), os.DirFS(s.home(2))))
	machine.start(0, "--join", s.addresses[0])
	for i := range 2 {
		s.awaitInReply(i, machine.addresses[0], "CLUSTER", "MEMBERS")
	}
	machine.awaitReady(0)

	machine.kill(0)
	s.killTogether()
	for i := range 2 {
		s.start(i)
	}
	s.order(s.addresses[0], "ACL", "SETUSER", "app") // so the members have applied their logs
	for _, refusal := range []string{"has left behind", "delete the file copied"} {
		s.start(2)
		proctest.Await(t, s.procs[2].Printed(refusal))
		assert.Error(t, s.procs[2].Wait())
	}
	machine.start(0)
	machine.order(machine.addresses[0], "SET", "k", "v")
}
