package stopwatch

import (
	"iter"
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// Tally aggregates the request latencies of all clients. It is safe for concurrent use. The counters are striped to
// reduce contention between clients.
type Tally struct {
	stripes [stripes]struct {
		counts [buckets]atomic.Int64
		micros [Causes]atomic.Int64 // a sum of nanoseconds would overflow within days on a busy server
	}
}

const stripes = 8 // must be a power of two

// The first 16 buckets are one unit wide. After that, there are 8 buckets per doubling of the duration, so a percentile
// in that range is overestimated by at most 1/8. The last bucket nominally ends at 34 s, but also counts all longer
// durations.
const (
	unit     = 1024 * time.Nanosecond
	stepBits = 3
	steps    = 1 << stepBits
	octaves  = 23
	buckets  = octaves * steps
)

func bucketOf(d time.Duration) int {
	n := uint64(d) / uint64(unit)
	shift := max(0, bits.Len64(n)-stepBits-1)
	return min(shift*steps+int(n>>shift), buckets-1)
}

// endOf returns the exclusive upper bound of a bucket.
func endOf(bucket int) time.Duration {
	shift := max(0, bucket/steps-1)
	return unit * time.Duration(bucket-shift*steps+1) << shift
}

// Totals is a snapshot of a Tally, or the difference between two snapshots.
type Totals struct {
	Requests int64
	Micros   [Causes]int64 // total time of all requests, by cause
	counts   [buckets]int64
}

// Totals returns the cumulative totals.
func (t *Tally) Totals() (sum Totals) {
	for i := range t.stripes {
		s := &t.stripes[i]
		for b := range s.counts {
			n := s.counts[b].Load()
			sum.counts[b] += n
			sum.Requests += n
		}
		for c := range s.micros {
			sum.Micros[c] += s.micros[c].Load()
		}
	}
	return sum
}

// Since returns the totals of the requests that were recorded between an earlier snapshot and t.
func (t Totals) Since(before *Totals) Totals {
	t.Requests -= before.Requests
	for b, n := range before.counts {
		t.counts[b] -= n
	}
	for c, micros := range before.Micros {
		t.Micros[c] -= micros
	}
	return t
}

// Percentile returns the given latency percentile, rounded up to the end of its bucket and capped at 34 s. It returns 0
// if there are no requests.
func (t *Totals) Percentile(percent float64) time.Duration {
	remaining := int64(math.Ceil(percent * float64(t.Requests) / 100))
	for b, n := range t.counts {
		if remaining -= n; n > 0 && remaining <= 0 {
			return endOf(b)
		}
	}
	return 0
}

// Doublings yields a cumulative histogram whose bounds double from 16 µs to 17 s. Each bound comes with the number of
// requests that took less.
func (t *Totals) Doublings() iter.Seq2[time.Duration, int64] {
	return func(yield func(time.Duration, int64) bool) {
		shorter := int64(0)
		for b, n := range t.counts[:buckets-steps] {
			shorter += n
			if b > steps && (b+1)%steps == 0 && !yield(endOf(b), shorter) {
				return
			}
		}
	}
}
