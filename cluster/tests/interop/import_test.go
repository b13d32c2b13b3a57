//go:build interop

package interop

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// importFrom begins an import from an address.
func (n *testNode) importFrom(address string, more ...string) string {
	host, port, err := net.SplitHostPort(address)
	require.NoError(n.t, err)
	return n.ask(append([]string{"IMPORT", "FROM", host, port}, more...)...)
}

// importing returns the text of IMPORT STATUS when it contains some text.
func (n *testNode) importing(text string) (status string) {
	n.until(text+" in IMPORT STATUS", func() bool {
		v, _, err := resp.Decode([]byte(n.ask("IMPORT", "STATUS")))
		require.NoError(n.t, err)
		status = string(v.Text)
		return strings.Contains(status, text)
	})
	return status
}

// equals waits until both servers have the same keys. Redis counts expired keys until it has deleted them.
func (n *testNode) equals(redis *testClient) {
	n.until("the same digest", func() bool { return redis.do("DEBUG", "DIGEST") == n.ask("DEBUG", "DIGEST") })
}

// write changes keys in all ways that a stream must carry.
func write(redis *testClient, round int) {
	id := fmt.Sprint(round)
	for _, line := range []string{
		"SET new:" + id + " 1 EX 1000", "INCRBY counter 5", "APPEND text:1 x", "LPUSH list:1 " + id, "RPOP list:600", "LTRIM list:5000 0 -3", "SADD set:1 " + id, "SPOP set:5000 3",
		"HINCRBY hash:1 n 2", "ZINCRBY sorted:1 1.25 m", "ZADD sorted:30 inf " + id, "RENAME new:" + id + " renamed:" + id, "PERSIST renamed:" + id, "SET gone x PX 1", "DEL integers:30",
		"SETBIT bits 1000 1", "PFADD visitors " + id, "XADD stream * round " + id, "GEOADD places 13.4 52.5 " + id, "BITOP NOT inverted bits", "ZUNIONSTORE union 2 sorted:1 sorted:30", "EVAL redis.call('INCR',KEYS[1]) 1 counter",
		"MULTI", "SET both:1 " + id, "INCR both:2", "EXEC", "SELECT 3", "RPUSH other " + id, "MOVE other 4", "SELECT 0", "COPY counter copy DB 5 REPLACE",
	} {
		reply := redis.do(strings.Fields(line)...)
		require.False(redis.t, strings.HasPrefix(reply, "-"), "%s: %s", line, reply)
	}
}

func TestImportCopiesARunningRedis(t *testing.T) {
	redis, address := oldRedis(t)
	fillContainers(redis)
	for i, v := range []string{"", "-1", "text", strings.Repeat("compressible ", 500), strings.Repeat("x", 1<<20)} {
		redis.do("SET", fmt.Sprint("text:", i), v)
	}
	write(redis, 0)
	n := startNode(t, "tcp", "--enable-debug-command", "yes", "--timeout", "1")
	require.Equal(t, "+OK\r\n", n.importFrom(address))
	assert.Contains(t, n.importFrom(address), "another import is under way")
	for round := range 50 { // some of them while the dump is being loaded
		write(redis, 1+round)
	}
	n.importing("state:following")
	write(redis, 51)
	reply := n.ask("IMPORT", "FINISH", "60000")
	require.True(t, strings.HasPrefix(reply, "*6\r\n$4\r\nkeys\r\n"), reply)
	assert.Contains(t, reply, "copied_at_the_end\r\n:0\r\n")
	n.equals(redis)
	for _, key := range []string{"renamed:51", "list:600"} {
		assert.Equal(t, redis.do("PEXPIRETIME", key), n.ask("PEXPIRETIME", key), key)
	}
	assert.Contains(t, redis.do("SET", "late", "1"), "-NOREPLICAS", "later writes would be lost")
	n.importing("state:finished")
}

func TestImportContinuesAfterALostConnection(t *testing.T) {
	redis, address := oldRedis(t)
	write(redis, 0)
	n := startNode(t, "tcp", "--enable-debug-command", "yes")
	require.Equal(t, "+OK\r\n", n.importFrom(address))
	n.importing("state:following")
	require.Equal(t, ":1\r\n", redis.do("CLIENT", "KILL", "TYPE", "replica"))
	write(redis, 1)
	n.until("a partial sync", func() bool { return strings.Contains(n.logged(), "import continues") })
	require.True(t, strings.HasPrefix(n.ask("IMPORT", "FINISH", "60000"), "*"))
	n.equals(redis)
}

