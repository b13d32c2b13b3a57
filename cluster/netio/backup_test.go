package netio

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/persist/rdb"
)

// readBackup returns the items and the fields of a backup. Fields with the same name follow each other.
func readBackup(file string) (items map[string]string, fields map[string][]string, err error) {
	items, fields = map[string]string{}, map[string][]string{}
	for r := rdb.NewReader(strings.NewReader(file), rdb.Options{Size: int64(len(file))}); ; {
		e, err := r.Next()
		if err != nil || e.Kind == rdb.KindEnd {
			return items, fields, err
		}
		switch e.Kind {
		case rdb.KindItem:
			items[strconv.Itoa(e.DB)+":"+string(e.Key)] = string(e.Value)
		case rdb.KindAux:
			fields[string(e.Key)] = append(fields[string(e.Key)], string(e.Value))
		}
	}
}

func TestABackupIsOneCompleteDump(t *testing.T) {
	n := startNode(t, "tcp")
	want := map[string]string{}
	n.ask("SELECT", "3")
	for i := range 1000 {
		key := fmt.Sprint("k", i)
		want["3:"+key] = strings.Repeat(key, i)
		n.ask("SET", key, want["3:"+key])
	}
	status, file := startHTTP(t, n).get("/api/backup")
	require.Equal(t, http.StatusOK, status, file)
	items, fields, err := readBackup(file)
	require.NoError(t, err)
	assert.Equal(t, want, items)
	assert.Equal(t, []string{"all"}, fields["duva-shard"])
	assert.Len(t, fields["duva-time"], 1)
	for _, size := range []int{1, 100, len(file) / 2, len(file) - 8, len(file) - 1} {
		_, _, err := readBackup(file[:size])
		assert.Error(t, err, "%d of %d bytes", size, len(file))
	}
}

func TestABackupNeedsAPassword(t *testing.T) {
	n := startNode(t, "tcp", "--requirepass", "p")
	status, text := startHTTP(t, n).get("/api/backup")
	assert.Equal(t, http.StatusUnauthorized, status, text)
}

// TestOnlyOneBackupAtATime begins a backup whose first part nobody takes.
func TestOnlyOneBackupAtATime(t *testing.T) {
	n := startNode(t, "tcp", "--rdbcompression", "no") // so that the first part is not the last one
	n.ask("SET", "k", strings.Repeat("v", 1<<20))
	blocked, release := make(chan struct{}), make(chan struct{})
	ended := make(chan error)
	var first sync.Once
	go func() {
		_, err := backend{n.server}.Backup(t.Context(), writerFunc(func(b []byte) (int, error) {
			first.Do(func() {
				close(blocked)
				<-release
			})
			return len(b), nil
		}))
		ended <- err
	}()
	<-blocked
	var second bytes.Buffer
	assert.ErrorIs(t, n.server.copyShard(0, node.RedisItems, &second), errBacksUp)
	close(release)
	require.NoError(t, <-ended)
	assert.NoError(t, n.server.copyShard(0, node.RedisItems, &second))
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

func (w *testHTTP) put(path, body string) (status int, answer string) {
	return w.send(http.MethodPut, path, body)
}

// send sends a request with the password p.
func (w *testHTTP) send(method, path, body string) (status int, answer string) {
	w.t.Helper()
	r, err := http.NewRequest(method, "http://"+w.addr+path, strings.NewReader(body))
	require.NoError(w.t, err)
	r.SetBasicAuth("default", "p")
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Do(r)
	require.NoError(w.t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	require.NoError(w.t, err)
	return reply.StatusCode, string(text)
}

func TestARestoreReportsALibraryThatItCannotLoad(t *testing.T) {
	library := func(function string) string {
		return "#!lua name=lib\nredis.register_function('" + function + "', function() return 1 end)"
	}
	n := startNode(t, "tcp")
	n.ask("FUNCTION", "LOAD", library("old"))
	_, file := startHTTP(t, n).get("/api/backup")

	to := startNode(t, "tcp", "--dir", t.TempDir(), "--requirepass", "p")
	to.ask("AUTH", "p")
	to.ask("FUNCTION", "LOAD", library("new"))
	w := startHTTP(t, to)
	status, text := w.put("/api/restore", file)
	assert.Equal(t, http.StatusConflict, status, text)
	assert.Contains(t, text, "Library 'lib' already exists")
	status, text = w.put("/api/restore?replace", file)
	assert.Equal(t, http.StatusOK, status, text)
	assert.Equal(t, ":1\r\n", to.ask("FCALL", "old", "0"))
}

func TestABackupIsRestoredIntoAnEmptyServer(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("SET", "s", "v", "PX", "100000000")
	n.ask("RPUSH", "l", "a", "b", "a")
	n.ask("HSET", "h", "f", "1")
	deadline := n.ask("PEXPIRETIME", "s")
	n.ask("SELECT", "2")
	n.ask("ZADD", "z", "1.5", "m")
	_, file := startHTTP(t, n).get("/api/backup")

	to := startNode(t, "tcp", "--dir", t.TempDir(), "--requirepass", "p")
	to.ask("AUTH", "p")
	w := startHTTP(t, to)
	status, text := w.put("/api/restore", file[:len(file)-1])
	assert.Equal(t, http.StatusConflict, status, text)
	assert.Equal(t, ":0\r\n", to.ask("DBSIZE"), "a file that was cut off changes nothing")
	status, text = w.put("/api/restore", file)
	assert.Equal(t, "restored 4 keys\n", text)
	assert.Equal(t, http.StatusOK, status)
	assert.Equal(t, "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\na\r\n", to.ask("LRANGE", "l", "0", "-1"))
	assert.Equal(t, deadline, to.ask("PEXPIRETIME", "s"))
	assert.Equal(t, ":3\r\n", to.ask("DBSIZE"))

	to.ask("SET", "s", "new")
	status, text = w.put("/api/restore", file)
	assert.Equal(t, http.StatusConflict, status, text)
	assert.Equal(t, "$3\r\nnew\r\n", to.ask("GET", "s"), "a key that exists ends the restore before it changes anything")
	_, text = w.put("/api/restore?replace", file)
	assert.Equal(t, "restored 4 keys\n", text)
	assert.Equal(t, "$1\r\nv\r\n", to.ask("GET", "s"))
	assert.Equal(t, ":3\r\n", to.ask("LLEN", "l"))
}

func TestABackupNeedsTheRightToReadAllKeys(t *testing.T) {
	n := startNode(t, "tcp")
	w := startHTTP(t, n)
	for rules, want := range map[string]int{
		"~* +@all":                  http.StatusOK,
		"~* +dump +lastsave +hello": http.StatusOK,
		"%R~* +@all":                http.StatusOK,
		"~app:* +@all":              http.StatusForbidden,
		"~[^s]* +@all":              http.StatusForbidden,
		"%W~* ~[^s]* +@all":         http.StatusForbidden,
		"~* +@all -@dangerous":      http.StatusForbidden,
		"~* +lastsave":              http.StatusForbidden,
	} {
		require.Equal(t, "+OK\r\n", n.ask(append([]string{"ACL", "SETUSER", "ops", "reset", "on", ">p", "&*"}, strings.Fields(rules)...)...))
		r, err := http.NewRequest(http.MethodGet, "http://"+w.addr+"/api/backup", nil)
		require.NoError(t, err)
		r.SetBasicAuth("ops", "p")
		client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
		reply, err := client.Do(r)
		require.NoError(t, err)
		_, err = io.Copy(io.Discard, reply.Body)
		require.NoError(t, err)
		reply.Body.Close()
		assert.Equal(t, want, reply.StatusCode, rules)
	}
}
