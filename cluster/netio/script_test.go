package netio

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

// anyCommand is a script that runs the command in ARGV.
const anyCommand = "return redis.call(unpack(ARGV))"

func inScript(c *testClient, command string) string {
	return c.do(append([]string{"EVAL", anyCommand, "1", "k"}, strings.Fields(command)...)...)
}

func TestScriptsSeeTheServer(t *testing.T) {
	n := startNode(t, "tcp", "--enable-debug-command", "local")
	c := n.dial()
	n.dial().do("SUBSCRIBE", "news")
	n.dial().do("SSUBSCRIBE", "door")
	c.do("SET", "k", "v")
	for _, command := range []string{
		"PUBSUB CHANNELS n*", "PUBSUB NUMSUB news door", "PUBSUB NUMPAT", "PUBSUB SHARDCHANNELS", "PUBSUB SHARDNUMSUB door", "PUBSUB HELP",
		"MEMORY USAGE k", "COMMAND COUNT", "SLOWLOG RESET", "WAIT 0 0", "DEBUG PROTOCOL integer", "DEBUG DIGEST-VALUE k",
	} {
		assert.Equal(t, c.do(strings.Fields(command)...), inScript(c, command), command)
	}
	assert.Contains(t, inScript(c, "INFO memory"), "maxmemory_policy:noeviction")
	assert.Contains(t, inScript(c, "CLUSTER KEYSLOT k"), "cluster support disabled")
	assert.Contains(t, inScript(startNode(t, "tcp").dial(), "DEBUG PROTOCOL integer"), "not allowed from script")
}

func TestTheCommandsOfScriptsAreShownAndCounted(t *testing.T) {
	n := startNode(t, "tcp")
	monitor, c := n.dial(), n.dial()
	monitor.do("MONITOR")
	c.send(request("SET", "k", "v") + request("EVAL", "redis.call('get', 'k') redis.call('select', 2) redis.pcall('lset', 'k', 0, 1)", "0") + request("ECHO", "end"))
	sender := regexp.MustCompile(`^\+[0-9.]+ | 127[0-9.:]+`)
	for _, want := range []string{`[0] "SET"`, `[0] "EVAL"`, `[0 lua] "get" "k"`, `[0 lua] "select" "2"`, `[2 lua] "lset"`, `[0] "ECHO"`} {
		line := sender.ReplaceAllString(monitor.read(), "")
		assert.True(t, strings.HasPrefix(line, want), "%s is not %s", line, want)
	}
	stats := n.ask("INFO", "commandstats")
	assert.Contains(t, stats, "cmdstat_get:calls=1,")
	assert.Regexp(t, `cmdstat_lset:calls=1,.*failed_calls=1`, stats)
}

func TestADenialInAScriptIsInTheLog(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("ACL", "SETUSER", "app", "on", "nopass", "~k", "+@all")
	c := n.dial()
	c.do("AUTH", "app", "any")
	require.Contains(t, inScript(c, "GET secret"), "No permissions to access a key")
	assert.Contains(t, n.ask("ACL", "LOG"), bulk("context")+bulk("lua")+bulk("object")+bulk("secret")+bulk("username")+bulk("app"))
	assert.Regexp(t, `cmdstat_get:calls=0,.*rejected_calls=1`, n.ask("INFO", "commandstats"))
}

func TestAScriptThatReadsMakesItsClientTrackTheKeys(t *testing.T) {
	n := startNode(t, "tcp")
	c := n.dial()
	c.do("HELLO", "3")
	c.do("CLIENT", "TRACKING", "ON")
	inScript(c, "SET other 1")
	n.ask("SET", "k", "1")
	require.Equal(t, "+PONG\r\n", c.do("PING"), "a script that only writes tracks nothing")
	inScript(c, "GET other")
	for _, key := range []string{"k", "other"} {
		n.ask("SET", key, "2")
		assert.Equal(t, ">2\r\n"+bulk("invalidate")+"*1\r\n"+bulk(key), c.read())
	}
}

// The replies are those of Redis 8.8.
func TestAFullServerRunsScriptsAndTransactionsThatNeedNoMemory(t *testing.T) {
	const full, aborted = "-" + cache.ErrMemory + "\r\n", "-EXECABORT"
	n := startNode(t, "tcp")
	c, early := n.dial(), n.dial()
	c.do("RPUSH", "active", "job")
	early.do("MULTI")
	early.do("DEL", "active")
	early.do("EVAL", "#!lua\nreturn 1", "0")
	c.do("CONFIG", "SET", "maxmemory", "1")
	assert.Contains(t, early.do("EXEC"), aborted)

	assert.Equal(t, ":1\r\n", c.do("EVAL", "return redis.call('SADD', KEYS[2], redis.call('LPOP', KEYS[1]))", "2", "active", "done"))
	assert.Contains(t, inScript(c, "SET k v"), cache.ErrMemory)
	assert.Equal(t, full, c.do("EVAL", "#!lua\nreturn 1", "0"))
	assert.Equal(t, ":1\r\n", c.do("EVAL", "#!lua flags=no-writes\nreturn 1", "0"))
	assert.Equal(t, ":1\r\n", c.do("EVAL", "#!lua flags=allow-oom\nreturn redis.call('INCR', KEYS[1])", "1", "k"))

	for _, command := range []string{"MULTI", "GET k", "DEL k"} {
		require.NotEqual(t, full, c.do(strings.Fields(command)...), command)
	}
	assert.Equal(t, "*2\r\n$1\r\n1\r\n:1\r\n", c.do("EXEC"))
	c.do("MULTI")
	assert.Equal(t, full, c.do("SET", "k", "v"))
	assert.Contains(t, c.do("EXEC"), aborted)
}
