//go:build processes

package processes

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/replica"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
	"duva/resp"
	"duva/resp/proctest"
)

// These drills follow the sections of recover.md.

func TestProcessesRecoverFromALostMajority(t *testing.T) {
	inRecoveryModes(t, "replicated sharded split", func(t *testing.T, mode string, s *servers) {
		shards := s.shardsInBackup()
		s.awaitCopies(2)
		s.kill(0)
		s.kill(1)
		s.await(func() bool { return strings.Contains(s.reply(2, "HEALTH", "FINDINGS"), "recover.md") },
			"no finding points to the manual")
		_, err := proctest.Ask(s.addresses[2], "CLUSTER", "FORGET", s.addresses[0])
		assert.ErrorContains(t, err, "see recover.md")
		s.kill(2)

		assert.Contains(t, s.recoverFrom(0, s.home(2)), "Saved "+strconv.Itoa(drillDocuments+3)+" keys")
		next := startInMode(t, mode, "--restore-from", s.recovered())
		assert.Equal(t, shards, next.shardsInBackup())
		next.checkDrill()
	})
}

func TestProcessesRecoverFromAFlush(t *testing.T) {
	inRecoveryModes(t, "standalone replicated sharded", func(t *testing.T, mode string, s *servers) {
		s.snapshotBallast()
		s.reply(0, "SET", "{pair}a", "odd")
		s.reply(0, "EVAL", "return redis.call('SET', KEYS[1], 'odd')", "1", "{pair}b")
		pause(2 * time.Millisecond)
		s.order(s.addresses[0], "FLUSHALL")
		s.order(s.addresses[0], "SET", "after", "flush")
		s.await(func() bool { return s.keptSnapshots() > 0 }, "no snapshot is kept")
		s.killTogether()

		report := s.recoverFrom(0, s.homes()...)
		assert.Contains(t, report, "Saved 1 keys")
		until := append(s.homes(), "--until", submatch(t, `flush deleted keys at (\S+Z)`, report))
		s.recoverFrom(0, until...)
		next := startInMode(t, mode, "--restore-from", s.recovered())
		assert.Equal(t, "1", next.reply(0, "DEL", "ballast"))
		assert.Equal(t, "odd", next.reply(0, "GET", "{pair}a"))
		next.checkDrill()
		next.killTogether()

		if mode == "standalone" {
			s.respawn()
			s.awaitReady(0)
		} else {
			s.startTogether()
		}
		assert.NotZero(t, s.keptSnapshots())
		s.rewrite()
		s.await(func() bool { return s.keptSnapshots() == 0 }, "BGREWRITEAOF leaves the old snapshot")
	})
}

func TestProcessesRecoverAStagingCopy(t *testing.T) {
	inRecoveryModes(t, "replicated", func(t *testing.T, mode string, s *servers) {
		s.awaitCopies(2)
		copied := t.TempDir()
		s.procs[2].Signal(syscall.SIGSTOP) // as a snapshot of its disk would show it
		require.NoError(t, os.CopyFS(copied, os.DirFS(s.home(2))))
		s.procs[2].Signal(syscall.SIGCONT)

		s.recoverFrom(0, copied)
		staging := startInMode(t, mode, "--restore-from", s.recovered())
		staging.checkDrill()
		staging.order(staging.addresses[0], "FLUSHALL")
		s.checkDrill()
	})
}

func TestProcessesRecoverFromAFatalEntry(t *testing.T) {
	inRecoveryModes(t, "standalone", func(t *testing.T, mode string, s *servers) {
		s.kill(0)
		pause(2 * time.Millisecond)
		appendFatalEntry(t, s.home(0))
		var log []byte
		for range 2 {
			var err error
			log, err = exec.Command(s.bin, "--port", "0", "--dir", s.home(0)).CombinedOutput()
			require.Error(t, err)
		}
		assert.Contains(t, string(log), "commands=DEL")
		assert.Contains(t, s.recoverFrom(4, s.home(0)), "cannot be applied")

		s.recoverFrom(0, strings.Fields(submatch(t, `duva --recover \S+ --from (.*)"`, string(log)))...)
		startInMode(t, mode, "--restore-from", s.recovered()).checkDrill()
	})
}

// appendFatalEntry adds an entry that causes a panic to the log of a standalone server.
func appendFatalEntry(t *testing.T, dir string) {
	appendEntry(t, dir, []string{"del", "session"}, []string{"nosuchcommand"})
}

