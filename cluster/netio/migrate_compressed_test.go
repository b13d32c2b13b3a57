package netio

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
)

// startWithRecords starts a server with about 10 MB of values that compress well.
func startWithRecords(t *testing.T, compression string) *testNode {
	n, records := startNode(t, "tcp", "--dir", t.TempDir(), "--compression", compression), hittest.NewRecords(1)
	for first := 0; first < 12_000; first += 100 {
		args := []string{"MSET"}
		for i := first; i < first+100; i++ {
			args = append(args, "row:"+strconv.Itoa(i), records.JSON(i, 32))
		}
		require.Equal(t, "+OK\r\n", n.ask(args...))
	}
	return n
}

func TestReplaceAcceptsValuesThatFitOnlyCompressed(t *testing.T) {
	simtest.Slow(t)
	source := startWithRecords(t, "no")
	_, file := startHTTP(t, source).get("/api/backup")
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--shards", "2", "--maxmemory", "6mb",
		"--maxmemory-policy", "noeviction")
	web := startHTTP(t, n)
	_, text := web.put("/api/restore?replace", file)
	assert.Contains(t, text, "no key has changed: the keys need at least")

	n.accepts(t, "CONFIG SET compression yes")
	_, text = web.put("/api/restore?replace", file)
	assert.Contains(t, text, "restored 12000 keys")
	require.Contains(t, n.importsNode(t, source, "REPLACE"), "state:following")
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), bulk("keys")+":12000\r\n")
}

func TestReplaceCountsTheTypesThatAreNeverCompressed(t *testing.T) {
	source := startNode(t, "tcp", "--dir", t.TempDir())
	source.ask("SADD", "set", strings.Repeat("m", 5<<20))
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--compression", "yes", "--maxmemory", "4mb",
		"--maxmemory-policy", "noeviction")
	assert.Contains(t, n.importsNode(t, source, "REPLACE"), "no key has changed: the keys need at least")
}

func TestAFindingSaysHowMuchMemoryAReplicaOfCompressedKeysNeeds(t *testing.T) {
	simtest.Slow(t)
	n := startWithRecords(t, "yes")
	reported := func() bool { return strings.Contains(n.ask("HEALTH", "FINDINGS"), "replica-needs-more-memory") }
	assert.False(t, reported())
	require.Contains(t, n.dial().do("PSYNC", "?", "-1"), "+FULLRESYNC")
	n.until("the finding", reported)
	assert.Regexp(t, `needs about (9|1\d) MB`, n.ask("HEALTH", "FINDINGS"))
}
