//go:build interop

package interop

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/session"
	"duva/cluster/tests/porttest"
)

// startRedisCluster starts two nodes of a Redis Cluster and returns a connection to the first, which has the slots 0 to
// 8191, and the address of the second.
func startRedisCluster(t *testing.T) (first *testClient, second string) {
	var clients []*testClient
	ports := porttest.Free(t, 2)
	for i, slots := range []string{"0 8191", "8192 16383"} {
		c := dial(t, "unix", startRedis(t, "--cluster-enabled", "yes", "--cluster-node-timeout", "600000", "--port", strconv.Itoa(ports[i]), "--bind", "127.0.0.1"))
		require.Equal(t, "+OK\r\n", c.do(strings.Fields("CLUSTER ADDSLOTSRANGE "+slots)...))
		clients = append(clients, c)
	}
	require.Equal(t, "+OK\r\n", clients[1].do("CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(ports[0])))
	for info := ""; !strings.Contains(info, "cluster_state:ok") || !strings.Contains(info, "cluster_slots_ok:16384"); {
		info = clients[0].do("CLUSTER", "INFO")
	}
	return clients[0], porttest.Address(ports[1])
}

func TestCommandsInAClusterAnswerAsThoseOfRedis(t *testing.T) {
	redis, other := startRedisCluster(t)
	n := startNode(t, "unix")
	to := &session.Routes{Member: true, Shards: make([]session.Route, n.node.Config().Shards)}
	for s := range to.Shards {
		if to.Shards[s] = (session.Route{Address: other}); s < len(to.Shards)/2 {
			to.Shards[s].Led = true
		}
	}
	n.node.SetRoutes(to)
	ours := n.dial()
	// foo belongs to the other node, and all other keys to this one.
	for _, line := range []string{
		"SET hello 1", "GET hello", "GET foo", "SET foo 1", "GET", "SET foo", "NOSUCH foo", "MGET hello {hello}2", "MGET hello bar", "MGET foo hello", "MGET foo {foo}2", "MSET hello 1 bar 2", "MSET hello 1 {hello}2 2",
		"DEL hello bar", "RENAME hello {hello}3", "RENAME {hello}3 hello", "RENAME hello foo", "OBJECT ENCODING foo", "OBJECT ENCODING hello", "OBJECT HELP x", "MEMORY USAGE foo",
		"SELECT 0", "SELECT x", "SELECT 99999999999", "SWAPDB 0 1", "SWAPDB x", "MOVE foo 1", "COPY hello {hello}4", "COPY hello {hello}4 DB 0", "COPY hello foo DB 1",
		"READONLY", "GET foo", "READONLY x", "READWRITE", "ASKING", "GET hello", "DBSIZE", "FLUSHALL x", "FLUSHDB ASYNC SYNC", "FLUSHDB", "DBSIZE", "RANDOMKEY", "SCAN 0", "KEYS *", "FLUSHALL ASYNC", "PING",
		"COMMAND INFO readonly readwrite asking", "CLIENT PAUSE 1000000 WRITE", "SET foo 1", "MSET hello 1 bar 2", "CLIENT UNPAUSE", "CONFIG SET maxmemory 1", "SET foo 1", "SET hello 1", "CONFIG SET maxmemory 0",
		"MULTI", "SET hello 1", "GET {hello}2", "PING", "EXEC", "MULTI", "EXEC", "MULTI", "PING", "EXEC", "MULTI", "GET foo", "PING", "EXEC", "MULTI", "SET hello 1", "SET bar 1", "EXEC", "EXEC",
		"MULTI", "MGET hello bar", "EXEC", "WATCH foo", "WATCH hello bar", "WATCH hello {hello}2", "GET hello", "MULTI", "SET hello 2", "EXEC", "GET hello",
		"WATCH hello", "SET hello 3", "MULTI", "SET hello 4", "EXEC", "GET hello", "WATCH hello", "SET hello 3", "MULTI", "PING", "EXEC", "MULTI", "PUBLISH a x", "SPUBLISH foo x", "EXEC", "READONLY", "MULTI", "GET foo", "EXEC", "READWRITE", "FLUSHALL",
	} {
		args := strings.Fields(line)
		assert.Equal(t, redis.do(args...), ours.do(args...), line)
	}
	assert.Equal(t, flagsOf(redis), flagsOf(ours))

	replica := dial(t, "unix", startRedis(t, "--replicaof", "127.0.0.1 1"))
	shown := *to
	shown.Replica = true
	n.node.SetRoutes(&shown)
	for _, line := range []string{"FLUSHALL", "FLUSHALL x", "FLUSHDB", "DBSIZE"} {
		assert.Equal(t, replica.do(strings.Fields(line)...), ours.do(strings.Fields(line)...), line)
	}
}

// flagsOf returns the flags of a client after READONLY.
func flagsOf(c *testClient) string {
	c.do("READONLY")
	_, after, _ := strings.Cut(c.do("CLIENT", "INFO"), " flags=")
	flags, _, _ := strings.Cut(after, " ")
	return flags
}
