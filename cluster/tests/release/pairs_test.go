//go:build processes

package release

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/level"
	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/resp/proctest"
)

// oneVoter is the last release in which only one of two replicas votes.
const oneVoter = "09ee1c69"

var (
	replicatedPair = mode{name: "replicated", servers: 2, settings: []string{"--replicated"}}
	shardedPair    = mode{name: "sharded", servers: 2, settings: []string{"--cluster", "--shards", "2"}}
	factorOfTwo    = mode{name: "factor-2", servers: 3,
		settings: []string{"--cluster", "--shards", "3", "--replication-factor", "2"}}
)

// checked returns the output of this release's --check for a server's directory and settings.
func (s *server) checked(settings ...string) string {
	args := []string{"--check", "--bind", "127.0.0.1", "--port", strconv.Itoa(s.port), "--dir", s.dir}
	out, err := exec.Command(porttest.Program(s.t), append(args, settings...)...).CombinedOutput()
	require.NoError(s.t, err, "%s", out)
	return string(out)
}

// load is a set of writers that run until stop is called.
type load struct {
	t       *testing.T
	writers []writer
	stop    func()
}

func startLoad(t *testing.T, all []*server) *load {
	var ended atomic.Bool
	var running sync.WaitGroup
	l := &load{t: t, writers: make([]writer, 4)}
	l.stop = func() {
		ended.Store(true)
		running.Wait()
	}
	t.Cleanup(l.stop)
	for i := range l.writers {
		running.Go(func() { l.writers[i].run(i, all, &ended) })
	}
	return l
}

// progress waits until each writer has had further writes acknowledged.
func (l *load) progress() {
	for i := range l.writers {
		goal := l.writers[i].count.Load() + 2*lists
		proctest.Await(l.t, func() error {
			if l.writers[i].count.Load() < goal {
				return fmt.Errorf("client %d cannot write", i)
			}
			return nil
		})
	}
}

// check stops the writers, and verifies that a server has all acknowledged writes.
func (l *load) check(s *server) {
	l.stop()
	for i := range l.writers {
		l.writers[i].check(i, s)
	}
}

// promotions returns how many times the running processes have logged that replicas began to vote.
func promotions(all []*server) (n int) {
	for _, s := range all {
		n += strings.Count(s.process.Output(), "now counts toward the quorum")
	}
	return n
}

// Clients write while groups of two are upgraded, rolled back, upgraded again and raised to the new level.
func TestProcessesGroupsOfTwoUpgradeAndRollBack(t *testing.T) {
	modes := []mode{replicatedPair}
	if !testing.Short() {
		modes = append(modes, shardedPair, factorOfTwo)
	}
	for _, m := range modes {
		t.Run(m.name, func(t *testing.T) {
			old, current := releasetest.Program(t, oneVoter), porttest.Program(t)
			all := newServers(t, t.TempDir(), m.servers)
			m.start(all, old)
			clients := startLoad(t, all)
			clients.progress()
			for _, s := range all {
				assert.Contains(t, s.checked(m.flags(all)...), "changed in 2.0.0: this cluster keeps two replicas")
			}
			replace := func(s *server, program string) {
				s.stop(syscall.SIGTERM)
				s.start(program, m.flags(all)...)
				awaitReady(all...)
				clients.progress()
			}
			for i, s := range all {
				if len(all) == 2 { // with more nodes, rebalancing promotes replicas too
					require.Zero(t, promotions(all[:i]), "a replica was promoted next to an old node")
				}
				replace(s, current)
			}
			proctest.Await(t, func() error {
				if promotions(all) == 0 {
					return errors.New("no replica was promoted")
				}
				return nil
			})
			awaitReady(all...)

			for i, s := range all {
				replace(s, old)
				if len(all) == 2 {
					require.Zero(t, promotions(all[:i+1]), "the old release had to restore a voter")
				}
			}
			for _, s := range slices.Backward(all) {
				replace(s, current)
			}
			all[0].await(func() error {
				_, err := proctest.Ask(all[0].address(), "CLUSTER", "LEVEL", strconv.Itoa(level.Pairs))
				return err
			})
			clients.progress()
			assert.NotContains(t, all[0].checked(m.flags(all)...), "changed in 2.0.0: this cluster")
			recoverWithout(t, all[0], m, all, clients)
		})
	}
}

// One of two nodes is lost with its disk while clients write. Whichever it is, the other has all acknowledged writes.
func TestProcessesEitherOfTwoNodesCanBeLost(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			all := newServers(t, t.TempDir(), 2)
			replicatedPair.start(all, porttest.Program(t))
			clients := startLoad(t, all)
			clients.progress()
			lost := all[0]
			if !strings.Contains(lost.says("INFO replication"), "replicated_role:"+role) {
				lost = all[1]
			}
			require.Contains(t, lost.says("INFO replication"), "replicated_role:"+role)
			recoverWithout(t, lost, replicatedPair, all, clients)
		})
	}
}

// recoverWithout kills a server, and follows the manual to get a writable cluster from the other servers' directories.
func recoverWithout(t *testing.T, lost *server, m mode, all []*server, clients *load) {
	lost.stop(syscall.SIGKILL)
	file := filepath.Join(t.TempDir(), "all.rdb")
	args := []string{file}
	survivors := slices.DeleteFunc(slices.Clone(all), func(s *server) bool { return s == lost })
	for _, s := range survivors {
		s.stop(syscall.SIGTERM)
		args = append(args, "--from", s.dir)
	}
	clients.stop()
	recoverIn(t, filepath.Dir(file), 0, args...)
	for _, s := range survivors {
		require.NoError(t, os.Rename(s.dir, s.dir+".old"))
		require.NoError(t, os.Mkdir(s.dir, 0o700))
	}
	m.start(survivors, porttest.Program(t), "--restore-from", file)
	clients.check(survivors[0])
	assert.Equal(t, "+OK", survivors[0].says("SET after recovery"))
}

func TestProcessesCheckReportsPoliciesThatDiffer(t *testing.T) {
	const note = "changed in 2.0.0: maxmemory-policy is volatile-lru on some nodes of this cluster, but allkeys-lru"
	m := mode{servers: 3, settings: []string{"--cluster", "--shards", "1", "--requirepass", "s3cret",
		"--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"}}
	all := newServers(t, t.TempDir(), m.servers)
	do := func(s *server, args ...string) (string, error) {
		line := append([]string{"--port", strconv.Itoa(s.port), "--requirepass", "s3cret", "--do"}, args...)
		out, err := exec.Command(porttest.Program(t), line...).CombinedOutput()
		return string(out), err
	}
	for _, s := range all {
		s.start(releasetest.Program(t, oneVoter), m.flags(all)...)
	}
	for _, s := range all {
		awaitReady(s)
	}
	for policy, differs := range map[string]bool{"allkeys-lfu": false, "volatile-lru": true} {
		out, err := do(all[2], "CONFIG", "SET", "maxmemory-policy", policy)
		require.NoError(t, err, out)
		out = all[0].checked(m.flags(all)...)
		assert.Equal(t, differs, strings.Contains(out, note), out)
		assert.NotContains(t, out, "changed in 2.0.0: this cluster")
	}
}
