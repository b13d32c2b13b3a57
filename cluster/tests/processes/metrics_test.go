//go:build processes

package processes

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// scraped returns a sample from /metrics of a server.
func (s *servers) scraped(i int, name string) float64 {
	_, rest, _ := strings.Cut(string(s.get(i, "/metrics")), "\n"+name+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	require.NoError(s.t, err, name)
	return value
}

func TestProcessesShowLeadersAndElectionsInMetrics(t *testing.T) {
	t.Parallel()
	s := startServers(t, 3)
	before := s.scraped(0, "duva_elections_total")
	s.kill(1)
	s.kill(2)
	s.await(func() bool { return s.scraped(0, "duva_leaderless_shards") == 12 }, "shards keep their leaders")
	s.start(1)
	s.awaitReady(1)
	s.await(func() bool {
		return s.scraped(0, "duva_led_shards")+s.scraped(1, "duva_led_shards") == 12 &&
			s.scraped(0, "duva_leaderless_shards") == 0 && s.scraped(0, "duva_elections_total") > before
	}, "the metrics do not show the new leaders")
}

func TestProcessesShowSyncsAndLatencyInMetrics(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"always", "everysec"} {
		s := startStandalone(t, "--appendonly", "yes", "--appendfsync", policy)
		const syncs, latency = "duva_fsync_duration_seconds", "duva_command_duration_seconds"
		s.await(func() bool { return s.scraped(0, syncs+"_count") > 0 }, "the start has no sync")
		before := s.scraped(0, syncs+"_count")
		c := proctest.Connect(t, "tcp", s.addresses[0])
		for range 20 {
			_, err := c.Do("SET", "k", "v")
			require.NoError(t, err)
		}
		s.await(func() bool { return s.scraped(0, syncs+"_count") > before }, "%s: the writes have no sync", policy)
		for _, name := range []string{syncs + "_sum", latency + "_sum", latency + `_bucket{le="0.536870912"}`} {
			assert.Positive(t, s.scraped(0, name), name)
		}
		assert.Equal(t, 20.0, s.scraped(0, latency+"_count"))
		assert.Equal(t, 20.0, s.scraped(0, latency+`_bucket{le="+Inf"}`))
		assert.Positive(t, s.scraped(0, "duva_disk_free_bytes"))
		assert.Equal(t, 20.0, s.scraped(0, "duva_request_duration_seconds_count"))
		assert.Positive(t, s.scraped(0, `duva_request_seconds_total{cause="disk"}`))
		s.order(s.addresses[0], "CONFIG", "SET", "latency-tracking", "no")
		assert.NotContains(t, string(s.get(0, "/metrics")), latency)
	}
}

func TestProcessesTimeAForwardedRequestOnce(t *testing.T) {
	t.Parallel()
	s := startServers(t, 3)
	s.order(s.addresses[0], "CONFIG", "SET", "redirect", "forward")
	sum := func(name string) (sum float64) {
		for i := range s.addresses {
			sum += s.scraped(i, name)
		}
		return sum
	}
	c, before := proctest.Connect(t, "tcp", s.addresses[0]), sum("duva_request_duration_seconds_count")
	var commands [][]string
	for i := range 30 {
		key := strconv.Itoa(i)
		commands = append(commands, []string{"SET", key, "v"}, []string{"MGET", key, "a", "b"}, []string{"MULTI"}, []string{"DEL", key}, []string{"EXEC"})
	}
	for i := range 30 {
		commands = append(commands, []string{"GET", strconv.Itoa(i)})
	}
	require.NoError(t, c.Send(commands...))
	for range commands {
		_, err := c.Receive()
		require.NoError(t, err)
	}
	for _, command := range commands {
		_, err := c.Do(command...)
		require.NoError(t, err)
	}
	assert.EqualValues(t, 2*len(commands), sum("duva_request_duration_seconds_count")-before)
	for _, cause := range []string{"disk", "majority", "leader"} {
		assert.Positive(t, s.scraped(0, `duva_request_seconds_total{cause="`+cause+`"}`), cause)
	}
}
