//go:build interop

package interop

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkImport imports 1 million keys of 64 bytes from a redis-server that accepts 5,000 writes a second meanwhile, and then
// finishes. All keys must be equal. load-ms is the time until the import follows the source, paused-ms the pause that
// FINISH reports, and longest-ms the longest time for which a client has waited for 50 writes, errors included.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Import -benchtime 5x
func BenchmarkImport(b *testing.B) {
	var load, paused, longest time.Duration
	for range b.N {
		redis, address := oldRedis(b)
		redis.do("DEBUG", "POPULATE", "1000000", "key", "64")
		p := startProcess(b, "--save", "", "--enable-debug-command", "yes")
		began := time.Now()
		require.Equal(b, "+OK\r\n", p.importFrom(address))
		writer := make(chan time.Duration)
		go func() { writer <- writeUntilRefused(redis) }()
		p.importing("state:following")
		load += time.Since(began)
		<-time.After(time.Second) // the benchmark of a pause needs time before it, too
		reply := p.ask("IMPORT", "FINISH")
		var ms time.Duration
		_, err := fmt.Sscan(reply[strings.LastIndexByte(reply, ':')+1:], &ms)
		require.NoError(b, err, reply)
		paused += ms * time.Millisecond
		longest = max(longest, <-writer)
		p.equals(redis)
		p.Signal(os.Kill)
	}
	b.ReportMetric(float64(load.Milliseconds())/float64(b.N), "load-ms")
	b.ReportMetric(float64(paused.Milliseconds())/float64(b.N), "paused-ms")
	b.ReportMetric(float64(longest.Milliseconds()), "longest-ms")
	b.ReportMetric(0, "ns/op")
}

// writeUntilRefused sends 50 writes each 10 ms until the server refuses them. It returns the longest time until all replies were there.
func writeUntilRefused(redis *testClient) (longest time.Duration) {
	const atOnce = 50
	pace := time.NewTicker(time.Second * atOnce / 5000)
	defer pace.Stop()
	for i := 0; ; i += atOnce {
		var input strings.Builder
		for n := i; n < i+atOnce; n += 5 {
			key := fmt.Sprint("key:", n*7919%1_000_000)
			input.WriteString(request("SET", key, fmt.Sprint("value ", n), "EX", "1000") + request("DEL", key+"1") + request("HSET", "hash", key, "1") +
				request("LPUSH", "list", key) + request("ZADD", "sorted", fmt.Sprint(n), key))
		}
		began := time.Now()
		redis.send(input.String())
		refused := false
		for range atOnce {
			refused = strings.HasPrefix(redis.read(), "-NOREPLICAS") || refused
		}
		if longest = max(longest, time.Since(began)); refused {
			return longest
		}
		<-pace.C
	}
}
