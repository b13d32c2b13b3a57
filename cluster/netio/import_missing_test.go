package netio

import (
	"bytes"
	"cmp"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/rdb"
	"duva/resp"
)

// pausedSource is a Redis server that accepts one more write just before CLIENT PAUSE.
type pausedSource struct {
	dump, stream, last string
	keyspace           string // lines of INFO
	users              []string
	replies            map[string]string // to further commands, by their words
	replica            chan net.Conn
}

func (s *pausedSource) serve(c net.Conn) {
	defer c.Close()
	var in resp.Parser
	for offset := len(s.stream); ; {
		args, _ := in.Next()
		if args == nil {
			n, err := c.Read(in.Buffer())
			if err != nil {
				return
			}
			in.Filled(n)
			continue
		}
		reply := cmp.Or(s.replies[string(bytes.Join(args, []byte(" ")))], "+OK\r\n")
		switch command := string(args[0]) + " " + string(args[min(1, len(args)-1)]); command {
		case "INFO INFO":
			reply = bulk("role:master\r\nmaster_repl_offset:" + strconv.Itoa(offset) + "\r\n" + s.keyspace)
		case "ACL USERS":
			reply = request(s.users...)
		case "PSYNC ?":
			reply = "+FULLRESYNC history 0\r\n$" + strconv.Itoa(len(s.dump)) + "\r\n" + s.dump + s.stream
			s.replica <- c
		case "REPLCONF ACK":
			reply = ""
		case "CONFIG GET":
			if !bytes.HasPrefix(args[2], []byte("bf-")) {
				reply = request(string(args[2]), "1")
			}
		case "CLIENT PAUSE":
			select {
			case replica := <-s.replica:
				offset += len(s.last)
				_, _ = replica.Write([]byte(s.last))
			default:
			}
		}
		_, _ = c.Write([]byte(reply))
	}
}

// importInto serves a dump with one key, and returns when the node follows.
func (s *pausedSource) importInto(t *testing.T, n *testNode) {
	s.dump, s.replica = dumpWith(t, rdb.Header{}, "1"), make(chan net.Conn, 1)
	s.keyspace = "db0:keys=1,expires=0\r\n"
	l := listenAnywhere(t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	require.Equal(t, "+OK\r\n", n.ask("IMPORT", "FROM", host, port))
	n.log.wait(t, "import follows")
}

func TestFinishNeedsForceIfAnythingIsMissing(t *testing.T) {
	simtest.Slow(t)
	var many strings.Builder
	for i := range 200 {
		many.WriteString(request("SET", strconv.Itoa(i), strings.Repeat("x", 100_000)))
	}
	for _, tt := range []struct{ stream, last, want string }{
		{last: request("GRAPH.QUERY", "graph", "x"), want: "does not support some writes of the source (graph.query 1)"},
		{stream: many.String(), want: "keys were evicted here"},
	} {
		n := startNode(t, "tcp", "--maxmemory", "10mb", "--maxmemory-policy", "allkeys-lru")
		(&pausedSource{stream: tt.stream, last: tt.last}).importInto(t, n)
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), tt.want)
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000", "FORCE"), "copied_at_the_end")
	}
}

// Each master of a Redis Cluster has the same libraries, and gets the same changes of them.
func TestAnImportAcceptsAChangeOfLibrariesThatIsAlreadyDone(t *testing.T) {
	const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
	for stream, want := range map[string]string{
		request("function", "load", library):           "copied_at_the_end",
		request("function", "delete", "gone"):          "copied_at_the_end",
		request("function", "load", library+" -- new"): "(function|load 1)",
	} {
		n := startNode(t, "tcp")
		n.ask("FUNCTION", "LOAD", library)
		(&pausedSource{stream: stream}).importInto(t, n)
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), want)
	}
}
