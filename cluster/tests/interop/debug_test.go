//go:build interop

package interop

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// All test values of DEBUG PROTOCOL are the same bytes as those of Redis, in RESP2 and RESP3.
func TestDebugProtocolIsThatOfRedis(t *testing.T) { // seed:P2
	redis := startRedis(t, "--enable-debug-command", "yes")
	n := startNode(t, "unix", "--enable-debug-command", "yes")
	constant := cut(`version\r\n\$\d+\r\n[\d.]+|id\r\n:\d+`) // without the variable parts of the reply to HELLO
	for _, kind := range []string{"string", "integer", "double", "bignum", "null", "array", "set", "map", "attrib", "push", "verbatim", "true", "false",
		"STRING", "False", "nope", ""} {
		for _, in := range []string{request("DEBUG", "PROTOCOL", kind), request("HELLO", "3") + request("debug", "protocol", kind)} {
			in += request("PING")
			want, got := exchange(t, "unix", redis, in), exchange(t, n.network, n.addr.String(), in)
			want, got = constant(withoutModules(want)), constant(got)
			if kind != "push" || !unordered(want, got) { // Duva sends the message before the reply, like Redis 7.0
				assert.Equal(t, want, got, "%q", in)
			}
		}
	}
	for _, in := range []string{request("DEBUG", "PROTOCOL"), request("DEBUG", "PROTOCOL", "string", "x")} {
		assert.Equal(t, exchange(t, "unix", redis, in), exchange(t, n.network, n.addr.String(), in), "%q", in)
	}
}

// Without an append-only file, Duva has the keys of its last dump after DEBUG LOADAOF, like a redis-server that is started again.
func TestDebugLoadAOFLeavesTheKeysOfRedis(t *testing.T) { // seed:C5
	dir := t.TempDir()
	settings := []string{"--enable-debug-command", "yes", "--dir", dir}
	redis := startRedis(t, settings...)
	n := startProcess(t, "--enable-debug-command", "yes", "--save", "")
	before, reload := request("SET", "saved", "1")+request("SAVE")+request("SET", "late", "1"), request("DEBUG", "LOADAOF")
	assert.Equal(t, exchange(t, "unix", redis, before), exchange(t, "tcp", n.addr.String(), before))
	assert.Equal(t, "+OK\r\n", exchange(t, "tcp", n.addr.String(), reload))
	redis = startRedis(t, settings...)
	after := request("MGET", "saved", "late")
	assert.Equal(t, exchange(t, "unix", redis, after), exchange(t, "tcp", n.addr.String(), after))
}

// DEBUG POPULATE creates the keys of Redis, and returns its errors.
func TestDebugPopulateCreatesTheKeysOfRedis(t *testing.T) {
	redis := startRedis(t, "--enable-debug-command", "yes")
	n := startNode(t, "unix", "--enable-debug-command", "yes")
	in := request("SET", "key:1", "old") + request("SELECT", "2") + request("SET", "p:0", "old") + request("SELECT", "0")
	for _, args := range [][]string{{"1000"}, {"1100"}, {"3", "a", "0"}, {"12", "b", "3"}, {"12", "c", "10"}, {"2", "big", "30000"}, {"0"},
		{}, {"x"}, {"-1"}, {"1", "a", "x"}, {"1", "a", "-1"}, {"1", "a", "1", "1"}} {
		in += request(append([]string{"DEBUG", "POPULATE"}, args...)...)
	}
	in += request("DBSIZE") + request("MGET", "key:0", "key:1", "key:1099", "a:2", "b:11", "c:11", "big:0", "big:1") +
		request("SELECT", "2") + request("DEBUG", "POPULATE", "2", "p") + request("MGET", "p:0", "p:1") + request("DEBUG", "DIGEST")
	assert.Equal(t, exchange(t, "unix", redis, in), exchange(t, n.network, n.addr.String(), in))
}
