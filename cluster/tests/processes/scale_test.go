//go:build processes

package processes

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
	"duva/resp/redistest"
)

var (
	scaleMB   = flag.Int("scale.mb", 8192, "maxmemory for BenchmarkLargeCache")
	scaleTime = flag.Duration("scale.time", time.Minute, "the duration of each of its loads")
)

const (
	scaleKeysPerMB = 32768 // the size of the key space, which is several times what either server can hold
	scaleSkew      = 0.7   // the exponent of the keys' Zipf distribution
)

// BenchmarkLargeCache fills a large look-aside cache, runs a load, stops the server, starts it again and repeats the
// load. Duva restarts once with each kind of persistence. The servers run one after the other.
//
// It needs REDIS8 and -misses.values, 1.3 times -scale.mb of RAM, and 5 times as much disk space.
// .docs/performance.md has the method.
func BenchmarkLargeCache(b *testing.B) {
	prefixes, values := realValues(b)
	patience := *proctest.Patience
	*proctest.Patience = time.Hour
	b.Cleanup(func() { *proctest.Patience = patience })
	limit := []string{"--maxmemory", strconv.Itoa(*scaleMB) + "mb", "--maxmemory-policy"}
	load := lookAside{prefixes: prefixes, values: values}

	b.Run("redis", func(b *testing.B) {
		c := newScaledCache(b, deployRedis(b, "alone", append(limit, "allkeys-lru")), redistest.Redis(b), load)
		c.restart(b, "rdb", "save", "3600 1")
	})
	b.Run("duva", func(b *testing.B) {
		d := deployDuva(b, "alone", append(limit, "allkeys-lhd", "--compression", "yes"))
		c := newScaledCache(b, d, d.bin, load)
		c.restart(b, "save-compressed", "save", "3600 1", "save-compressed", "yes")
		c.restart(b, "standard-rdb", "save", "3600 1")
		c.restart(b, "appendonly", "appendonly", "yes")
	})
}

// scaledCache is one server of BenchmarkLargeCache, with its clients.
type scaledCache struct {
	fullCache
	program string
	load    lookAside
	random  *rand.Rand
}

// newScaledCache fills a server, warms it up, and measures its steady state.
func newScaledCache(b *testing.B, d *deployment, program string, load lookAside) *scaledCache {
	c := &scaledCache{name: b.Name(), deployment: d, program: program, load: load,
		random: rand.New(rand.NewPCG(1, 1))}
	c.connect(b)
	c.fill(b)
	c.play(b)
	b.Run("steady", func(b *testing.B) {
		c.measure(b)
		b.ReportMetric(float64(c.keys(b))/1e6, "M-keys")
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.procs[0].Pid()))
		require.NoError(b, err)
		b.ReportMetric(field(string(status), "VmHWM")/1024/float64(*scaleMB), "peak-rss/maxmemory")
	})
	return c
}

func (c *scaledCache) connect(b *testing.B) {
	c.connections = nil
	for range fillingShape.clients {
		c.connections = append(c.connections, proctest.Connect(b, "tcp", c.entry))
	}
}

func (c *scaledCache) keys(b *testing.B) int64 {
	reply, err := proctest.Ask(c.entry, "DBSIZE")
	require.NoError(b, err)
	return reply.Int
}

// drawKey returns the rank of a key, by inverting the continuous form of the Zipf distribution.
func (c *scaledCache) drawKey() int {
	span := math.Pow(float64(*scaleMB*scaleKeysPerMB), 1-scaleSkew) - 1
	return int(math.Pow(span*c.random.Float64()+1, 1/(1-scaleSkew))) - 1
}