// A source that cannot continue its history may lack keys that were copied, so the import must not go on silently.
func TestImportEndsIfTheSourceHasForgottenItsHistory(t *testing.T) {
	redis, address := oldRedis(t)
	redis.do("SET", "k", "1")
	n := startNode(t, "tcp")
	require.Equal(t, "+OK\r\n", n.importFrom(address))
	n.importing("state:following")
	assert.Equal(t, "+OK\r\n", redis.do("DEBUG", "CHANGE-REPL-ID"), "as after a restart")
	require.Equal(t, ":1\r\n", redis.do("CLIENT", "KILL", "TYPE", "replica"))
	assert.Contains(t, n.importing("state:failed"), "the source cannot continue")
	assert.Equal(t, bulk("1"), n.ask("GET", "k"))
}

func TestImportCopiesFunctions(t *testing.T) {
	redis, address := oldRedis(t)
	library := func(name, result string) string {
		return "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return '" + result + "' end)"
	}
	load := func(p *testClient, name, result string) {
		require.Equal(t, bulk(name), p.do("FUNCTION", "LOAD", "REPLACE", library(name, result)))
	}
	load(redis, "a", "1")
	load(redis, "b", "1")
	n := startNode(t, "tcp")
	load(n.dial(), "a", "ours")
	require.Equal(t, "+OK\r\n", n.importFrom(address, "REPLACE"))
	n.importing("state:following")
	assert.Equal(t, redis.do("FUNCTION", "LIST", "WITHCODE", "LIBRARYNAME", "a"), n.ask("FUNCTION", "LIST", "WITHCODE", "LIBRARYNAME", "a"))
	assert.Equal(t, bulk("1"), n.ask("FCALL", "b", "0"))

	redis.do("SELECT", "3")
	load(redis, "a", "2")
	load(redis, "c", "2")
	require.Equal(t, "+OK\r\n", redis.do("FUNCTION", "DELETE", "b"))
	require.Contains(t, n.ask("IMPORT", "FINISH"), "keys")
	assert.Equal(t, bulk("2"), n.ask("FCALL", "a", "0"))
	assert.Equal(t, bulk("2"), n.ask("FCALL", "c", "0"))
	assert.Contains(t, n.ask("FCALL", "b", "0"), "not found")
}

func TestImportRefusesWhatItCannotCopy(t *testing.T) {
	redis, address := oldRedis(t)
	n := startNode(t, "tcp", "--databases", "2")
	redis.do("SET", "k", "theirs")
	n.ask("SET", "k", "ours")
	require.Equal(t, "+OK\r\n", n.importFrom(address))
	assert.Contains(t, n.importing("state:failed"), `no key has changed: the key "k" exists here already`)
	require.Equal(t, "+OK\r\n", n.importFrom(address, "REPLACE"))
	n.importing("state:following")
	assert.Equal(t, bulk("theirs"), n.ask("GET", "k"))

	library := "#!lua name=l\nredis.register_function('f', function() return '%s' end)"
	require.Equal(t, "$1\r\nl\r\n", n.ask("FUNCTION", "LOAD", fmt.Sprintf(library, "ours")))
	require.Equal(t, "$1\r\nl\r\n", redis.do("FUNCTION", "LOAD", fmt.Sprintf(library, "theirs")))
	n.importing("not_supported:function|load 1")
	assert.Contains(t, n.ask("IMPORT", "FINISH"), "does not support some writes of the source (function|load 1)")
	assert.Equal(t, bulk("ours"), n.ask("FCALL", "f", "0"))
	assert.Equal(t, "+OK\r\n", redis.do("SET", "k", "still written"))
	assert.Equal(t, "+OK\r\n", n.ask("IMPORT", "STOP"))
	n.importing("state:stopped")

	redis.do("SELECT", "2")
	redis.do("SET", "k", "1")
	assert.Contains(t, n.importFrom(address), "--databases 3")

	redis.do("ACL", "SETUSER", "ann", "on", ">secret", "~*", "+@all", "-psync")
	redis.do("FLUSHALL")
	assert.Contains(t, n.importFrom(address, "AUTH", "ann", "wrong"), "WRONGPASS")
	assert.Contains(t, n.importFrom(address, "AUTH", "ann", "secret"), "+psync")
	assert.NotContains(t, n.logged(), "secret")
	assert.Contains(t, n.importFrom(n.addr.String()), "the source is this server")
}
