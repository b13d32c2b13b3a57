//go:build interop

package interop

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestSlowlogShowsWhatThatOfRedisShows(t *testing.T) { // seed:C10
	redis, ours := dial(t, "unix", startRedis(t, "--slowlog-log-slower-than", "0")), startNode(t, "tcp", "--slowlog-log-slower-than", "0").dial()
	show := func(p *testClient) string {
		v, _, err := resp.Decode([]byte(p.do("SLOWLOG", "GET", "-1")))
		require.NoError(t, err)
		var b strings.Builder
		for _, e := range v.List {
			require.Len(t, e.List, 6)
			fmt.Fprintln(&b, e.List[0].Int, e.List[3].String(), string(e.List[5].Text))
		}
		return b.String()
	}
	for _, p := range []*testClient{redis, ours} { // commands of a new connection may be in the log already
		p.do("SLOWLOG", "RESET")
	}
	for _, args := range [][]string{
		{"SET", "k", "v"}, {"GET"}, {"foo"}, {"INCR", "k"}, {"CLIENT", "SETNAME", "me"}, {"CLIENT", "FOO"}, {"MGET", "a", "b"}, {"KEYS", "*"}, {"PING"},
		{"SET", "k", strings.Repeat("x", 128)}, {"SET", "k", strings.Repeat("x", 129)}, append([]string{"DEL"}, make([]string, 31)...), append([]string{"DEL"}, make([]string, 32)...),
		{"AUTH", "x"}, {"AUTH", "u", "p"}, {"HELLO", "2", "AUTH", "default", "x", "SETNAME", "you"}, {"HELLO", "2", "AUTH", "u", "x"},
		{"CONFIG", "SET", "requirepass", "p", "timeout", "0"}, {"CONFIG", "SET", "timeout", "0", "RequirePass", ""}, {"CONFIG", "GET", "timeout"}, {"RESET"},
		{"SLOWLOG"}, {"SLOWLOG", "foo"}, {"SLOWLOG", "GET", "x"}, {"SLOWLOG", "GET", "-2"}, {"SLOWLOG", "GET", "1", "2"}, {"SLOWLOG", "LEN", "x"}, {"SLOWLOG", "LEN"}, {"SLOWLOG", "GET", "0"},
		{"CONFIG", "SET", "slowlog-max-len", "-1"}, {"CONFIG", "SET", "slowlog-log-slower-than", "-2"}, {"CONFIG", "GET", "slowlog-max-len"}, {"CONFIG", "GET", "slowlog-log-slower-than"},
	} {
		want, got := redis.do(args...), ours.do(args...)
		if args[0] != "HELLO" {
			assert.Equal(t, want, got, "%.100q", args)
		}
	}
	assert.Equal(t, show(redis), show(ours))
	for _, args := range [][]string{{"CONFIG", "SET", "slowlog-max-len", "10"}, {"SLOWLOG", "LEN"}, {"SLOWLOG", "RESET"}, {"CONFIG", "SET", "slowlog-log-slower-than", "-1"}, {"SLOWLOG", "RESET"}, {"GET", "k"}, {"SLOWLOG", "LEN"}, {"SLOWLOG", "GET"}} {
		assert.Equal(t, redis.do(args...), ours.do(args...), "%q", args)
	}
}

func TestLatencyAnswersAsThatOfRedis(t *testing.T) {
	redis, ours := dial(t, "unix", startRedis(t)), startNode(t, "tcp").dial()
	for _, line := range []string{"LATENCY", "LATENCY foo", "LATENCY LATEST", "LATENCY LATEST x", "LATENCY HISTORY", "LATENCY HISTORY command", "LATENCY HISTORY foo", "LATENCY RESET", "LATENCY RESET a command", "LATENCY DOCTOR x",
		"CONFIG GET latency-monitor-threshold", "CONFIG SET latency-monitor-threshold -1", "CONFIG SET latency-monitor-threshold x", "CONFIG SET latency-monitor-threshold 10000", "LATENCY LATEST"} {
		assert.Equal(t, redis.do(strings.Fields(line)...), ours.do(strings.Fields(line)...), line)
	}
}
