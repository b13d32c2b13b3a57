package netio

import (
	"crypto/rand"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
)

// repeats runs a command 500 times. Its Lua arguments can use the counter i, and a text of 10 kB.
func (n *testNode) repeats(t *testing.T, args string) {
	script := "for i = 1, 500 do local text = i .. ARGV[1]; redis.call(" + args + ") end return 1"
	require.Equal(t, ":1\r\n", n.ask("EVAL", script, "0", strings.Repeat("v", 10_000)))
}

// testRAM is the size of the machine for startNode; 0: it is not known.
var testRAM atomic.Int64

// setRAM changes the size of the machine until the end of the test.
func setRAM(t *testing.T, bytes int64) {
	t.Cleanup(func() { testRAM.Store(0) })
	testRAM.Store(bytes)
}

func TestALargeStreamArrivesInPiecesWithItsGroups(t *testing.T) {
	simtest.Slow(t)
	setRAM(t, 48<<20)
	source := startNode(t, "tcp", "--dir", t.TempDir())
	source.askAll("XADD s 0-1 a 1;XADD s 0-2 a 2;XADD s 0-3 b -3 b 04;XADD s 0-4 a 4")
	source.repeats(t, "'XADD', 's', i, 'body', text")
	require.NotContains(t, source.askAll("XGROUP CREATE s g 0;XGROUP CREATE s late $;XGROUP CREATECONSUMER s g idle;"+
		"XREADGROUP GROUP g ann COUNT 2 STREAMS s >;XREADGROUP GROUP g bob COUNT 2 STREAMS s >;XDEL s 0-2 500-0;"+
		"XNACK s g FAIL IDS 1 0-4;XIDMPRECORD s producer message 7-0;PEXPIREAT s 7000000000000"), "-ERR")
	state := func(n *testNode) string {
		_, info, _ := strings.Cut(n.ask("XINFO", "STREAM", "s", "FULL", "COUNT", "3"), "last-generated-id")
		return info + n.askAll("KEYS *;PEXPIRETIME s")
	}
	_, file := startHTTP(t, source).get("/api/backup")
	n := startNode(t, "tcp", "--dir", t.TempDir())
	require.Contains(t, n.importsNode(t, source, ""), "state:following")
	n.accepts(t, "IMPORT STOP")
	assert.Contains(t, n.ask("INFO", "commandstats"), "cmdstat_xadd:calls=502,")
	assert.Equal(t, state(source), state(n))

	n.ask("XADD", "s", "*", "wrong", "entry")
	_, text := startHTTP(t, n).put("/api/restore?replace", file)
	require.Equal(t, "restored 1 keys\n", text)
	assert.Equal(t, state(source), state(n))
	assert.True(t, source.ask("XRANGE", "s", "-", "+") == n.ask("XRANGE", "s", "-", "+"))

	setRAM(t, 160<<20) // a full server would have nothing to spare
	n.accepts(t, "CONFIG SET maxmemory 100mb;CONFIG RESETSTAT")
	_, text = startHTTP(t, n).put("/api/restore?replace", file)
	require.Equal(t, "restored 1 keys\n", text)
	assert.NotContains(t, n.ask("INFO", "commandstats"), "cmdstat_xadd:", "with RAM to spare, one RESTORE is faster")
}

func TestALargeStreamWithoutRoomCostsNoLiveKey(t *testing.T) {
	simtest.Slow(t)
	setRAM(t, 48<<20)
	source := startNode(t, "tcp")
	source.repeats(t, "'XADD', 's', i, 'body', text")
	_, file := startHTTP(t, source).get("/api/backup")
	n := startNode(t, "tcp", "--dir", t.TempDir())
	web := startHTTP(t, n)
	n.repeats(t, "'SET', i, text:sub(1, 4000)")
	n.accepts(t, "XADD s 1 live entry")
	for _, limit := range []string{"6mb maxmemory-policy volatile-lru", "4mb maxmemory-policy allkeys-lru"} {
		n.accepts(t, "CONFIG SET maxmemory "+limit)
		_, text := web.put("/api/restore?replace", file)
		assert.Contains(t, text, "maxmemory")
		assert.Equal(t, ":501\r\n:1\r\n", n.askAll("DBSIZE;XLEN s"), limit)
	}

	n.accepts(t, "CONFIG SET maxmemory 10mb maxmemory-policy noeviction")
	for range 2 { // the second time, it fits only in place of the old value
		_, text := web.put("/api/restore?replace", file)
		assert.Equal(t, "restored 1 keys\n", text)
		assert.Equal(t, ":501\r\n:500\r\n", n.askAll("DBSIZE;XLEN s"))
	}
}

func TestSkipRestoresLargeContainersInPiecesButNeverInPart(t *testing.T) {
	simtest.Slow(t)
	setRAM(t, 48<<20)
	source := startNode(t, "tcp")
	for _, args := range []string{"'RPUSH', 'list', text", "'HSET', 'hash', i, text", "'SADD', 'kept', text"} {
		source.repeats(t, args)
	}
	_, file := startHTTP(t, source).get("/api/backup")
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "4900kb") // just above the texts of a key
	web := startHTTP(t, n)
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		n.accepts(t, "CONFIG SET maxmemory-policy "+policy)
		_, text := web.put("/api/restore?skip", file)
		assert.Contains(t, text, "maxmemory")
		assert.Equal(t, array(), n.ask("KEYS", "*"), policy)
	}

	n.accepts(t, "CONFIG SET maxmemory 0;SADD kept live")
	_, text := web.put("/api/restore?skip", file)
	require.Equal(t, "restored 2 keys\nskipped 1 keys, because they exist\n", text)
	assert.NotContains(t, n.ask("INFO", "commandstats"), "cmdstat_restore:")
	assert.Equal(t, ":3\r\n:1\r\n", n.askAll("DBSIZE;SCARD kept"))
	const values = "LRANGE list 0 -1;HLEN hash;HGET hash 500;TTL list"
	assert.True(t, source.askAll(values) == n.askAll(values))
}

func TestTheRoomForAFileIsMeasuredWithTheCodec(t *testing.T) {
	simtest.Slow(t)
	source := startNode(t, "tcp", "--dir", t.TempDir())
	backup := func(value func(i int) string) string {
		args := []string{"MSET"}
		for i, bytes := 0, 0; bytes < 12<<20; i++ {
			args = append(args, "row:"+strconv.Itoa(i), value(i))
			bytes += len(args[len(args)-1])
		}
		source.ask("FLUSHALL")
		source.ask(args...)
		_, file := startHTTP(t, source).get("/api/backup")
		return file
	}
	encrypted := backup(func(int) string {
		value := make([]byte, 4000)
		rand.Read(value)
		return string(value)
	})
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "8mb", "--compression", "yes")
	require.Regexp(t, "no key has changed: the keys need", n.importsNode(t, source, ""))
	n.accepts(t, "SET row:1 live")
	web := startHTTP(t, n)
	_, text := web.put("/api/restore?replace", encrypted)
	assert.Contains(t, text, "no key has changed: the keys need")
	assert.Equal(t, ":1\r\n:4\r\n", n.askAll("DBSIZE;STRLEN row:1"))

	records := hittest.NewRecords(1)
	_, text = web.put("/api/restore?replace", backup(func(i int) string { return records.JSON(i, 32) }))
	assert.NotContains(t, text, "no key has changed")
}
