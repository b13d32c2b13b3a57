//go:build interop

package interop

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

var times = regexp.MustCompile(`usec=\d+,usec_per_call=[\d.]+,|,slowlog_\w+=[\d.]+`)

// statistics returns the lines of INFO that count commands and errors, without times.
func statistics(t *testing.T, p *testClient) string {
	var all []string
	for _, section := range []string{"commandstats", "errorstats", "stats"} {
		v, _, err := resp.Decode([]byte(p.do("INFO", section)))
		require.NoError(t, err)
		for line := range strings.Lines(string(v.Text)) {
			if strings.HasPrefix(line, "cmdstat_") || strings.HasPrefix(line, "errorstat_") || strings.HasPrefix(line, "total_error_replies") ||
				strings.HasPrefix(line, "total_commands") || strings.HasPrefix(line, "keyspace_") {
				all = append(all, times.ReplaceAllString(line, ""))
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, "")
}

func TestCommandsAndErrorsAreCountedAsRedisDoes(t *testing.T) { // seed:C10
	redis, ours := dial(t, "unix", startRedis(t)), startNode(t, "tcp").dial()
	for range 2 {
		for _, line := range []string{"SET k v", "GET k", "GET none", "GET", "foo", "foo bar", "INCR k", "INCRBY n 2", "CLIENT foo", "CLIENT", "CLIENT ID", "CONFIG GET save",
			"CONFIG", "CONFIG foo", "CONFIG SET nosuch x", "PING", "PING a b", "SELECT 99", "MGET a b c", "MSET a 1 b", "AUTH x", "AUTH a b", "KEYS *", "SCAN x", "DBSIZE", "OBJECT HELP",
			"HELLO 9", "HELLO 3", "GET none", "HELLO 2", "TYPE k", "EXPIRE k x", "CONFIG RESETSTAT x", "COMMAND COUNT", "RESET"} {
			redis.do(strings.Fields(line)...)
			ours.do(strings.Fields(line)...)
		}
		assert.Equal(t, statistics(t, redis), statistics(t, ours))
		assert.Equal(t, redis.do("CONFIG", "RESETSTAT"), ours.do("CONFIG", "RESETSTAT"))
		assert.Equal(t, statistics(t, redis), statistics(t, ours), "after RESETSTAT")
	}
}