// appendEntry adds an entry to the log of a standalone server.
func appendEntry(t *testing.T, dir string, commands ...[]string) {
	log, _, err := replica.Open(vfs.OS(dir), persist.Options{Seed: 1})
	require.NoError(t, err)
	data := append(binary.LittleEndian.AppendUint64(nil, uint64(time.Now().UnixMilli())), "entry id"...)
	for _, args := range commands {
		data = resp.AppendCommandString(data, args...)
	}
	state := log.State(log.Groups()[0])
	h := state.Hard
	h.Last++
	e := raft.Entry{Index: raft.Index(h.Last), Term: raft.Term(h.Term), Kind: raft.Command, Sum: replica.Sum(data)}
	h.Chain = raft.NextChain(h.Chain, &e)
	log.Append(&persist.Save{Group: state.Group, Hard: h,
		Entries: []persist.Entry{{Index: h.Last, Term: h.Term, Sum: e.Sum, Kind: persist.Command, Data: data}}})
	require.NoError(t, log.Flush())
	require.NoError(t, log.Close("the entry is written"))
}

// inRecoveryModes runs a drill with servers that have all that checkDrill expects.
func inRecoveryModes(t *testing.T, modes string, drill func(t *testing.T, mode string, s *servers)) {
	t.Parallel()
	for mode := range strings.FieldsSeq(modes) {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			s := startInMode(t, mode)
			s.order(s.addresses[0], "MSET", "{pair}a", "0", "{pair}b", "0")
			if mode == "split" {
				s.order(s.addresses[0], "CLUSTER", "SPLIT", "FORCE")
				s.await(func() bool { return s.shardsInBackup() == 3 }, "the shard does not split")
			}
			s.fillDrill()
			drill(t, mode, s)
		})
	}
}

// startInMode starts servers with empty directories. Their settings have what the files of that mode lack.
func startInMode(t *testing.T, mode string, settings ...string) *servers {
	if mode == "standalone" {
		return startStandalone(t, append(settings, "--appendonly", "yes", "--maxmemory-policy", "volatile-ttl",
			"--user", "app on >"+drillPassword+" ~doc:* +@read")...)
	}
	s := newServers(t, 3)
	s.settings = []string{"--replicated"}
	if mode == "sharded" {
		s.settings = []string{"--shards", "3", "--maxmemory-policy", "volatile-ttl"}
	}
	s.setUp(func() { s.startTogether(settings...) })
	return s
}

// respawn starts a standalone server again.
func (s *servers) respawn() {
	port := func(address string) string { return address[strings.LastIndex(address, ":")+1:] }
	s.procs[0] = s.spawn(0, []string{s.bin, "--port", port(s.addresses[0]), "--http-port", port(s.web[0]),
		"--dir", s.home(0), "--logfile", "messages"})
}

// awaitCopies waits until a server has all keys and definitions of fillDrill itself.
func (s *servers) awaitCopies(i int) {
	s.awaitReplicas()
	s.await(func() bool {
		_, err := proctest.Ask(s.addresses[i], "SAVE")
		file, _ := os.ReadFile(filepath.Join(s.home(i), "dump.rdb"))
		text := string(file)
		return err == nil && strings.Contains(text, "name=lib") && strings.Contains(text, "session") &&
			len(regexp.MustCompile(`doc:\d`).FindAllString(text, -1)) == drillDocuments
	}, "server %d does not get all keys", i)
}

// rewrite lets each server replace its log by snapshots.
func (s *servers) rewrite() {
	for i := range s.procs {
		s.reply(i, "BGREWRITEAOF")
		s.await(func() bool { return strings.Contains(s.reply(i, "INFO", "persistence"), "aof_rewrite_in_progress:0") },
			"BGREWRITEAOF does not end")
	}
}

// snapshotBallast stores a key whose deletion makes the servers replace their snapshots, and waits until these have it.
func (s *servers) snapshotBallast() {
	s.reply(0, "SETRANGE", "ballast", "12000000", "x")
	s.rewrite()
}

func (s *servers) keptSnapshots() int {
	kept, err := filepath.Glob(filepath.Join(s.dir, "*", "snap", "*", "*.kept"))
	require.NoError(s.t, err)
	return len(kept)
}

func (s *servers) homes() (all []string) {
	for i := range s.procs {
		all = append(all, s.home(i))
	}
	return all
}

func (s *servers) recovered() string { return filepath.Join(s.dir, "all.rdb") }

// recoverFrom runs --recover with the words after --from, checks its exit status, and returns its output.
func (s *servers) recoverFrom(status int, args ...string) string {
	s.t.Helper()
	cmd := exec.Command(s.bin, append([]string{"--recover", s.recovered(), "--from"}, args...)...)
	out, _ := cmd.CombinedOutput()
	require.Equal(s.t, status, cmd.ProcessState.ExitCode(), "%s", out)
	return string(out)
}

func submatch(t testing.TB, pattern, text string) string {
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	require.NotNil(t, found, "no %s in %s", pattern, text)
	return found[1]
}
