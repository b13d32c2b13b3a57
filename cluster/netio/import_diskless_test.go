package netio

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

// disklessSource is a server that cannot write to its disk. It waits for further replicas before a sync, as Redis does,
// and leaves the rest to the test.
type disklessSource struct {
	info     string
	replicas chan disklessReplica
	acks     chan string
}

type disklessReplica struct {
	net.Conn
	options string // of REPLCONF
}

func (s *disklessSource) serve(c net.Conn) {
	defer c.Close()
	var in resp.Parser
	for options := ""; ; {
		args, _ := in.Next()
		if args == nil {
			n, err := c.Read(in.Buffer())
			if err != nil {
				return
			}
			in.Filled(n)
			continue
		}
		reply := "+OK\r\n"
		switch command := fmt.Sprintf("%s", args); {
		case command == "[INFO]":
			reply = bulk("role:master\r\nused_memory:5000\r\n" + s.info)
		case strings.HasPrefix(command, "[REPLCONF ACK"):
			reply = ""
			select {
			case s.acks <- string(args[2]):
			default:
			}
		case strings.HasPrefix(command, "[REPLCONF"):
			options += command
		case strings.HasPrefix(command, "[PSYNC") && !strings.Contains(options, "capa eof"):
			reply = "-ERR BGSAVE failed, replication can't continue\r\n"
		case strings.HasPrefix(command, "[PSYNC"):
			_, _ = io.WriteString(c, "\n")
			s.replicas <- disklessReplica{c, options}
			continue
		}
		_, _ = io.WriteString(c, reply)
	}
}

// importDiskless starts an import from a disklessSource, whose INFO ends with info.
func (n *testNode) importDiskless(info string) *disklessSource {
	s := &disklessSource{info: info, replicas: make(chan disklessReplica, 2), acks: make(chan string, 1)}
	l := listenAnywhere(n.t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	require.Equal(n.t, "+OK\r\n", n.ask("IMPORT", "FROM", host, port), "the reply does not wait for the sync")
	return s
}

func TestImportFromADisklessSource(t *testing.T) {
	n := startNode(t, "tcp")
	shows := func(text string) string {
		has := func() bool { return strings.Contains(n.ask("IMPORT", "STATUS"), text) }
		require.Eventually(t, has, patience, time.Millisecond, text)
		return n.ask("IMPORT", "STATUS")
	}
	mark, value := strings.Repeat("0123456789", 4), strings.Repeat("v", 1000)
	dump, head := dumpWith(t, rdb.Header{}, value), "+FULLRESYNC history 7\r\n$EOF:"+mark+"\r\n"
	source := n.importDiskless("")

	first := <-source.replicas
	must(io.WriteString(first, head+dump[:140]))
	status := shows("dump_bytes:5000\r\ndump_received_bytes:100\r\n")
	assert.Contains(t, status, "dump_bytes_estimated:1\r\n")
	require.NoError(t, first.Close())

	second := <-source.replicas
	must(io.WriteString(second, head+dump+mark))
	assert.Equal(t, "7", <-source.acks, "the source sends no writes before this")
	must(io.WriteString(second, request("SET", "later", "1")))
	status = shows("stream_offset:" + strconv.Itoa(7+len(request("SET", "later", "1"))) + "\r\nstream_behind_bytes:0")
	assert.Contains(t, status, fmt.Sprintf("dump_bytes:%d\r\ndump_received_bytes:%[1]d\r\n", len(dump)))
	assert.NotContains(t, status, "estimated")
	assert.Equal(t, request(value, "1"), n.ask("MGET", "k", "later"))
}

func TestImportAsksValkey9ForItsOwnRDBVersion(t *testing.T) {
	for info, want := range map[string]bool{
		"valkey_version:9.1.0": true, "valkey_version:10.0.1": true, "valkey_version:8.1.0": false, "": false,
	} {
		replica := <-startNode(t, "tcp").importDiskless(info).replicas
		assert.Equal(t, want, strings.Contains(replica.options, "version 9.0.0"), info)
	}
}
