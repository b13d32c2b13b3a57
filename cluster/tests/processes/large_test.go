//go:build processes

package processes

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

var largeMB = flag.Int("large.mb", 400, "MB of values on each node in BenchmarkLargeData")

const (
	largeValueBytes = 1000
	largeWriters    = 4
	largePeriod     = 4 * time.Millisecond // between two writes of a client
)

// largeTrio is three servers that each have all keys. Each step returns when all three are complete again.
type largeTrio interface {
	target() string // the address for clients
	restart()
	replace()
	backUp(file string)
	renew() // replaces all servers by empty ones
	restore(file string)
}

// BenchmarkLargeData takes three replicated nodes through a restart, a replaced node, a backup and a restore, while
// clients write 1,000 times a second. For each step it reports the time, the longest wait of a client, and the peak
// memory of a server. A Redis ($REDIS8) with two replicas goes through the same steps:
//
//	go test -tags processes ./cluster/tests/processes -run - -bench LargeData -benchtime 1x -timeout 0 -large.mb 400
func BenchmarkLargeData(b *testing.B) {
	*proctest.Patience += time.Duration(*largeMB) * time.Second / 2
	b.Run("duva", func(b *testing.B) {
		maxMemoryMB := *largeMB*5/4 + 20
		d := newLargeDuva(b, maxMemoryMB)
		wait, peakMB := runLargeSteps(b, d.servers, d)
		if wait > time.Second || peakMB > 1.4*float64(maxMemoryMB)+50 {
			b.Logf("MISSED: clients may wait 1 s, and memory may be 1.4 x %d MB + 50 MB", maxMemoryMB)
		}
	})
	b.Run("redis", func(b *testing.B) {
		r := newLargeRedis(b)
		runLargeSteps(b, r.servers, r)
	})
}

// runLargeSteps returns the worst figures of all steps.
func runLargeSteps(b *testing.B, s *servers, trio largeTrio) (wait time.Duration, peakMB float64) {
	keys, file := *largeMB*1000, filepath.Join(b.TempDir(), "backup.rdb")
	measure := func(name, prefix string, written int, step func()) {
		stop, began := startLargeWriters(b, trio.target(), prefix, written), time.Now()
		defer stop()
		step()
		took, longest, peak := time.Since(began), stop(), s.takePeakMB()
		b.ReportMetric(took.Seconds(), name+"-s")
		b.ReportMetric(float64(longest.Milliseconds()), name+"-wait-ms")
		b.ReportMetric(peak, name+"-peak-MB")
		fmt.Printf("\n%s %s: %.1f s, longest wait %d ms, peak %.0f MB\n",
			b.Name(), name, took.Seconds(), longest.Milliseconds(), peak)
		wait, peakMB = max(wait, longest), max(peakMB, peak)
	}
	trio.renew()
	measure("fill", "k", keys, func() { fillLarge(b, trio.target(), keys) })
	measure("restart", "k", keys, trio.restart)
	measure("replace", "k", keys, trio.replace)
	measure("backup", "k", keys, func() { trio.backUp(file) })
	trio.renew()
	measure("restore", "other", 1, func() { trio.restore(file) })
	s.order(trio.target(), "SET", "other0", "")
	size, err := proctest.Ask(trio.target(), "DBSIZE")
	require.NoError(b, err)
	assert.EqualValues(b, keys+1, size.Int)
	return wait, peakMB
}

func fillLarge(b *testing.B, address string, keys int) {
	const perCommand = 500
	c := proctest.Connect(b, "tcp", address)
	for first := 0; first < keys; first += perCommand {
		args, values := []string{"MSET"}, randomValue(perCommand*largeValueBytes)
		for i := range perCommand {
			args = append(args, "k"+strconv.Itoa(first+i), values[i*largeValueBytes:][:largeValueBytes])
		}
		proctest.Await(b, func() error {
			_, err := c.Do(args...)
			return err
		})
	}
}

// startLargeWriters overwrites random keys. stop returns the longest time until a write succeeded, with its retries.
func startLargeWriters(b *testing.B, address, prefix string, keys int) (stop func() time.Duration) {
	ctx, cancel := context.WithCancel(b.Context())
	var all sync.WaitGroup
	var waits [largeWriters]time.Duration
	for i := range waits {
		all.Go(func() { waits[i] = writeLarge(ctx, address, prefix, keys) })
	}
	return func() time.Duration {
		cancel()
		all.Wait()
		return slices.Max(waits[:])
	}
}

func writeLarge(ctx context.Context, address, prefix string, keys int) (longest time.Duration) {
	tick, value := time.Tick(largePeriod), randomValue(largeValueBytes)
	for began := time.Now(); ctx.Err() == nil; <-tick {
		c, err := proctest.Dial("tcp", address)
		longest = max(longest, time.Since(began))
		if err != nil {
			continue
		}
		for ctx.Err() == nil {
			_, err = c.Do("SET", prefix+strconv.Itoa(rand.IntN(keys)), value)
			longest = max(longest, time.Since(began))
			if err != nil {
				break
			}
			<-tick
			began = time.Now()
		}
		c.Close()
	}
	return longest
}

// takePeakMB returns the most resident memory that a running server has had since the last call. It does not count the
// pages that a child process of Redis keeps.
func (s *servers) takePeakMB() (most float64) {
	const resetPeak = "5"
	for _, p := range s.procs {
		if p == nil {
			continue
		}
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid()))
		require.NoError(s.t, err)
		most = max(most, field(string(status), "VmHWM")/1024)
		// After an error the next peak includes this one.
		_ = os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", p.Pid()), []byte(resetPeak), 0)
	}
	return most
}
