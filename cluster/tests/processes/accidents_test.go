//go:build processes

package processes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// startAllReplicated starts all servers as one replicated cluster, and waits until they are ready.
func (s *servers) startAllReplicated() {
	for i := range s.addresses {
		s.start(i, "--replicated", "--join", strings.Join(s.addresses, ","))
	}
	for i := range s.addresses {
		s.awaitReady(i)
	}
}

// awaitInReply waits until the reply of a server contains a text.
func (s *servers) awaitInReply(i int, text string, args ...string) {
	s.t.Helper()
	s.await(func() bool {
		v, err := proctest.Ask(s.addresses[i], args...)
		return err == nil && strings.Contains(v.String(), text)
	}, "the reply to %q lacks %s", args, text)
}

func TestCopiesOfRunningNodesExit(t *testing.T) { // cluster:I19
	live, copies := newServers(t, 3), newServers(t, 3)
	live.setUp(live.startAllReplicated)
	live.order(live.addresses[0], "SET", "owner", "production")
	for i, p := range live.procs {
		p.Signal(syscall.SIGSTOP)
		err := exec.Command("cp", "-a", live.home(i)+"/.", copies.home(i)).Run()
		p.Signal(syscall.SIGCONT)
		require.NoError(t, err)
	}
	for _, reason := range []string{"which still runs at", "an earlier startup found node"} {
		for i := range copies.procs {
			copies.start(i, "--replicated", "--join", strings.Join(copies.addresses, ","))
		}
		for _, p := range copies.procs {
			proctest.Await(t, p.Printed(reason))
			assert.Error(t, p.Wait())
		}
	}
	for i, address := range live.addresses {
		live.order(address, "SET", "k", "v")
		live.awaitInReply(i, "production", "GET", "owner")
	}
}

// deleteFiles empties the directory of a server but for its messages, in one step for each name.
func (s *servers) deleteFiles(i int) {
	all, err := os.ReadDir(s.home(i))
	require.NoError(s.t, err)
	bin := s.t.TempDir()
	for _, f := range all {
		if f.Name() != "messages" && filepath.Ext(f.Name()) != ".tmp" {
			require.NoError(s.t, os.Rename(filepath.Join(s.home(i), f.Name()), filepath.Join(bin, f.Name())))
		}
	}
	require.NoError(s.t, os.RemoveAll(bin))
}

func TestDeletedFilesAreStoredAnew(t *testing.T) {
	const library = "#!lua name=kept\nredis.register_function('f', function() return 'called' end)"
	lose := func(s *servers) {
		s.order(s.addresses[0], "SET", "before", "first")
		s.awaitInReply(0, "kept", "FUNCTION", "LOAD", "REPLACE", library)
		for i := range s.procs {
			s.deleteFiles(i)
		}
		s.order(s.addresses[0], "SET", "during", "second")
		for i := range s.procs {
			s.awaitInReply(i, "files-deleted", "HEALTH", "FINDINGS")
		}
		s.order(s.addresses[0], "SET", "after", "third")
		for i := range s.procs {
			s.end(i, syscall.SIGTERM)
		}
	}
	check := func(s *servers) {
		for key, value := range map[string]string{"before": "first", "during": "second", "after": "third"} {
			s.awaitInReply(0, value, "GET", key)
		}
		s.awaitInReply(0, "called", "FCALL", "f", "0")
	}
	t.Run("standalone", func(t *testing.T) {
		s := startStandalone(t, "--appendonly", "yes", "--save", "")
		lose(s)
		check(startStandalone(t, "--appendonly", "yes", "--dir", s.home(0)))
	})
	t.Run("cluster", func(t *testing.T) {
		s := newServers(t, 3)
		s.setUp(s.startAllReplicated)
		lose(s)
		s.startAllReplicated()
		check(s)
	})
}
