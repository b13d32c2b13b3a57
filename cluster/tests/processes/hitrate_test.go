//go:build processes

package processes

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// BenchmarkHitRateAcrossARollingRestart uses three sharded nodes as a cache that holds about a tenth of the keys. Their
// popularity follows Zipf's law. It reports the percentage of hits before the first restart, in the worst period while
// a node is down or has just returned, and in the period right after the last restart.
func BenchmarkHitRateAcrossARollingRestart(b *testing.B) {
	const nodes, keys = 3, 50_000
	s := newServers(b, nodes)
	s.settings = append(s.settings, "--redirect", "forward", "--pipeline-order", "shard", "--fsync", "no",
		"--maxmemory", "20mb", "--maxmemory-policy", "allkeys-lru")
	s.form(nodes)
	popular := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 10, keys)
	hitRate(b, s.addresses[0], popular) // fills the cache
	before, worst, after := hitRate(b, s.addresses[0], popular), 100.0, 0.0
	for i := range nodes {
		other := s.addresses[(i+1)%nodes]
		s.end(i, syscall.SIGTERM)
		down := hitRate(b, other, popular)
		s.start(i)
		s.awaitReady(i)
		s.awaitShares(nodes)
		after = hitRate(b, other, popular)
		worst = min(worst, down, after)
	}
	b.ReportMetric(before, "%before")
	b.ReportMetric(worst, "%worst")
	b.ReportMetric(after, "%after")
}

// hitRate reads keys for one period, stores the missing ones, and returns the percentage of hits.
func hitRate(b *testing.B, address string, popular *rand.Zipf) float64 {
	const reads, depth = 30_000, 200
	c, value, misses := proctest.Connect(b, "tcp", address), strings.Repeat("v", 4000), 0
	for range reads / depth {
		var gets, sets [][]string
		for range depth {
			gets = append(gets, []string{"GETRANGE", strconv.FormatUint(popular.Uint64(), 10), "0", "0"})
		}
		require.NoError(b, c.Send(gets...))
		for _, get := range gets {
			v, err := c.Receive()
			require.NoError(b, err)
			if string(v.Text) != "v" {
				sets = append(sets, []string{"SET", get[1], value})
			}
		}
		require.NoError(b, c.Send(sets...))
		for range sets {
			_, err := c.Receive()
			require.NoError(b, err)
		}
		misses += len(sets)
	}
	return 100 * float64(reads-misses) / reads
}

// BenchmarkReadHintsOfShards is BenchmarkSharedReads for three sharded nodes. It reports the quartiles of the ratios.
func BenchmarkReadHintsOfShards(b *testing.B) {
	d := deployDuva(b, "sharded", []string{"--storage", "memory", "--maxmemory", "1gb"})
	for field(textOf(d.entry, "INFO", "stats"), "total_commands_processed") < 200_000 { // then most keys exist
		d.run(workload{"fill", 50, 16, 10, 64}, time.Second)
	}
	for _, w := range readLoads[:2] {
		b.Run(w.name, func(b *testing.B) {
			micros := func(policy string) float64 {
				for _, address := range d.addresses {
					d.order(address, "CONFIG", "SET", "maxmemory-policy", policy)
				}
				return d.run(w, *costTime).micros
			}
			var ratios []float64
			for range *costRounds {
				ratios = append(ratios, micros("allkeys-lru")/micros("noeviction"))
			}
			slices.Sort(ratios)
			for i, unit := range []string{"lru/none-p25", "lru/none-p50", "lru/none-p75"} {
				b.ReportMetric(ratios[len(ratios)*(i+1)/4], unit)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}
