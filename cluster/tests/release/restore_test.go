package release

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/persist/datadir"
)

// says runs commands that "; " separates, and returns the reply to the last one. In a word, + stands for a blank.
func (s *server) says(commands string) (reply string) {
	c := s.client()
	defer c.Close()
	for line := range strings.SplitSeq(commands, "; ") {
		v, err := c.Do(arguments(line)...)
		require.NoError(s.t, err, line)
		reply = v.String()
	}
	return reply
}

// request sends a request to the HTTP port, which must succeed, and returns the body of the response.
func (s *server) request(method, path string, body []byte) []byte {
	r, err := http.NewRequest(method, "http://"+porttest.Address(s.web)+path, bytes.NewReader(body))
	require.NoError(s.t, err)
	r.SetBasicAuth("default", "any")
	r.Close = true
	response, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, response.StatusCode, "%s", body)
	return body
}

// restart stops the server if it runs, and starts this version.
func (s *server) restart(settings ...string) {
	s.stop(syscall.SIGTERM)
	s.start(porttest.Program(s.t), append([]string{"--save", ""}, settings...)...)
	awaitReady(s)
}

func (s *server) putDump(file []byte) {
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, "dump.rdb"), file, 0o600))
}

// endLog stops the server, and deletes the log but not its definitions.
func (s *server) endLog() {
	s.stop(syscall.SIGTERM)
	for _, name := range []string{datadir.Super, datadir.Log, datadir.Snap} {
		require.NoError(s.t, os.RemoveAll(filepath.Join(s.dir, name)))
	}
}

const define = "FUNCTION LOAD #!lua+name=lib\nredis.register_function('f',function()+return+7+end); " +
	"FT.CREATE books PREFIX 1 book: SCHEMA title TEXT"

func TestABackupHasTheSameResultOnEachWayIn(t *testing.T) {
	simtest.Slow(t)
	source := newServers(t, t.TempDir(), 1)[0] // of the backup, and then the origin
	source.restart()
	source.says(define + "; HSET book:1 title tea; SET ttl v PXAT 7000000000000; RPUSH read:list a b; " +
		"ZADD read:sorted 1.5 m; SADD read:set 2 1; HSETEX read:hash PXAT 7000000000000 FIELDS 1 f v; " +
		"MSET through:1 old behind:1 old follow:1 old; RPUSH through:2 old; HSET behind:2 f old; " +
		"SELECT 3; SET through:1 three")
	backup := source.request(http.MethodGet, "/api/backup", nil)
	var origins []string
	for _, line := range []string{"read:* %s", "through:* %s write through", "behind:* %s write behind",
		"follow:* %s follow yes"} {
		origins = append(origins, strings.Fields(fmt.Sprintf("--origin "+line, "redis://"+source.address()))...)
		origins = append(origins, "timeout", "1m")
	}
	for _, way := range []struct {
		name, mode string
		uploads    bool
	}{
		{"start", "--appendonly", false},
		{"takeover by a replicated cluster", "--replicated", false},
		{"takeover by a sharded cluster", "--cluster", false},
		{"upload to a standalone server", "--appendonly", true},
		{"upload to a replicated cluster", "--replicated", true},
		{"upload to a sharded cluster", "--cluster", true},
	} {
		t.Run(way.name, func(t *testing.T) {
			source.says("MSET through:1 new behind:1 new follow:1 new; DEL through:2 behind:2")
			s := newServers(t, t.TempDir(), 1)[0]
			if !way.uploads {
				s.putDump(backup)
			}
			s.restart(append([]string{way.mode, "yes"}, origins...)...)
			s.awaitText([]string{"SELECT", "3"}, "OK")
			if way.uploads {
				assert.Regexp(t, "^restored 7 keys\nskipped 5 keys", string(s.request(http.MethodPut, "/api/restore", backup)))
			}
			require.Equal(t, ":0", s.says("ORIGIN WAIT 60000"))
			assert.Equal(t, `["new" "new" "new"]`, source.says("MGET through:1 behind:1 follow:1"))
			assert.Equal(t, ":0", source.says("EXISTS through:2 behind:2"))
			for _, question := range []string{
				"PEXPIRETIME ttl", "SELECT 3; GET through:1", "FCALL f 0", "FT.SEARCH books tea", "LRANGE read:list 0 -1",
				"ZSCORE read:sorted m", "SMEMBERS read:set", "HPEXPIRETIME read:hash FIELDS 1 f",
				"GET through:1", "GET behind:1", "GET follow:1", "LLEN through:2", "HLEN behind:2",
			} {
				assert.Equal(t, source.says(question), s.says(question), question)
			}
		})
	}
}

func TestDeletedDefinitionsDoNotReturnWithANewLog(t *testing.T) {
	simtest.Slow(t)
	s := newServers(t, t.TempDir(), 1)[0]
	s.restart("--appendonly", "yes")
	s.says(define + "; SAVE")
	s.endLog()
	s.restart()
	s.says("FUNCTION DELETE lib; FT.DROPINDEX books; SAVE")
	for range 2 { // with the new log, and when it is complete
		s.restart("--appendonly", "yes")
		assert.Equal(t, "[][]", s.says("FUNCTION LIST")+s.says("FT._LIST"))
	}
}

func TestABackupBesideALogIsNotIgnored(t *testing.T) {
	simtest.Slow(t)
	all := newServers(t, t.TempDir(), 2)
	s, other := all[0], all[1]
	s.restart("--appendonly", "yes")
	other.restart("--appendonly", "yes")
	other.says(define + "; SET k 1")
	s.putDump(other.request(http.MethodGet, "/api/backup", nil))
	s.stop(syscall.SIGTERM)
	for _, flags := range [][]string{{"--check"}, {"--port", "0"}} {
		out, err := exec.Command(porttest.Program(t), append(flags, "--dir", s.dir)...).CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(out), "dump.rdb is a backup")
	}
	s.endLog()
	for _, want := range []string{":2", ":3"} { // the backup with which the log began may stay
		s.restart("--appendonly", "yes")
		assert.Equal(t, want, s.says("INCR k"))
	}
}

func TestAServerStartsBesideItsOwnBackup(t *testing.T) {
	simtest.Slow(t)
	for _, mode := range []string{"--appendonly", "--replicated", "--cluster"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			s := newServers(t, t.TempDir(), 1)[0]
			s.restart(mode, "yes")
			s.says(define + "; SET k before")
			s.putDump(s.request(http.MethodGet, "/api/backup", nil))
			s.says("SET k after")
			s.stop(syscall.SIGKILL)
			out, err := exec.Command(porttest.Program(t), "--check", "--dir", s.dir).CombinedOutput()
			require.NoError(t, err, "%s", out)
			assert.Contains(t, string(out), "dump.rdb is an earlier backup")
			s.restart(mode, "yes")
			assert.Equal(t, `"after"`, s.says("GET k"))
		})
	}
}

func TestASaveKeepsTheFileOfAnotherServer(t *testing.T) {
	simtest.Slow(t)
	all := newServers(t, t.TempDir(), 2)
	first, second := all[0], all[1]
	second.dir = first.dir
	first.restart()
	second.restart()
	first.says("SET k first; SAVE")
	second.says("SET k second; SAVE; SET k again; SAVE")
	first.restart("--dbfilename", "dump.rdb"+datadir.OtherSuffix)
	assert.Equal(t, `"first"`, first.says("GET k"))
}
