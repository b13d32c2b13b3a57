//go:build interop

package interop

import (
	"cmp"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/redistest"
)

// startRedis7 starts the Redis 7.0 of Debian 12, or the program in the variable REDIS7.
func startRedis7(t *testing.T) *realReplica {
	program := cmp.Or(os.Getenv("REDIS7"), "/usr/bin/redis-server")
	version, _ := exec.Command(program, "--version").Output()
	require.Regexp(t, `v=7\.[02]\.`, string(version), "install redis-server of Debian 12, or set REDIS7 to a Redis 7.0")
	return startReplica(t, program)
}

func TestAnOlderRedisKeepsTransactionsWithWritesThatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	n, older, newer := startNode(t, "tcp"), startRedis7(t), startReplica(t, redistest.Redis(t))
	for _, r := range []*realReplica{older, newer} {
		r.replicaOf(n)
		r.catchUp()
	}
	writes := writePatterns(`HSETEX h EX 5000 FIELDS 1 f 0; HINCRBY h f 1; HEXPIRE h 6000 FIELDS 1 f
		XADD x IDMP p 1 * f v; XCFGSET x IDMP-MAXSIZE 50`)
	for _, line := range writes {
		n.dial().doAll([][]string{{"MULTI"}, strings.Fields(line), {"INCR", "orders"}, {"EXEC"}})
	}
	for _, r := range []*realReplica{older, newer} {
		r.catchUp()
		assert.Equal(t, bulk(strconv.Itoa(len(writes))), r.ask("GET", "orders"))
		assert.Equal(t, bulk("1"), r.ask("HGET", "h", "f"))
		assert.Equal(t, ":1\r\n", r.ask("XLEN", "x"))
	}
	deadline := strings.Fields("HPEXPIRETIME h FIELDS 1 f")
	assert.Equal(t, n.ask(deadline...), newer.ask(deadline...))
	n.awaitFindings(bulk("field-ttls"), bulk("streams"))

	older.ask("REPLICAOF", "NO", "ONE")
	older.replicaOf(n)
	n.awaitFindings("replica-cannot-follow")
}

// The replicas share one stream. So the newer one shows that guarded commands have the same effects as plain ones.
func TestAnOlderRedisMirrorsRandomWrites(t *testing.T) {
	n, d := startNode(t, "tcp", mirroredSettings...), newWriteDraw(true)
	older, newer, c := startRedis7(t), startReplica(t, redistest.Redis(t)), n.dial()
	older.replicaOf(n)
	newer.replicaOf(n)
	older.catchUp()
	script := strings.Replace(mirroredScript, ", call('HPEXPIRETIME', k, 'FIELDS', 1, f)", "", 1)
	keysOf := func(n *testNode) []string {
		return slices.Sorted(strings.Lines(n.ask("EVAL", script, "0")))
	}
	for range *replicaRounds {
		sent := d.round(c)
		newer.mirrors(sent)
		var want, got []string
		for range 300 { // the keys may differ while some expire
			older.catchUp()
			want, got = keysOf(n), keysOf(older.testNode)
			if slices.Equal(want, got) {
				break
			}
		}
		require.Equal(t, want, got, "after %.60q", sent)
	}
	assert.Equal(t, "0", older.infoField("stats", "unexpected_error_replies"))
}
