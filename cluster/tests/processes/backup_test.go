//go:build processes

package processes

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/testnode"
	"duva/persist/rdb"
	"duva/resp/redistest"
)

// TestProcessesBackup takes a backup of four servers, none of which has all keys, while clients write. Then redis-server and new
// clusters of one, three and five servers load it, and a running cluster restores it.
func TestProcessesBackup(t *testing.T) {
	s := newServers(t, 4)
	s.settings = testnode.RecommendedFlags() // these servers learn their dictionaries
	s.form(4)
	s.fill(5) // so that a cut takes some time
	s.await(func() bool { return field(s.reply(1, "INFO", "duva"), "compressed_values") > 0 }, "nothing is compressed")
	l := startLoad(s, *rate)
	l.awaitProgress()
	before := l.written()
	file := s.get(1, "/api/backup")
	l.end()
	after := l.written()

	keys := keysOf(t, file)
	saved, total := make([]int, len(l.writers)), 0
	for i, w := range l.writers {
		for keys[w.key(saved[i])] {
			saved[i]++
		}
		assert.GreaterOrEqual(t, saved[i], before[i], "the backup lacks writes that were acknowledged before")
		assert.LessOrEqual(t, saved[i], after[i]+1)
		total += saved[i]
	}
	written := 0
	for key := range keys {
		if strings.Contains(key, "load") {
			written++
		}
	}
	assert.Equal(t, total, written, "each shard must be as it was at one moment: a client's later key is in the backup, and an earlier one is not")
	t.Logf("the backup has %d bytes and %d of %d writes", len(file), total, l.read(s, after))
	s.checkBundle()
	for i := range s.procs {
		s.kill(i)
	}

	assert.Equal(t, strconv.Itoa(len(keys)), redisLoads(t, file))
	for _, n := range []int{1, 3, 5} {
		restored := newServers(t, n)
		if n == 3 {
			restored.settings = s.settings
		}
		require.NoError(t, os.WriteFile(filepath.Join(restored.home(n-1), "dump.rdb"), file, 0o600))
		restored.join(n)
		assert.Equal(t, total, l.read(restored, saved), "%d servers", n)
		if n == 3 {
			for _, a := range restored.addresses {
				restored.order(a, "FLUSHALL")
			}
			answer := restored.restore(1, file)
			assert.Equal(t, fmt.Sprintf("restored %d keys\n", len(keys)), answer)
			assert.Equal(t, total, l.read(restored, saved))
		}
		for i := range n {
			restored.kill(i)
		}
	}
}

// checkBundle looks for the files of each server in the bundle that one of them sends.
func (s *servers) checkBundle() {
	file := s.get(2, "/api/bundle")
	bundle, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	require.NoError(s.t, err)
	var names []string
	for _, f := range bundle.File {
		names = append(names, f.Name)
	}
	for _, a := range s.addresses {
		for _, name := range []string{"info.txt", "cluster.txt", "log.txt", "cpu.pprof"} {
			assert.Contains(s.t, names, strings.ReplaceAll(a, ":", "-")+"/"+name)
		}
	}
}

// get returns the file that a server sends.
func (s *servers) get(from int, path string) []byte {
	reply, err := http.Get("http://" + s.web[from] + path)
	require.NoError(s.t, err)
	defer reply.Body.Close()
	file, err := io.ReadAll(reply.Body)
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, reply.StatusCode, "%.1000s", file)
	return file
}

// restore sends a backup to a server, and returns the answer.
func (s *servers) restore(to int, file []byte) string {
	r, err := http.NewRequest(http.MethodPut, "http://"+s.web[to]+"/api/restore", bytes.NewReader(file))
	require.NoError(s.t, err)
	r.SetBasicAuth("default", "any")
	reply, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	require.NoError(s.t, err)
	return string(text)
}

func keysOf(t *testing.T, file []byte) map[string]bool {
	keys := map[string]bool{}
	for r := rdb.NewReader(bytes.NewReader(file), rdb.Options{Size: int64(len(file))}); ; {
		e, err := r.Next()
		require.NoError(t, err)
		switch e.Kind {
		case rdb.KindItem:
			keys[string(e.Key)] = true
		case rdb.KindEnd:
			return keys
		}
	}
}

// redisLoads starts redis-server with a dump, and returns its number of keys.
func redisLoads(t *testing.T, file []byte) (size string) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o600))
	return strconv.FormatInt(redistest.Start(t, "--dir", dir).Value("DBSIZE").Int, 10)
}
