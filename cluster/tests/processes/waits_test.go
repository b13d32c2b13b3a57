//go:build processes

package processes

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/resp/proctest"
)

var (
	waitsKeys = flag.Int("waits.keys", 10_000_000, "the keys of BenchmarkLongestWait, of about 200 bytes on average")
	waitsTime = flag.Duration("waits.time", 4*time.Second, "the least time for which it watches each event")
)

// BenchmarkLongestWait reports the longest wait of 2,000 requests a second, while a large full cache works in the
// background. It needs REDIS8, and 8 GB of RAM. .docs/dev/benchmarks.md has the method.
func BenchmarkLongestWait(b *testing.B) {
	for _, mode := range []string{"alone", "replicated"} {
		b.Run(mode+"/redis", func(b *testing.B) {
			newLargeCache(b, deployRedis(b, mode, []string{"--maxmemory-policy", "allkeys-lru"})).watchEvents(false)
		})
		for _, threads := range []string{"2", "16"} {
			b.Run(mode+"/duva-"+threads, func(b *testing.B) {
				b.Setenv("GOMAXPROCS", threads)
				settings := []string{"--maxmemory-policy", "allkeys-lhd"}
				if mode == "replicated" { // Redis waits for no disk either
					settings = append(settings, "--fsync", "no")
				}
				newLargeCache(b, deployDuva(b, mode, settings)).watchEvents(true)
			})
		}
	}
}

// largeCache has counters under the even numbers, and documents under the odd ones.
type largeCache struct {
	*deployment
	b         *testing.B
	operator  *proctest.Client
	documents []string
}

func newLargeCache(b *testing.B, d *deployment) *largeCache {
	c := &largeCache{deployment: d, b: b, operator: proctest.Connect(b, "tcp", d.entry)}
	c.operator.Timeout = time.Minute
	records := hittest.NewRecords(1)
	for i := range 10_000 {
		c.documents = append(c.documents, records.JSON(i, 12))
	}
	return c
}

func (c *largeCache) item(i int) (key, value string) {
	if i%2 == 0 {
		return "views:" + strconv.Itoa(i), strconv.Itoa(i % 1000)
	}
	return "row:" + strconv.Itoa(i), c.documents[i/2%len(c.documents)]
}

func (c *largeCache) watchEvents(duva bool) {
	keys := *waitsKeys
	c.watch("growing-table", func() {
		c.inPipelines(keys/100, 1, func(i int) []string {
			command := []string{"MSET"}
			for j := range 100 {
				key, value := c.item(100*i + j)
				command = append(command, key, value)
			}
			return command
		})
	})
	limit := c.limitToUse(100)
	c.b.ReportMetric(float64(limit>>20), "MB")
	c.watch("steady", func() {}) // replicas compare their keys all the time
	c.watch("snapshot", c.snapshot)
	c.watch("new-sizes", func() {
		value := strings.Repeat("v", 3000)
		c.inPipelines(limit/10/len(value), 10, func(i int) []string { return []string{"SET", "page:" + strconv.Itoa(i), value} })
	})
	c.watch("changed-policy", func() { c.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu") })
	c.do("CONFIG", "SET", "maxmemory-policy", map[bool]string{true: "allkeys-lhd", false: "allkeys-lru"}[duva])
	c.watch("lowered-limit", func() { c.limitToUse(90) })

	const expiring = 200_000 // keys that get their TTL in a second at least
	deadline := time.Now().Add(time.Duration(1+keys/10/expiring) * time.Second)
	c.inPipelines(keys/10, 1000, func(i int) []string {
		key, _ := c.item(10*i + i%2)
		return []string{"PEXPIREAT", key, strconv.FormatInt(deadline.UnixMilli(), 10)}
	})
	c.watch("mass-expiry", func() { pause(time.Until(deadline) + *waitsTime) })
	if duva {
		c.limitToUse(100)
		c.watch("new-dictionary", func() {
			c.do("CONFIG", "SET", "compression", "yes")
			c.await(func() bool { return c.figure("duva", "compressed_values") > float64(keys/100) }, "no sweep begins")
		})
	}
	c.b.ReportMetric(0, "ns/op")
}

func (c *largeCache) do(command ...string) {
	_, err := c.operator.Do(command...)
	require.NoError(c.b, err)
}

func (c *largeCache) figure(section, name string) float64 {
	return field(textOf(c.entry, "INFO", section), name)
}

// limitToUse sets maxmemory to a percentage of the memory in use, and returns it.
func (c *largeCache) limitToUse(percent int) int {
	limit := int(c.figure("memory", "used_memory")-c.figure("memory", "mem_not_counted_for_evict")) * percent / 100
	for i, address := range c.addresses {
		if c.procs[i] != nil {
			_, err := proctest.Ask(address, "CONFIG", "SET", "maxmemory", strconv.Itoa(limit))
			require.NoError(c.b, err)
		}
	}
	return limit
}

func (c *largeCache) snapshot() {
	c.do("BGSAVE")
	for pause(time.Second); c.figure("persistence", "rdb_bgsave_in_progress") > 0; {
		pause(100 * time.Millisecond)
	}
}

// inPipelines sends n commands, and waits for the replies after each so many.
func (c *largeCache) inPipelines(n, each int, command func(i int) []string) {
	for first := 0; first < n; first += each {
		var commands [][]string
		for i := first; i < min(n, first+each); i++ {
			commands = append(commands, command(i))
		}
		require.NoError(c.b, c.operator.Send(commands...))
		for range commands {
			_, err := c.operator.Receive()
			require.NoError(c.b, err)
		}
	}
}

// watch reports the longest wait of a request during an event. Each tenth request is a SET.
func (c *largeCache) watch(name string, event func()) {
	const clients, rate = 4, 2000
	var all sync.WaitGroup
	longest, ended := make([]time.Duration, clients), make(chan struct{})
	for i := range clients {
		client := proctest.Connect(c.b, "tcp", c.entry)
		all.Go(func() {
			defer client.Close()
			for pace := time.Tick(clients * time.Second / rate); ; {
				select {
				case <-ended:
					return
				case <-pace:
				}
				key, value := c.item(rand.IntN(*waitsKeys))
				command := []string{"GET", key}
				if rand.IntN(10) == 0 {
					command = []string{"SET", key, value}
				}
				began := time.Now()
				if _, err := client.Do(command...); err != nil {
					c.b.Errorf("%s during %s: %v", command[0], name, err)
					return
				}
				longest[i] = max(longest[i], time.Since(began))
			}
		})
	}
	end := time.Now().Add(*waitsTime)
	func() {
		defer all.Wait()
		defer close(ended)
		event()
		pause(time.Until(end))
	}()
	c.b.ReportMetric(float64(slices.Max(longest).Milliseconds()), name+"-ms")
}
