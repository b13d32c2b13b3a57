//go:build processes

package processes

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

var rollingBytes = flag.Int("rolling.bytes", 2e9, "maxmemory of each node in BenchmarkRollingRestart")

// BenchmarkRollingRestart fills three replicated nodes with values of 4 KB, and restarts one after the other while
// eight clients of another node overwrite random keys at full speed. It reports the clients' p99 and errors, the share
// of the keys that remain, and the highest resident memory as a share of 1.4 x maxmemory + 50 MB.
func BenchmarkRollingRestart(b *testing.B) {
	defer func(usual time.Duration) { *proctest.Patience = usual }(*proctest.Patience)
	*proctest.Patience = 5 * time.Minute
	for _, storage := range []string{"disk", "memory"} {
		b.Run(storage, func(b *testing.B) {
			s := newServers(b, 3)
			s.settings = []string{"--replicated", "--join", strings.Join(s.addresses, ","), "--storage", storage,
				"--maxmemory", strconv.Itoa(*rollingBytes), "--maxmemory-policy", "allkeys-lru"}
			for i := range 3 {
				s.start(i)
			}
			for i := range 3 {
				s.awaitReady(i)
			}
			(&rolling{servers: s, keys: *rollingBytes / 4200, value: randomValue(4000)}).run(b)
		})
	}
}

type rolling struct {
	*servers
	keys  int
	value string

	mu     sync.Mutex
	waits  []time.Duration
	errors int
}

func (r *rolling) run(b *testing.B) {
	for key := 0; key < r.keys; {
		args := []string{"MSET"}
		for ; len(args) < 500; key++ {
			args = append(args, strconv.Itoa(key), r.value)
		}
		r.order(r.addresses[0], args...)
	}
	before, resident := r.size(), 0.0
	b.ResetTimer()
	for i := range 3 {
		var stop atomic.Bool
		var writers sync.WaitGroup
		for range 8 {
			writers.Go(func() { r.write(r.addresses[(i+1)%3], &stop) })
		}
		resident = max(resident, r.resident())
		r.end(i, syscall.SIGTERM)
		r.start(i)
		r.awaitReady(i)
		stop.Store(true)
		writers.Wait()
	}
	slices.Sort(r.waits)
	b.ReportMetric(r.waits[len(r.waits)*99/100].Seconds()*1000, "p99-ms")
	b.ReportMetric(float64(len(r.waits))/b.Elapsed().Seconds(), "writes/s")
	b.ReportMetric(float64(r.errors), "errors")
	b.ReportMetric(r.size()/before, "keys-kept")
	b.ReportMetric(max(resident, r.resident())/(1.4*float64(*rollingBytes)+50e6), "resident/bound")
}

func (r *rolling) write(address string, stop *atomic.Bool) {
	c, err := proctest.Dial("tcp", address)
	if !assert.NoError(r.t, err) {
		return
	}
	defer c.Close()
	for !stop.Load() {
		began := time.Now()
		_, err := c.Do("SET", strconv.Itoa(rand.IntN(r.keys)), r.value)
		r.mu.Lock()
		r.waits = append(r.waits, time.Since(began))
		if err != nil {
			r.errors++
		}
		r.mu.Unlock()
	}
}

func (r *rolling) size() float64 {
	v, err := proctest.Ask(r.addresses[0], "DBSIZE")
	require.NoError(r.t, err)
	return float64(v.Int)
}

// resident returns the highest resident memory that any of the running nodes has had, in bytes.
func (r *rolling) resident() (most float64) {
	for _, cmd := range r.procs {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Pid()))
		require.NoError(r.t, err)
		most = max(most, 1024*field(string(status), "VmHWM"))
	}
	return most
}
