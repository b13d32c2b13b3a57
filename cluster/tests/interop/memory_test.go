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

func TestMaxmemoryAnswersAsRedis(t *testing.T) { // seed:S12, seed:X36, seed:C7
	redis, ours := dial(t, "unix", startRedis(t)), startNode(t, "tcp").dial()
	same := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			assert.Equal(t, redis.do(strings.Fields(line)...), ours.do(strings.Fields(line)...), line)
		}
	}
	// The number in such a reply depends on whether a second has ended since the write.
	sameButTheNumber := func(lines ...string) {
		t.Helper()
		number := regexp.MustCompile(`^:\d+`)
		for _, line := range lines {
			want, got := redis.do(strings.Fields(line)...), ours.do(strings.Fields(line)...)
			assert.Equal(t, number.ReplaceAllString(want, ":n"), number.ReplaceAllString(got, ":n"), line)
		}
	}
	same("SET k v", "SET n 1", "SET e v EX 1000")
	same("CONFIG SET lfu-decay-time 0") // or else a counter would fall when a minute ends
	for _, policy := range []string{"noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"} {
		same("CONFIG SET maxmemory-policy "+policy, "CONFIG GET maxmemory*policy", "SET new"+policy+" v", "OBJECT FREQ new"+policy,
			"OBJECT FREQ none", "OBJECT IDLETIME none", "OBJECT FREQ", "OBJECT FREQ a b")
		sameButTheNumber("OBJECT IDLETIME new" + policy)
	}
	same("CONFIG SET maxmemory-samples x", "CONFIG SET maxmemory-samples 7", "CONFIG GET maxmemory-samples", "CONFIG SET lfu-log-factor -1", "CONFIG SET lfu-log-factor 0",
		"CONFIG GET lfu-log-factor", "CONFIG SET lfu-decay-time x", "CONFIG SET lfu-decay-time 0", "CONFIG GET lfu-decay-time", "CONFIG SET maxmemory 1tb")

	// These are counters. A factor of 0 makes them count every time.
	same("CONFIG SET maxmemory-policy allkeys-lfu", "SET f v", "OBJECT FREQ f", "GET f", "GET f", "OBJECT FREQ f", "SET f w", "OBJECT FREQ f", "TOUCH f", "OBJECT FREQ f",
		"APPEND f x", "OBJECT FREQ f", "MGET f f", "OBJECT FREQ f", "STRLEN f", "OBJECT FREQ f", "TTL f", "OBJECT FREQ f", "TYPE f", "EXISTS f", "OBJECT FREQ f", "OBJECT ENCODING f",
		"EXPIRE f 100", "PERSIST f", "OBJECT FREQ f", "SETRANGE f 0 y", "GETRANGE f 0 1", "OBJECT FREQ f", "GETEX f", "OBJECT FREQ f", "SET f v GET", "OBJECT FREQ f",
		"GETSET f z", "OBJECT FREQ f", "SET f v NX", "SET f v XX", "OBJECT FREQ f", "DEL f")

	same("CONFIG SET maxmemory-policy noeviction maxmemory 1", "SET k w", "SET x w", "GET k", "APPEND k w", "INCR n", "INCRBYFLOAT n 1", "MSET a 1 b 2", "MSETNX a 1", "SETNX k v", "SETRANGE k 0 v",
		"COPY k l", "RENAME k k2", "RENAME k2 k", "GETSET k v", "GETDEL none", "GETEX k", "EXPIRE k 100", "PERSIST k")
	sameButTheNumber("TTL e")
	same("PING", "SETEX q 1 v", "SET", "DEL e", "EXISTS k", "FLUSHALL", "SET k v",
		"CONFIG SET maxmemory-policy allkeys-lru", "SET k v", "CONFIG SET maxmemory 0", "SET k v", "GET k")

	same("MEMORY", "MEMORY foo", "MEMORY USAGE", "MEMORY USAGE none", "MEMORY USAGE k SAMPLES", "MEMORY USAGE k SAMPLES x", "MEMORY USAGE k SAMPLES -1", "MEMORY USAGE k FOO 1", "MEMORY USAGE none SAMPLES 3",
		"MEMORY USAGE k SAMPLES 1 SAMPLES x", "MEMORY STATS x", "MEMORY DOCTOR x", "MEMORY PURGE", "COMMAND INFO memory|usage memory|stats memory|doctor memory|purge memory|malloc-stats memory|help", "COMMAND GETKEYS MEMORY USAGE k")
}

// names returns the names in a map, or in lines of the form "name:value".
func names(t *testing.T, reply string) (all []string) {
	v, _, err := resp.Decode([]byte(reply))
	require.NoError(t, err)
	for i := 0; i < len(v.List); i += 2 {
		all = append(all, string(v.List[i].Text))
	}
	for line := range strings.Lines(string(v.Text)) {
		name, _, _ := strings.Cut(line, ":")
		all = append(all, name)
	}
	return all
}

func TestMemoryHasRedissFields(t *testing.T) {
	redis, ours := dial(t, "unix", startRedis(t)), startNode(t, "tcp").dial()
	for _, p := range []*testClient{redis, ours} {
		p.do("SET", "k", "v")
	}
	assert.Subset(t, names(t, redis.do("MEMORY", "STATS")), names(t, ours.do("MEMORY", "STATS")))
	assert.Subset(t, names(t, redis.do("INFO", "memory")), names(t, ours.do("INFO", "memory")))
}
