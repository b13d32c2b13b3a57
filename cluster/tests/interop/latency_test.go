//go:build interop

package interop

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestLatencyAnswersAsRedis(t *testing.T) {
	redis, ours := dial(t, "unix", startRedis(t)), startNode(t, "tcp").dial()
	times := regexp.MustCompile(`(p[\d.]+)=[\d.]+|:\d+ :`)
	buckets := regexp.MustCompile(`("histogram_usec") \[[^\]]*\]`) // their number depends on the speed of the machine
	shape := func(p *testClient, line string) string {
		v, _, err := resp.Decode([]byte(p.do(strings.Fields(line)...)))
		require.NoError(t, err)
		return buckets.ReplaceAllString(times.ReplaceAllString(v.String(), "$1 :"), "$1")
	}
	for _, line := range []string{"SET k v", "SET k w", "GET k", "GET", "LATENCY HISTOGRAM set", "LATENCY HISTOGRAM get", "LATENCY HISTOGRAM nosuch incr", "LATENCY HISTOGRAM config", "CONFIG GET latency-tracking",
		"LATENCY HISTOGRAM config", "LATENCY HISTOGRAM config|get set", "INFO latencystats x", "LATENCY GRAPH", "LATENCY GRAPH foo", "CONFIG SET latency-tracking-info-percentiles 1",
		"CONFIG SET latency-tracking no", "INFO latencystats", "INCR n", "LATENCY HISTOGRAM incr", "LATENCY HISTOGRAM set", "CONFIG SET latency-tracking maybe", "CONFIG SET latency-tracking yes", "CONFIG RESETSTAT", "LATENCY HISTOGRAM", "GET k", "LATENCY HISTOGRAM get",
		"CONFIG GET latency-tracking", "CONFIG GET latency-tracking-info-percentiles", "CONFIG GET client-output-buffer-limit", "COMMAND INFO latency|graph latency|histogram", "HELLO 3", "LATENCY HISTOGRAM get", "LATENCY HISTOGRAM none"} {
		if strings.HasPrefix(line, "INFO") {
			assert.ElementsMatch(t, strings.Split(shape(redis, line), `\r\n`), strings.Split(shape(ours, line), `\r\n`), line)
			continue
		}
		if line == "HELLO 3" {
			redis.do("HELLO", "3")
			ours.do("HELLO", "3")
			continue
		}
		assert.Equal(t, shape(redis, line), shape(ours, line), line)
	}
}
