package netio

import (
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/feed"
	"duva/persist/rdb"
)

func TestAnImportCopiesKeysWithSlidingTTLsBeforeItsEnd(t *testing.T) {
	simtest.Slow(t)
	const keys = 5000
	source := &pausedSource{dump: dumpWith(t, rdb.Header{}, "1"), replies: map[string]string{}}
	var stream strings.Builder
	for i := range keys {
		key := strconv.Itoa(i)
		stream.WriteString(request("SET", key, "v", "PXAT", "1") + request("PEXPIREAT", key, "7000000000000"))
		source.replies["PTTL "+key] = ":3600000\r\n"
		source.replies["DUMP "+key] = bulk(string(new(rdb.Encoder).AppendPayload(nil, []byte("v"))))
	}
	source.stream = stream.String()
	n := startNode(t, "tcp", "--dir", t.TempDir())
	n.follow(t, source)
	n.until("a batch is copied", func() bool { return must(strconv.Atoi(strings.Trim(n.ask("DBSIZE"), ":\r\n"))) > 2000 })
	assert.Contains(t, n.ask("IMPORT", "STATUS"), "dump_read_bytes:"+strconv.Itoa(len(source.dump)))
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end")
	assert.Contains(t, n.ask("INFO", "keyspace"), "keys=5001,expires=5000")
}

func TestWritesDuringAFullSyncMayExceedTheOutputLimit(t *testing.T) {
	for _, storage := range [][]string{nil, {"--replicated", "--storage", "memory", "--join", "never.invalid:1"}} {
		n := startNode(t, "tcp", append(storage, "--dir", t.TempDir(), "--repl-backlog-size", "0",
			"--client-output-buffer-limit", "replica 256kb 0 0")...)
		n.writeDuringFullSync(t, 64<<10)
	}
}

func TestWritesDuringAFullSyncWaitInMemoryWithoutADirectory(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, "tcp", "--dir", dir)
	require.NoError(t, os.Remove(dir))
	n.writeDuringFullSync(t, 1<<20)
}

func TestTheSpoolOfAFullSyncHoldsNoPlainText(t *testing.T) {
	n, write := startNode(t, "tcp", "--dir", t.TempDir()), request("SET", "k", "a secret")
	var f feed.Feed
	l := &replicaLink{conn: &conn{srv: n.server}, reader: f.Attach("id", feed.Replica{})}
	f.Append([]byte(write))
	s, stored := l.startSpool(), make([]byte, len(write))
	defer s.close()
	must(io.ReadFull(s.queue, stored))
	assert.NotContains(t, string(stored), "a secret")
}

// writeDuringFullSync checks that a replica gets the writes that arrive while it loads its dump. The feed may keep so
// many bytes of them in memory.
func (n *testNode) writeDuringFullSync(t *testing.T, inMemory int) {
	c := n.dial()
	c.do("REPLCONF", "capa", "eof")
	require.Contains(t, c.do("PSYNC", "?", "-1"), "+FULLRESYNC")
	mark := strings.TrimSpace(strings.TrimPrefix(must(c.in.ReadString('\n')), "$EOF:"))
	for dump := ""; !strings.HasSuffix(dump, mark); {
		dump += string(rune(must(c.in.ReadByte())))
	}
	value, want := strings.Repeat("v", 150_000), ""
	for i := range 5 {
		n.ask("SET", strconv.Itoa(i), value)
		want += request("SET", strconv.Itoa(i), value)
		n.until("the write has left the memory", func() bool {
			n.ask("CONFIG", "SET", "repl-backlog-size", "0") // trims the feed before the next tick
			_, rest, _ := strings.Cut(n.ask("INFO", "replication"), "feed_backlog_bytes:")
			return must(strconv.Atoi(strings.Fields(rest)[0])) <= inMemory
		})
	}
	c.send(request("REPLCONF", "ACK", "1"))
	n.ask("DEL", "0")
	want += request("DEL", "0")
	got := ""
	for len(got) < len(want) {
		got += strings.TrimPrefix(c.read(), request("PING"))
	}
	assert.True(t, want == got, "the replica gets each write once, in order")
}
