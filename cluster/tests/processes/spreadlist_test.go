//go:build processes

package processes

import (
	"net"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// checkList checks that all servers use a list that leaves the key session in the home.
func (s *servers) checkList(want string) {
	for i := range s.procs {
		assert.Equal(s.t, "spread-keys "+want, s.reply(i, "CONFIG", "GET", "spread-keys"))
		assert.Equal(s.t, "0", s.reply(i, "CLUSTER", "KEYSLOT", "session"))
	}
}

func TestProcessesRestoreAndRecoverWithASpreadList(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"sharded", "split"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			place := t.TempDir()
			s := startInMode(t, mode, "--spread-keys", "doc:1*", "--backup-to", place, "--backup-every", "1")
			s.order(s.addresses[0], "MSET", "{pair}a", "0", "{pair}b", "0")
			if mode == "split" {
				s.order(s.addresses[0], "CLUSTER", "SPLIT", "FORCE")
				s.await(func() bool { return s.shardsInBackup() == 3 }, "the shard does not split")
			}
			s.fillDrill()
			s.awaitBackup(0, drillDocuments+3)
			s.killTogether()
			s.recoverFrom(0, s.homes()...)

			for _, tt := range []struct{ from, given, want string }{
				{place, "", "doc:1*"}, {s.recovered(), "", "doc:1*"}, {place, "doc:4*", "doc:4*"},
			} {
				next := startInMode(t, mode, "--restore-from", tt.from, "--spread-keys", tt.given)
				assert.Equal(t, 3, next.shardsInBackup())
				next.checkList(tt.want)
				next.checkDrill()
				next.killTogether()
			}
		})
	}
}

func TestProcessesImportWithASpreadList(t *testing.T) {
	t.Parallel()
	s := startInMode(t, "sharded", "--spread-keys", "cache:*", "--proto-max-bulk-len", "1mb")
	source := porttest.Address(porttest.Free(t, 1)[0])
	host, port, _ := net.SplitHostPort(source)
	proctest.StartServer(t, exec.Command(redistest.Redis(t), "--port", port, "--save", "", "--dir", t.TempDir(),
		"--rdbcompression", "no", "--repl-diskless-sync-delay", "0"))
	long := strings.Repeat("v", 2<<20) // it travels in parts
	s.order(source, "MSET", "cache:long", long, "job:long", long, "cache:a", "1", "job:a", "2")
	awaitState := func(state string) {
		s.await(func() bool { return strings.Contains(s.reply(0, "IMPORT", "STATUS"), state) }, "no %s", state)
	}
	s.order(s.addresses[0], "IMPORT", "FROM", host, port)
	awaitState("state:following")
	s.order(source, "RENAME", "job:a", "job:b")
	s.order(source, "RENAME", "cache:a", "job:c")
	s.order(source, "MSET", "cache:d", "3", "job:d", "4")
	s.reply(0, "IMPORT", "FINISH")
	awaitState("state:finished")

	require.Equal(t, "2 1 3 4", s.reply(1, "MGET", "job:b", "job:c", "cache:d", "job:d"))
	require.Equal(t, "6", s.reply(1, "DBSIZE"))
	for _, key := range []string{"cache:long", "job:long"} {
		require.Equal(t, strconv.Itoa(len(long)), s.reply(2, "STRLEN", key))
	}
}
