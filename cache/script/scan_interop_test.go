//go:build interop

package script

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp/redistest"
)

// BenchmarkScanStep compares a SCAN of 100 keys in a script that a log repeats with the same in Redis.
func BenchmarkScanStep(b *testing.B) {
	const (
		fill  = "for i = 1, ARGV[1] do redis.call('SET', 'page:' .. i, 'v') end"
		steps = `local cursor = redis.call('GET', 'cursor') or 0
			for i = 1, 100 do cursor = redis.call('SCAN', cursor, 'MATCH', 'page:*', 'COUNT', 100)[1] end
			return redis.call('SET', 'cursor', cursor)`
	)
	for _, keys := range []int{200_000, 2_000_000} {
		b.Run(fmt.Sprint(keys, " keys"), func(b *testing.B) {
			s, redis := newServer(), redistest.Start(b)
			s.space = cache.NewKeyspace(cache.Layout{Shards: 12, Owners: 1, Databases: 1}).All()
			*s.space.Attachment(new(cache.Call)) = NewEngine(s.store, false)
			s.store.Logged.Store(true)
			require.Equal(b, redis.Do("EVAL", fill, "0", strconv.Itoa(keys)), s.eval(2, fill, "0", strconv.Itoa(keys)))
			timed := func(eval func() string) float64 {
				began := time.Now()
				require.Equal(b, "+OK\r\n", eval())
				return time.Since(began).Seconds()
			}
			here := func() string { return s.eval(2, steps, "0") }
			first, ours, theirs := timed(here), 0.0, 0.0
			for b.Loop() {
				ours += timed(here)
				theirs += timed(func() string { return redis.Do("EVAL", steps, "0") })
			}
			b.ReportMetric(1e3*first, "ms/first")
			b.ReportMetric(1e4*ours/float64(b.N), "us/step")
			b.ReportMetric(ours/theirs, "x-redis")
		})
	}
}
