//go:build processes

package processes

import (
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

var restoreLimit = flag.Int("restore.mb", 100, "maxmemory of each server in BenchmarkRestore, in MB")

// reply sends a command to a server until it is no error, and returns the words of the reply.
func (s *servers) reply(i int, args ...string) (text string) {
	s.t.Helper()
	s.until(func() error {
		v, err := proctest.Ask(s.addresses[i], args...)
		text = wordsOf(v)
		return err
	})
	return text
}

func wordsOf(v resp.Value) string {
	var words []string
	for _, element := range v.List {
		words = append(words, wordsOf(element))
	}
	if words == nil && v.Text == nil {
		return strconv.FormatInt(v.Int, 10)
	}
	return string(v.Text) + strings.Join(words, " ")
}

// awaitFinding waits until the findings of a server contain a text, and returns them.
func (s *servers) awaitFinding(i int, text string) (all string) {
	s.t.Helper()
	s.await(func() bool {
		all = s.reply(i, "HEALTH", "FINDINGS")
		return strings.Contains(all, text)
	}, "no finding of server %d says %q", i, text)
	return all
}

// savedKeys returns the path of an RDB file whose keys, a multiple of 100, were created by a command with a value.
func savedKeys(t testing.TB, command string, keys, size int) string {
	s, value := startStandalone(t, "--save", ""), make([]byte, size)
	defer s.kill(0)
	rand.Read(value)
	p := newPiper(t, s.addresses...)
	for first := 0; first < keys; first += 100 {
		var commands [][]string
		for i := range 100 {
			commands = append(commands, []string{command, "k" + strconv.Itoa(first+i), string(value)})
		}
		p.run(commands)
	}
	s.order(s.addresses[0], "SAVE")
	return filepath.Join(s.home(0), "dump.rdb")
}

// startRestoring starts new servers that keep their settings for a restart, and does not wait for them.
func startRestoring(t testing.TB, n int, settings ...string) *servers {
	s := newServers(t, n)
	s.settings = append(settings, "--join", strings.Join(s.addresses, ","), "--redirect", "forward")
	for i := range n {
		s.start(i)
	}
	return s
}

// checkPeaks checks the manual's rule for memory, and returns the highest peak of a server in MB.
func (s *servers) checkPeaks(maxMemoryMB int) (most float64) {
	for _, p := range s.procs {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid()))
		require.NoError(s.t, err)
		most = max(most, field(string(status), "VmHWM")/1024)
	}
	assert.LessOrEqual(s.t, most, 1.4*float64(maxMemoryMB)+50)
	return most
}

func TestProcessesTakeOverMoreThanOneNodeHolds(t *testing.T) {
	t.Parallel()
	s := newServers(t, 4)
	require.NoError(t, os.Rename(savedKeys(t, "SET", 3000, 20_000), filepath.Join(s.home(2), "dump.rdb")))
	s.startTogether("--replication-factor", "1", "--maxmemory", "24mb", "--maxmemory-policy", "allkeys-lru")
	assert.Equal(t, "3000", s.reply(0, "DBSIZE"))
	s.checkPeaks(24)
}

func TestProcessesSayHowManyRestoredKeysWereEvicted(t *testing.T) {
	t.Parallel()
	file := savedKeys(t, "SET", 600, 20_000)
	settings := []string{"--restore-from", file, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru"}
	alone, s := startStandalone(t, settings...), startRestoring(t, 3, append(settings, "--replicated")...)
	assert.Regexp(t, `of 600 keys were evicted.* about 1\dmb`, alone.awaitFinding(0, "restore-incomplete"))
	for i := range s.procs {
		assert.Regexp(t, `[23]\d\d of 600 keys were evicted.* about [12]\dmb`, s.awaitFinding(i, "restore-incomplete"))
	}
}

// A lack of memory holds the restore in the middle.
func TestProcessesServeNoPartOfARestore(t *testing.T) {
	t.Parallel()
	backups := t.TempDir()
	s := startRestoring(t, 3, "--replicated", "--restore-from", savedKeys(t, "RPUSH", 600, 20_000),
		"--maxmemory", "8mb", "--backup-to", backups, "--backup-every", "1")
	checkClosed := func() {
		for i, address := range s.addresses {
			assert.Regexp(t, `of 600 keys, and each node needs a maxmemory of about`, s.awaitFinding(i, "memory has run out"))
			assert.Contains(t, s.reply(i, "INFO", "persistence"), "\nloading:1")
			for _, command := range []string{"LLEN k1", "MSET a 1 b 2", "DBSIZE", "FLUSHALL", "SAVE", "EVAL return 0"} {
				_, err := proctest.Ask(address, strings.Fields(command)...)
				assert.ErrorContains(t, err, "LOADING", command)
			}
		}
		assert.Equal(t, []int{0, 0, 0}, s.timesLogged("Ready to accept"))
		files, err := os.ReadDir(backups)
		require.NoError(t, err)
		assert.Empty(t, files)
	}
	checkClosed()
	first := slices.Index(s.timesLogged("backup fetched"), 1)
	s.killTogether()
	attempts := s.timesLogged("restoring the keys")[first]
	for i := range s.procs {
		s.start(i)
	}
	s.await(func() bool { return s.timesLogged("restoring the keys")[first] > attempts }, "no attempt follows a kill")
	checkClosed()

	s.kill(first)
	require.NoError(t, os.RemoveAll(s.home(first)))
	require.NoError(t, os.Mkdir(s.home(first), 0o700))
	s.settings = append(s.settings, "--maxmemory", "64mb")
	s.start(first)
	for _, address := range s.addresses {
		s.order(address, "CONFIG", "SET", "maxmemory", "64mb")
	}
	const elements = "local n = 0 for i = 0, 599 do n = n + redis.call('LLEN', 'k' .. i) end return n"
	assert.Equal(t, "600", s.reply(first, "EVAL", elements, "0"))

	s.order(s.addresses[0], "SET", "k1", "new")
	s.killTogether()
	s.startTogether()
	assert.Equal(t, "new", s.reply(0, "GET", "k1"), "a complete restore must not begin again")
}

// BenchmarkRestore lets six sharded servers restore 1.5 times the maxmemory of one, in values of 1,000 bytes.
func BenchmarkRestore(b *testing.B) {
	keys := *restoreLimit * 1500
	*proctest.Patience += time.Duration(*restoreLimit) * time.Second
	file := savedKeys(b, "SET", keys, 1000)
	for b.Loop() {
		s := startRestoring(b, 6, "--restore-from", file, "--maxmemory", strconv.Itoa(*restoreLimit)+"mb")
		s.await(func() bool { return slices.Max(s.timesLogged("restoring the keys")) > 0 }, "the restore does not begin")
		began := time.Now()
		s.awaitReady(0)
		b.ReportMetric(time.Since(began).Seconds(), "s-for-keys")
		require.Equal(b, strconv.Itoa(keys), s.reply(0, "DBSIZE"))
		b.ReportMetric(s.checkPeaks(*restoreLimit), "peak-MB")
		b.ReportMetric(float64(slices.Max(s.timesLogged("restoring the keys"))), "attempts")
		s.killTogether()
	}
}
