//go:build processes

package processes

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// TestProcessesBackupOfDocuments restores a backup with documents, filters and an index at other nodes, and starts a new cluster with it.
func TestProcessesBackupOfDocuments(t *testing.T) {
	const keys = 40
	asker := func(s *servers) func(args ...string) resp.Value {
		c := newClient(s, 0)
		t.Cleanup(c.close)
		return func(args ...string) (v resp.Value) {
			s.await(func() bool {
				var err error
				v, _, err = c.ask(c.at, args...)
				if fields := strings.Fields(v.Err()); len(fields) == 3 && fields[0] == "MOVED" {
					v, _, err = c.ask(fields[2], args...)
				}
				return err == nil && v.Err() == ""
			}, "no reply to %s", args[0])
			return v
		}
	}
	check := func(s *servers) {
		ask := asker(s)
		for i := range keys {
			n := strconv.Itoa(i)
			assert.Equal(t, `{"n":`+n+`}`, string(ask("JSON.GET", "doc:"+n).Text))
			assert.EqualValues(t, 1, ask("BF.EXISTS", "filter:"+n, n).Int)
		}
		assert.EqualValues(t, keys-10, ask("FT.SEARCH", "numbers", "@n:[10 +inf]", "NOCONTENT").List[0].Int)
	}
	s := startServers(t, 3)
	ask := asker(s)
	ask("FT.CREATE", "numbers", "ON", "JSON", "PREFIX", "1", "doc:", "SCHEMA", "$.n", "AS", "n", "NUMERIC")
	for i := range keys {
		n := strconv.Itoa(i)
		ask("JSON.SET", "doc:"+n, "$", `{"n":`+n+`}`)
		ask("BF.ADD", "filter:"+n, n)
	}
	file := s.get(1, "/api/backup")
	for _, a := range s.addresses {
		s.order(a, "FLUSHALL")
	}
	require.Empty(t, ask("FT._LIST").List)
	assert.Regexp(t, `^restored \d+ keys`, s.restore(2, file))
	check(s)
	assert.Contains(t, s.restore(0, file), "exists here already")
	for i := range s.procs {
		s.kill(i)
	}

	started := newServers(t, 3)
	require.NoError(t, os.WriteFile(filepath.Join(started.home(2), "dump.rdb"), file, 0o600))
	started.join(3)
	check(started)
}

func TestProcessesBackupHasWhatAnotherNodeHasJustDefined(t *testing.T) {
	s := startServers(t, 3)
	backups := map[string]func(node int) []byte{
		"http": func(node int) []byte { return s.get(node, "/api/backup") },
		"sync": func(node int) []byte { // as redis-cli --rdb does
			c, err := net.Dial("tcp", s.addresses[node])
			require.NoError(t, err)
			defer c.Close()
			_, err = io.WriteString(c, "SYNC\r\n")
			require.NoError(t, err)
			file, err := io.ReadAll(c)
			require.NoError(t, err)
			return file
		},
	}
	for way, backup := range backups {
		for i := range 12 { // all six pairs of nodes, twice
			name, from, other := way+"_"+strconv.Itoa(i)+"_", i%3, (i+1+i/3%2)%3
			if i < 6 {
				s.order(s.addresses[from], "FT.CREATE", name, "SCHEMA", "n", "NUMERIC")
			} else {
				textOf(s.addresses[from], "FUNCTION", "LOAD", "#!lua name="+name+"\nredis.register_function('"+name+"', function() end)")
			}
			assert.True(t, bytes.Contains(backup(other), []byte(name)), name)
		}
	}
}
