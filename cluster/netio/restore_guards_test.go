package netio

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

const smallLibrary = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"

// backupAfter returns the backup of a new server that has run some commands.
func backupAfter(t *testing.T, commands ...[]string) string {
	n := startNode(t, "tcp")
	for _, args := range commands {
		require.NotEqual(t, byte('-'), n.ask(args...)[0], args)
	}
	_, file := startHTTP(t, n).get("/api/backup")
	return file
}

// restrictDefault gives the user default some rules, and the test's own connection another user with all rights.
func (n *testNode) restrictDefault(rules string) {
	n.ask("ACL", "SETUSER", "root", "on", ">p", "~*", "&*", "+@all")
	n.ask("AUTH", "root", "p")
	require.Equal(n.t, "+OK\r\n", n.ask(strings.Fields("ACL SETUSER default reset on nopass "+rules)...))
}

// importFrom starts a source, and returns the command that imports it.
func importFrom(t *testing.T, dump, stream string) []string {
	s, l := &pausedSource{dump: dump, stream: stream, replica: make(chan net.Conn, 1)}, listenAnywhere(t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	return []string{"IMPORT", "FROM", host, port}
}

func TestARestoreNeedsTheRightsForAllThatItCreates(t *testing.T) {
	set := []string{"SET", "k", "v"}
	keys, library := backupAfter(t, set), backupAfter(t, set, []string{"FUNCTION", "LOAD", smallLibrary})
	index := backupAfter(t, set, []string{"FT.CREATE", "i", "SCHEMA", "t", "TEXT"})
	for _, tt := range []struct {
		rules, file, query string
		want               int
	}{
		{"~* +del +lastsave", keys, "", http.StatusForbidden},
		{"~k* +@all", keys, "", http.StatusForbidden},
		{"%R~* +@all", keys, "", http.StatusForbidden},
		{"~* +@all db=0", keys, "", http.StatusForbidden},
		{"~* +restore +lastsave", keys, "?replace", http.StatusOK},
		{"~* +@all -function|load", library, "", http.StatusForbidden},
		{"~* +@all -ft.create", library, "", http.StatusOK},
		{"~* +@all -ft.create", index, "", http.StatusForbidden},
		{"~* +@all -ft.dropindex", index, "?replace", http.StatusForbidden},
		{"~* +@all -ft.dropindex", index, "", http.StatusOK},
	} {
		n := startNode(t, "tcp", "--dir", t.TempDir())
		n.restrictDefault(tt.rules)
		status, text := startHTTP(t, n).put("/api/restore"+tt.query, tt.file)
		assert.Equal(t, tt.want, status, "%s: %s", tt.rules, text)
		assert.Equal(t, tt.want == http.StatusOK, n.ask("DBSIZE") == ":1\r\n", tt.rules)
	}
}

func TestAnImportKeepsToTheRightsOfItsUser(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	stream := request("FUNCTION", "LOAD", smallLibrary) + request("PUBLISH", "news", "x") + request("INCR", "k")
	begin := importFrom(t, dumpWith(t, rdb.Header{}, "1"), stream)
	n.restrictDefault("~app:* +@all")
	require.Contains(t, n.dial().do(begin...), "-NOPERM")
	n.restrictDefault("~* +import +restore")
	require.Equal(t, "+OK\r\n", n.dial().do(begin...))
	n.log.wait(t, "import follows")
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "function|load (NOPERM) 1")
	assert.Equal(t, bulk("2"), n.ask("GET", "k"))
	assert.Equal(t, "*0\r\n", n.ask("FUNCTION", "LIST"))
	assert.NotContains(t, n.ask("INFO", "commandstats"), "publish")
}

func TestABundleNeedsTheRightsForItsReplies(t *testing.T) {
	n := startNode(t, "tcp")
	n.restrictDefault("+@all -slowlog|get")
	status, _ := startHTTP(t, n).get("/api/bundle")
	assert.Equal(t, http.StatusForbidden, status)
}

func TestARestoreReplacesOnlyIfItsQuerySaysSo(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	w := startHTTP(t, n)
	for want, queries := range map[int]string{
		http.StatusOK:         "replace replace= replace=True replace=1 replace=y",
		http.StatusConflict:   "replace=false replace=False replace=0 replace=no",
		http.StatusBadRequest: "replace=never replace&replace=false replace&dry-run",
	} {
		for query := range strings.FieldsSeq(queries) {
			n.ask("SET", "k", "new")
			status, _ := w.put("/api/restore?"+query, dumpWith(t, rdb.Header{}, "old"))
			assert.Equal(t, want, status, query)
			assert.Equal(t, want == http.StatusOK, n.ask("GET", "k") == bulk("old"), query)
		}
	}
}

// startBeforeOrigin starts a server that writes the keys k* through to another one, in which k and k2 are "new".
func startBeforeOrigin(t *testing.T) (n, origin *testNode) {
	origin = startNode(t, "tcp")
	origin.ask("MSET", "k", "new", "k2", "new")
	return startNode(t, "tcp", "--dir", t.TempDir(),
		"--origin", "k*", "redis://"+origin.addr.String(), "write", "through", "timeout", "1m"), origin
}

func TestAnImportLeavesTheOriginAlone(t *testing.T) {
	n, origin := startBeforeOrigin(t)
	stream := request("MSET", "a", "1", "b", "1", "k", "old") + request("DEL", "k2", "b")
	n.ask(append(importFrom(t, dumpWith(t, rdb.Header{}, "old"), stream), "REPLACE")...)
	n.log.wait(t, "import follows")
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), bulk("keys_left_to_origins")+":1\r\n")
	assert.Contains(t, n.ask("IMPORT", "STATUS"), "writes_left_to_origins:2")
	assert.Equal(t, request("new", "new"), origin.ask("MGET", "k", "k2"))
	assert.Equal(t, request("a"), n.ask("KEYS", "*"))
}

func TestAFailedRestoreDeletesNothingInTheOrigin(t *testing.T) {
	n, origin := startBeforeOrigin(t)
	n.ask("CONFIG", "SET", "maxmemory", "1", "maxmemory-policy", "noeviction")
	_, text := startHTTP(t, n).put("/api/restore", backupAfter(t, []string{"MSET", "k", "old", "a", "1"}))
	assert.Contains(t, text, "deleted again")
	assert.Equal(t, bulk("new"), origin.ask("GET", "k"))
}