// fill writes keys in the order in which the load would first miss them, until the server evicts.
func (c *scaledCache) fill(b *testing.B) {
	const roundsPerCheck = 16
	written := make([]bool, *scaleMB*scaleKeysPerMB)
	for round := 0; round%roundsPerCheck != 0 || c.hasRoom(); round++ {
		for _, connection := range c.connections {
			var writes [][]string
			for len(writes) < fillingShape.pipeline {
				if key := c.drawKey(); !written[key] {
					written[key] = true
					r := c.load.request(key, 0)
					writes = append(writes, []string{"SET", r.key, r.value, "EX", r.seconds})
				}
			}
			require.NoError(b, connection.Send(writes...))
		}
		for i := range c.connections {
			for range fillingShape.pipeline {
				c.expectStored(b, i)
			}
		}
	}
}

// play runs the load for -scale.time, and returns the number of requests.
func (c *scaledCache) play(b *testing.B) (requests int) {
	const pipeline = 64
	round := make([]cacheRequest, len(c.connections)*pipeline)
	c.hits = 0
	for end := time.Now().Add(*scaleTime); time.Now().Before(end); requests += len(round) {
		for i := range round {
			round[i] = c.load.request(c.drawKey(), 0)
		}
		c.serve(b, slices.Collect(slices.Chunk(round, pipeline)))
	}
	return requests
}

// measure runs the load while another client sends one GET per millisecond, and reports the figures of both.
func (c *scaledCache) measure(b *testing.B) {
	var latencies []time.Duration
	var probing sync.WaitGroup
	probe, done := proctest.Connect(b, "tcp", c.entry), make(chan struct{})
	probing.Go(func() {
		for pace := time.Tick(time.Millisecond); ; {
			select {
			case <-done:
				return
			case <-pace:
			}
			began := time.Now()
			if _, err := probe.Do("GET", c.load.request(1, 0).key); err != nil {
				b.Errorf("the probe failed: %v", err)
				return
			}
			latencies = append(latencies, time.Since(began))
		}
	})
	before := c.cpuSeconds()
	requests := float64(c.play(b))
	b.ReportMetric((c.cpuSeconds()-before)*1e6/requests, "cpu-us")
	close(done)
	probing.Wait()
	slices.Sort(latencies)
	b.ReportMetric(100*float64(c.hits)/requests, "%hits")
	b.ReportMetric(latencies[len(latencies)*99/100].Seconds()*1e3, "p99-ms")
	b.ReportMetric(slices.Max(latencies).Seconds()*1e3, "max-ms")
	b.ReportMetric(float64(c.refused), "OOM-errors") // since the previous report
	c.refused = 0
	b.ReportMetric(0, "ns/op")
}

// restart applies pairs of settings and values, stops the server with SIGTERM, starts it again, and runs the load.
// The new process has no save points, but keeps appendonly.
func (c *scaledCache) restart(parent *testing.B, name string, settings ...string) {
	parent.Run(name, func(b *testing.B) {
		var flags []string
		if settings[0] == "appendonly" {
			flags = []string{"--appendonly", "yes"}
			_ = os.Remove(c.home(0) + "/dump.rdb") // from an earlier restart, if there was one
		}
		_, err := proctest.Ask(c.entry, append([]string{"CONFIG", "SET"}, settings...)...)
		require.NoError(b, err)
		c.awaitText(c.entry, "aof_rewrite_in_progress:0", 1, "INFO", "persistence")
		keys, began := c.keys(b), time.Now()
		require.NoError(b, c.procs[0].Stop(syscall.SIGTERM))
		b.ReportMetric(time.Since(began).Seconds(), "stop-s")
		b.ReportMetric(bytesIn(c.home(0))/float64(*scaleMB<<20), "disk/maxmemory")

		began = time.Now()
		c.launch(0, c.program, flags...)
		c.await(func() bool {
			_, err := proctest.Ask(c.entry, "EXISTS", "key")
			return err == nil
		}, "the server does not finish loading")
		b.ReportMetric(time.Since(began).Seconds(), "start-s")
		b.ReportMetric(100*float64(c.keys(b))/float64(keys), "%kept")
		c.connect(parent)
		c.measure(b)
	})
}
