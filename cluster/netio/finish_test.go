package netio

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// beginImport lets a node import from a source. If that has no dump, it gets one with the key k.
func (n *testNode) beginImport(t *testing.T, s *pausedSource, options ...string) {
	s.dump, s.replica = cmp.Or(s.dump, dumpWith(t, rdb.Header{}, "1")), make(chan net.Conn, 1)
	l := listenAnywhere(t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	require.Equal(t, "+OK\r\n", n.ask(append([]string{"IMPORT", "FROM", host, port}, options...)...))
}

// follow is beginImport, and returns when the node has run the stream.
func (n *testNode) follow(t *testing.T, s *pausedSource, options ...string) {
	n.beginImport(t, s, options...)
	n.log.wait(t, "import follows")
	n.until("the stream is applied", func() bool {
		return strings.Contains(n.ask("IMPORT", "STATUS"), "stream_offset:"+strconv.Itoa(len(s.stream))+"\r\nstream_behind_bytes:0\r\n")
	})
}

func TestFinishNeedsForceIfKeysWereDeletedHere(t *testing.T) {
	expiring := request("SET", "k", "1", "EX", "9999")
	for _, tt := range []struct{ stream, expires, here, want string }{
		{"", "0", "DEL k", "1 or more keys of the source are missing here"},
		{"", "0", "FLUSHALL", "a client has flushed this server"},
		{expiring, "1", "FLUSHDB", "a client has flushed this server"},
		{request("FLUSHALL") + expiring, "1", "PEXPIREAT k 1", "keys\r\n:1\r\n"}, // the source has yet to notice that the key has expired
	} {
		n := startNode(t, "tcp")
		n.follow(t, &pausedSource{stream: tt.stream, keyspace: "db0:keys=1,expires=" + tt.expires + "\r\n"})
		n.ask(strings.Fields(tt.here)...)
		reply := n.ask("IMPORT", "FINISH", "60000")
		if assert.Contains(t, reply, tt.want); reply[0] == '-' {
			assert.Contains(t, n.ask("IMPORT", "FINISH", "60000", "FORCE"), "keys\r\n:0\r\n")
		}
	}
}

func TestFinishNamesTheUsersThatAreMissingHere(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("ACL", "SETUSER", "both")
	n.follow(t, &pausedSource{users: []string{"app", "both", "default"}})
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), bulk("users_not_copied")+request("app"))
}

// startSavingNode starts a node with save points that writes its dumps to dir.
func startSavingNode(t *testing.T, dir string) *testNode {
	cfg, err := config.Load([]string{"--port", "0"}, nil, nil)
	require.NoError(t, err)
	n := &testNode{t: t, network: "tcp", log: newLogBook()}
	log, loaded := logger(n.log), make(chan error, 1)
	sys, listeners := actor.New(actor.Options{Logger: log}), listen(t, "tcp", cfg, log)
	n.addr = listeners.Addrs()[0]
	n.node = node.New(sys, cfg, node.Ports{Logger: log, Disk: vfs.OS(dir), Loaded: func(err error) { loaded <- err }})
	require.NoError(t, <-loaded)
	n.server = NewServer(n.node, listeners, log)
	go n.server.Serve()
	t.Cleanup(func() {
		n.server.Shutdown(0)
		sys.Stop()
	})
	return n
}

func TestFinishWritesADump(t *testing.T) {
	dir := t.TempDir()
	n := startSavingNode(t, dir)
	n.follow(t, &pausedSource{})
	dump := filepath.Join(dir, "dump.rdb")
	require.NoError(t, os.MkdirAll(filepath.Join(dump, "obstacle"), 0o755))
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "the keys cannot be saved")
	require.NoError(t, os.RemoveAll(dump))
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end")
	assert.Equal(t, bulk("1"), startSavingNode(t, dir).ask("GET", "k"))
}
