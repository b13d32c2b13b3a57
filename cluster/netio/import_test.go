package netio

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

// fakeSource replies like a Redis server with some replicas. It cuts the first connection within the dump, and the second one within
// a command of the stream.
type fakeSource struct {
	dump, stream string
	begin        int // offset of the dump

	mu       sync.Mutex
	dumps    int               // that it has sent, complete or not
	settings map[string]string // by CONFIG SET
	acked    int               // the last acknowledged offset
}

func (s *fakeSource) serve(c net.Conn) {
	defer c.Close()
	var in resp.Parser
	for {
		n, err := c.Read(in.Buffer())
		if err != nil {
			return
		}
		for in.Filled(n); ; {
			args, err := in.Next()
			if err != nil || args == nil {
				break
			}
			words := strings.Fields(string(bytes.Join(args, []byte(" "))))
			reply, ends := s.reply(words)
			if _, err := io.WriteString(c, reply); err != nil || ends {
				return
			}
		}
	}
}

// reply returns the reply to a command, and whether the connection ends after it.
func (s *fakeSource) reply(words []string) (text string, ends bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch strings.ToUpper(words[0] + " " + words[min(1, len(words)-1)]) {
	case "INFO INFO":
		return bulk(fmt.Sprintf("role:master\r\nmaster_repl_offset:%d\r\ndb0:keys=3,expires=0\r\n", s.begin+len(s.stream))), false
	case "REPLCONF ACK":
		s.acked, _ = strconv.Atoi(words[2])
		return "", false
	case "PSYNC ?":
		s.dumps++
		text = fmt.Sprintf("+FULLRESYNC history %d\r\n\n\n$%d\r\n%s", s.begin, len(s.dump), s.dump)
		if s.dumps == 1 {
			return text[:len(text)-5], true
		}
		return text + s.stream[:len(s.stream)/2], true
	case "PSYNC HISTORY":
		from, _ := strconv.Atoi(words[2])
		return "+CONTINUE later\r\n" + s.stream[from-1-s.begin:], false
	case "CONFIG GET":
		return "*2\r\n" + bulk(words[2]) + bulk(s.settings[words[2]]), false
	case "CONFIG SET":
		s.settings[words[2]] = words[3]
	}
	return "+OK\r\n", false
}

func TestImportSurvivesLostConnections(t *testing.T) {
	var enc rdb.Encoder
	var dump bytes.Buffer
	w := rdb.NewWriter(&dump, true)
	_, err := w.Write(enc.AppendString(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{RedisVersion: "7.0.15"}), 0), []byte("old"), []byte("1"), 0))
	require.NoError(t, err)
	require.NoError(t, w.Finish())
	s := &fakeSource{dump: dump.String(), begin: 1000, settings: map[string]string{"min-replicas-to-write": "0", "min-replicas-max-lag": "0"}}
	s.stream = request("SELECT", "0")
	for i := range 101 {
		s.stream += request("INCRBY", "sum", strconv.Itoa(i)) + request("PING")
	}
	s.stream += request("RPUSH", "list", "a", "b")
	l := listenAnywhere(t)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go s.serve(c)
		}
	}()

	n := startNode(t, "tcp", "--requirepass", "secret")
	n.ask("AUTH", "secret")
	host, port, _ := net.SplitHostPort(l.Addr().String())
	require.Equal(t, "+OK\r\n", n.ask("IMPORT", "FROM", host, port))
	n.log.wait(t, "import follows")
	reply := n.ask("IMPORT", "FINISH", "60000")
	assert.True(t, strings.HasPrefix(reply, "*6\r\n$4\r\nkeys\r\n:3\r\n"), reply)
	assert.Equal(t, bulk("1"), n.ask("GET", "old"))
	assert.Equal(t, bulk("5050"), n.ask("GET", "sum"), "each command runs once")
	assert.Equal(t, ":2\r\n", n.ask("LLEN", "list"))
	s.mu.Lock()
	defer s.mu.Unlock()
	assert.Equal(t, 2, s.dumps, "the first one was not complete")
	assert.Equal(t, map[string]string{"min-replicas-to-write": "1000", "min-replicas-max-lag": "10"}, s.settings, "the source refuses writes")
	assert.LessOrEqual(t, s.acked, s.begin+len(s.stream))
}

// TestEndlessReplyEndsAnImport checks that a source cannot fill the memory of the server.
func TestEndlessReplyEndsAnImport(t *testing.T) {
	l := listenAnywhere(t)
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		for text := "$500000000\r\n"; err == nil; text = strings.Repeat("x", 64<<10) {
			_, err = io.WriteString(c, text)
		}
	}()
	n := startNode(t, "tcp")
	host, port, _ := net.SplitHostPort(l.Addr().String())
	assert.Contains(t, n.ask("IMPORT", "FROM", host, port), "sent a reply of more than 1048576 bytes")
}

func dumpWith(t *testing.T, header rdb.Header, value string) string {
	var file strings.Builder
	w := rdb.NewWriter(&file, true)
	w.Write(new(rdb.Encoder).AppendString(rdb.AppendHeader(nil, header), []byte("k"), []byte(value), 0))
	require.NoError(t, w.Finish())
	return file.String()
}
