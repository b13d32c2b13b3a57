//go:build interop

package interop

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// atFollower makes the comparisons with redis-server use a follower of three replicated nodes. The few differences that are intended
// refer to this variable.
var atFollower bool

// startCompared starts the server whose replies a test compares with those of redis-server.
func startCompared(t testing.TB, network string, settings ...string) *testNode {
	if atFollower {
		return startFollower(t, network, settings...)
	}
	return startNode(t, network, settings...)
}

// startFollower starts three replicated nodes, each in its own process, and returns one that does not lead. network is tcp or unix.
func startFollower(t testing.TB, network string, settings ...string) *testNode {
	dir, err := os.MkdirTemp("", "duva") // t.TempDir is too long for a socket's name
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	settings = slices.Concat(settings, []string{"--replicated", "--fsync", "no"})
	leader := startProcess(t, settings...)
	settings = append(settings, "--join", leader.addr.String())
	second := startProcess(t, settings...)
	socket := &net.UnixAddr{Net: "unix", Name: filepath.Join(dir, "s")}
	follower := startProcess(t, append(settings, "--unixsocket", socket.Name)...)

	if i := slices.Index(settings, "--requirepass"); i >= 0 {
		follower.ask("AUTH", settings[i+1])
	}
	follower.until("three complete copies", func() bool {
		follower.ask("GET", "k") // the node that runs it counts the miss
		return !strings.Contains(follower.ask("INFO", "stats"), "keyspace_misses:0\r") &&
			strings.Count(follower.ask("CLUSTER", "MEMBERS"), "slave ") == 2 && follower.ask("CLUSTER", "MOVES") == "*0\r\n"
	})
	require.Contains(t, follower.ask("CLUSTER", "MEMBERS"), "myself,slave ")
	follower.ask("CONFIG", "RESETSTAT")
	require.NoError(t, follower.control.Close())
	if balanced {
		second.until("a complete copy", func() bool {
			second.ask("GET", "k")
			return !strings.Contains(second.ask("INFO", "stats"), "keyspace_misses:0\r")
		})
		require.NoError(t, second.control.Close())
		return startBalancer(t, filepath.Join(dir, "b"), leader.addr, second.addr, follower.addr)
	}
	if network == "unix" {
		return &testNode{t: t, network: network, addr: socket}
	}
	return &testNode{t: t, network: "tcp", addr: follower.addr}
}

// A follower of three replicated nodes passes the comparisons that a single server passes.
func TestAFollowerRepliesAsRedisDoes(t *testing.T) {
	atFollower = true
	defer func() { atFollower = false }()

	t.Run("random commands", func(t *testing.T) {
		s := makeStream(t, *interopSeed, *interopCommands/5)
		t.Run("pipelined", func(t *testing.T) { s.send(t, "tcp", s.steps, func() int { return 4096 }) })
		t.Run("one at a time", func(t *testing.T) { s.play(t, "tcp", s.steps[:min(1000, len(s.steps))]) })
	})
	t.Run("transactions", TestTransactionsReplyAsInRedis)
	t.Run("random transactions", TestRandomTransactionsReplyAsInRedis)
	t.Run("watched keys", TestAWatchedKeyIsTouchedAsInRedis)
	t.Run("scripts", TestScriptsReplyAsInRedis)
	t.Run("functions", TestFunctionsReplyAsInRedis)
	t.Run("libraries", TestLibrariesAreExchangedWithRedis)
	t.Run("waiting clients", TestClientsWaitAsInRedis)
	t.Run("clients that wait for streams", TestClientsWaitForStreamsAsInRedis)
	t.Run("events", TestEventsAreThoseOfRedis)
	t.Run("channels", TestChannelsAreThoseOfRedis)
	t.Run("tracking", TestTrackingCommandsReplyAsInRedis)
	t.Run("invalidations", TestInvalidationsAreThoseOfRedis)
	t.Run("changes", TestChangesAreThoseOfRedis)
}
