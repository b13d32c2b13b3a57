//go:build interop

package interop

import (
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// oldRedis starts a redis-server that has keys of all types, and returns a client and its address. The address is that of a
// proxy, because redis-server cannot choose a free port.
func oldRedis(t testing.TB) (p *testClient, address string) {
	socket := startRedis(t, "--enable-debug-command", "yes")
	l := listenAnywhere(t)
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			to, err := net.Dial("unix", socket)
			if err != nil {
				_ = from.Close()
				continue
			}
			pipe := func(a, b net.Conn) {
				_, _ = io.Copy(a, b)
				_, _ = a.Close(), b.Close()
			}
			go pipe(from, to)
			go pipe(to, from)
		}
	}()
	return dial(t, "unix", socket), l.Addr().String()
}

func TestKeysOfARedisServerAreLoaded(t *testing.T) { // origin:O18
	redis, address := oldRedis(t)
	fillContainers(redis)
	for i, v := range []string{"", "0", "-1", "007", "3000000000", "text", "\x00\xff\r\nbinary", strings.Repeat("compressible ", 500), strings.Repeat("x", 16<<20)} {
		redis.do("SET", fmt.Sprint("text:", i), v)
	}
	redis.do("EXPIRE", "text:3", "1000")
	keys, _, err := resp.Decode([]byte(redis.do("KEYS", "*")))
	require.NoError(t, err)
	redis.do("XADD", "stream", "*", "f", "v")

	p := startProcess(t, "--enable-debug-command", "yes", "--origin", "*", "redis://"+address, "timeout", "1m").dial()
	assert.Equal(t, ":1\r\n", p.do("XLEN", "stream"))
	for _, key := range keys.List {
		p.do("STRLEN", string(key.Text)) // it loads keys of all types
	}
	assert.Equal(t, redis.do("DBSIZE"), p.do("DBSIZE"))
	assert.Equal(t, redis.do("DEBUG", "DIGEST"), p.do("DEBUG", "DIGEST"))
	for _, key := range []string{"text:3", "list:600"} {
		assert.InDelta(t, decoded(redis.do("EXPIRETIME", key)).Int, decoded(p.do("EXPIRETIME", key)).Int, proctest.Patience.Seconds(), key)
	}
}

func TestOriginFillCopiesAllKeysOfARedisServer(t *testing.T) { // origin:O18
	redis, address := oldRedis(t)
	fillContainers(redis)
	redis.do("DEBUG", "POPULATE", "5000", "many", "100")
	dir := t.TempDir()
	p := startProcess(t, "--dir", dir, "--enable-debug-command", "yes", "--origin", "*", "redis://"+address, "timeout", "1m").dial()
	p.do("SET", "many:7", "mine")
	assert.Equal(t, ":10\r\n", p.do("ORIGIN", "FILL", "many:1?"))
	assert.Equal(t, ":5009\r\n", p.do("ORIGIN", "FILL", "*"))
	assert.Equal(t, bulk("mine"), p.do("GET", "many:7"))
	redis.do("SET", "many:7", "mine")
	digest := redis.do("DEBUG", "DIGEST")
	assert.Equal(t, digest, p.do("DEBUG", "DIGEST"))

	require.Equal(t, "+OK\r\n", p.do("SAVE"))
	out, err := exec.Command(redistest.Tool(t, "redis-check-rdb"), filepath.Join(dir, "dump.rdb")).CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Contains(t, string(out), "AUX FIELD duva-loaded = '1'")
	other := dial(t, "unix", startRedis(t, "--dir", dir, "--enable-debug-command", "yes"))
	assert.Equal(t, digest, other.do("DEBUG", "DIGEST"), "Redis reads the dump, too")
}

func TestChangesInARedisServerAreSeen(t *testing.T) { // origin:O17
	redis, address := oldRedis(t)
	p := startProcess(t, "--origin", "user:*", "redis://"+address, "follow", "yes", "timeout", "1m")
	following := func() {
		p.until("notices", func() bool { return strings.Contains(p.ask("ORIGIN", "LIST"), " up  ") })
	}
	following()
	for i := range 20 {
		value := strings.Repeat("x", i)
		redis.do("SET", "user:1", value)
		p.until("the new value", func() bool { return p.ask("GET", "user:1") == bulk(value) })
	}
	for i := range 100 {
		value := strings.Repeat("y", i)
		redis.do("SET", "user:1", value)
		require.Equal(t, "+OK\r\n"+bulk(value), p.ask("ORIGIN", "SYNC", "0")+p.ask("GET", "user:1"))
	}
	redis.do("HSET", "user:2", "a", "1")
	assert.Equal(t, bulk("1"), p.ask("HGET", "user:2", "a"))
	redis.do("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes")
	redis.do("HSET", "user:2", "a", "2")
	p.until("the value after the connection was lost", func() bool { return p.ask("HGET", "user:2", "a") == bulk("2") })
	redis.do("FLUSHALL")
	p.until("no value", func() bool { return p.ask("GET", "user:1") == "$-1\r\n" })
}
