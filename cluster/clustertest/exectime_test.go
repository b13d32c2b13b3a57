package clustertest

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTimeDoesNotFallInATransactionWithScripts(t *testing.T) {
	const reads, writes = "return redis.call('TIME')", "redis.call('INCR', KEYS[1]) return redis.call('TIME')"
	runForwarding(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World, _ []string) {
		for _, s := range w.servers { // one leads the shard, and the others forward
			for _, scripts := range [][]string{{reads, reads, reads}, {writes, reads, writes}} {
				c := w.talk(s)
				c.do("MULTI")
				c.do("TIME")
				for _, text := range scripts {
					c.do("EVAL", text, "1", "n")
					c.do("TIME")
				}
				reply := c.do("EXEC")
				require.Len(t, timesIn(reply), 7, reply)
				assert.IsNonDecreasing(t, timesIn(reply), reply)
			}
		}
	})
}

// timesIn returns the replies of TIME within a reply, in microseconds.
func timesIn(reply string) (times []int64) {
	for _, match := range regexp.MustCompile(`\["(\d+)" "(\d+)"\]`).FindAllStringSubmatch(reply, -1) {
		seconds, _ := strconv.ParseInt(match[1], 10, 64)
		micros, _ := strconv.ParseInt(match[2], 10, 64)
		times = append(times, seconds*1e6+micros)
	}
	return times
}
