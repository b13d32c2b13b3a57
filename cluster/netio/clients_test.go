package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// TestClientsConnectUnmodified sends the commands that client libraries and tools send when they connect,
// and checks the begin of each reply. "-" stands for an error that the client accepts: the command does not
// exist yet.
func TestClientsConnectUnmodified(t *testing.T) { // seed:P1, seed:P4, seed:C7
	const unknown = "-ERR unknown command '"
	for _, tt := range []struct {
		client  string
		dialogs [][2]string // command, begin of the reply
	}{
		{"go-redis 9", [][2]string{
			{"hello 3", "%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n8.8.0\r\n$5\r\nproto\r\n:3\r\n"},
			{"client setname app", "+OK"}, {"client setinfo LIB-NAME go-redis(,go1.26.0)", "+OK"}, {"client setinfo LIB-VER 9.23.0", "+OK"},
			{"client maint_notifications on", "-ERR unknown subcommand 'maint_notifications'. Try CLIENT HELP."},
			{"get none", "_\r\n"}, {"set k v ex 60 nx", "+OK"}, {"ping", "+PONG"},
		}},
		{"rueidis", [][2]string{
			{"HELLO 3", "%7"}, {"CLIENT TRACKING ON OPTIN", "+OK"},
			{"CLIENT SETINFO LIB-NAME rueidis", "+OK"}, {"CLIENT SETINFO LIB-VER 1.0.79", "+OK"}, {"PTTL none", ":-2"},
		}},
		{"redis-py 6", [][2]string{
			{"HELLO 3", "%7"}, {"CLIENT SETNAME worker", "+OK"}, {"CLIENT SETINFO LIB-NAME redis-py", "+OK"}, {"CLIENT SETINFO LIB-VER 6.4.0", "+OK"},
			{"SELECT 3", "+OK"}, {"SET k v PX 1000000", "+OK"}, {"GET k", "$1\r\nv\r\n"},
		}},
		{"redigo, redis-py 4, redis-rb", [][2]string{{"SELECT 1", "+OK"}, {"CLIENT SETNAME x", "+OK"}, {"GET none", "$-1"}}},
		{"ioredis 5", [][2]string{
			{"client SETINFO LIB-NAME ioredis", "+OK"}, {"client SETINFO LIB-VER 5.6.1", "+OK"}, {"info", "$"}, {"select 2", "+OK"},
			{"command", "*"},
		}},
		{"node-redis 5", [][2]string{
			{"HELLO 2", "*14\r\n"}, {"CLIENT SETINFO LIB-NAME node-redis", "+OK"}, {"CLIENT SETINFO LIB-VER 5.8.2", "+OK"},
		}},
		{"Lettuce, Jedis", [][2]string{
			{"HELLO 3", "%7"}, {"CLIENT SETINFO lib-name Lettuce", "+OK"}, {"CLIENT SETINFO lib-ver 6.7.1", "+OK"}, {"CLIENT INFO", "="}, {"PING", "+PONG"},
		}},
		{"redis-cli", [][2]string{{"COMMAND DOCS", "*"}, {"COMMAND", "*"}, {"DBSIZE", ":"}, {"SCAN 0", "*2"}, {"TYPE k", "+"}, {"STRLEN k", ":"}}},
		{"redis-benchmark", [][2]string{{"CONFIG GET save", "*2\r\n$4\r\nsave\r\n$23\r\n3600 1 300 100 60 10000\r\n"}, {"CONFIG GET appendonly", "*2\r\n$10\r\nappendonly\r\n$2\r\nno\r\n"}}},
		{"RedisInsight", [][2]string{
			{"INFO", "$"}, {"MODULE LIST", "*5\r\n*8\r\n$4\r\nname\r\n$6\r\nReJSON\r\n$3\r\nver\r\n:80800\r\n"}, {"INFO modules", "$390\r\n# Modules\r\nmodule:name=ReJSON,ver=80800,"}, {"COMMAND INFO get", "*1\r\n*10\r\n$3\r\nget\r\n:2\r\n"},
			{"CONFIG GET databases", "*2\r\n$9\r\ndatabases\r\n$2\r\n16\r\n"}, {"DBSIZE", ":"}, {"SCAN 0 MATCH * COUNT 500 TYPE string", "*2"}, {"TTL k", ":"},
			{"CLIENT LIST", "$"}, {"SLOWLOG GET", "*0\r\n"}, {"CONFIG GET slowlog*", "*8\r\n"}, {"ACL WHOAMI", "$7\r\ndefault"}, {"PING", "+PONG"},
		}},
		{"redis_exporter", [][2]string{
			{"CLIENT SETNAME redis_exporter", "+OK"}, {"CONFIG GET *", "*"}, {"INFO ALL", "$"}, {"LATENCY LATEST", "*0\r\n"}, {"CLIENT LIST", "$"},
		}},
		{"phpredis, hiredis", [][2]string{{"GET none", "$-1\r\n"}}},
	} {
		t.Run(tt.client, func(t *testing.T) {
			n := startNode(t, "tcp", "--slowlog-log-slower-than", "-1") // a busy machine may run INFO slowly
			single, pipelined := n.dial(), n.dial()
			var all strings.Builder
			for _, d := range tt.dialogs {
				all.WriteString(request(strings.Fields(d[0])...))
			}
			for _, d := range tt.dialogs {
				assert.Contains(t, " "+single.do(strings.Fields(d[0])...), " "+d[1], "%s", d[0])
			}
			n.ask("FLUSHALL")
			pipelined.send(all.String())
			for _, d := range tt.dialogs {
				assert.Contains(t, " "+pipelined.read(), " "+d[1], "%s, in a pipeline", d[0])
			}
		})
	}
}

// TestInfoHoldsWhatClientsLookFor checks the lines of INFO that clients and tools wait for or depend on.
func TestInfoHoldsWhatClientsLookFor(t *testing.T) { // seed:C10
	n := startNode(t, "tcp")
	n.ask("SET", "k", "v", "EX", "100")
	v, _, err := resp.Decode([]byte(n.ask("INFO")))
	require.NoError(t, err)
	for _, line := range []string{"loading:0", "redis_version:8.8.0", "redis_mode:standalone", "role:master", "connected_slaves:0", "cluster_enabled:0",
		"maxmemory_policy:noeviction", "connected_clients:1", "db0:keys=1,expires=1,avg_ttl=", "# Keyspace", "uptime_in_seconds:", "used_memory:", "process_id:"} {
		assert.Contains(t, string(v.Text), "\r\n"+line, line)
	}
	assert.Contains(t, n.ask("INFO", "persistence"), "# Persistence\r\nloading:0\r\n")
	assert.Equal(t, "$0\r\n\r\n", n.ask("INFO", "no-such-section"))
}
