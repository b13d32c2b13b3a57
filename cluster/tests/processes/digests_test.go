//go:build processes

package processes

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// BenchmarkDigests reports the share of a core that a node without clients takes: while it is empty, and while it has
// so many keys that one comparison follows the other. The difference is the cost of the digests.
func BenchmarkDigests(b *testing.B) {
	const batches, batchKeys = 100, 10_000
	const fill = `local v = string.rep('v', 64) for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. ':' .. i, v) end`
	d := deployDuva(b, "replicated", []string{"--storage", "memory"})
	d.awaitComparisons()
	b.ReportMetric(d.coreShare(d.awaitComparisons), "%core-empty")
	for i := range batches {
		v, err := proctest.Ask(d.addresses[0], "EVAL", fill, "0", strconv.Itoa(i), strconv.Itoa(batchKeys))
		require.NoError(b, err)
		require.Empty(b, string(v.Text))
	}
	d.awaitComparisons()
	began := time.Now()
	b.ReportMetric(d.coreShare(d.awaitComparisons), "%core-full")
	b.ReportMetric(time.Since(began).Seconds()/(batches*batchKeys/1e6), "s/million-keys")
}

// coreShare returns the percentage of a core that each node takes during a call.
func (d *deployment) coreShare(wait func()) float64 {
	before, began := d.counters()["cpu-us"], time.Now()
	wait()
	each := (d.counters()["cpu-us"] - before) / float64(len(d.addresses))
	return 100 * each / float64(time.Since(began).Microseconds())
}

// awaitComparisons waits until a node begins its next digest of a shard.
func (d *deployment) awaitComparisons() {
	field := regexp.MustCompile(`replica_digests:\d+`)
	digests := func() string { return field.FindString(textOf(d.addresses[0], "INFO", "duva")) }
	pace := time.Tick(time.Second) // more questions would add to the measured time
	for before, end := digests(), time.Now().Add(5*time.Minute); digests() == before; <-pace {
		require.True(d.t, time.Now().Before(end), "no comparison begins")
	}
}
