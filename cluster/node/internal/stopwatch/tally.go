package stopwatch

import (
	"iter"
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// Tally adds up the requests of all clients. Any goroutine may use it. Its counters exist in several copies, so that
// the additions of different clients rarely collide.
type Tally struct {
	stripes [stripes]struct {
		counts [buckets]atomic.Int64
		micros [Causes]atomic.Int64 // a busy server would fill a sum of nanoseconds within days
	}
}

const stripes = 8 // a power of two

// There are 8 buckets for each doubling of a duration, so a percentile is at most 1/8 too high. The first 16 have one
// unit each. The last one ends at 34 s, but also has all longer durations.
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

// endOf returns the shortest duration behind a bucket.
func endOf(bucket int) time.Duration {
	shift := max(0, bucket/steps-1)
	return unit * time.Duration(bucket-shift*steps+1) << shift
}

// Totals is a state of a Tally, or the difference of two states.
type Totals struct {
	Requests int64
	Micros   [Causes]int64 // the time of all requests
	counts   [buckets]int64
}

// Totals returns the sums since the start.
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

// Since returns the requests that were added after an earlier state.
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

// Percentile returns a duration that a percentage of the requests does not exceed, or 0 if there are none.
func (t *Totals) Percentile(percent float64) time.Duration {
	lacking := int64(math.Ceil(percent * float64(t.Requests) / 100))
	for b, n := range t.counts {
		if lacking -= n; n > 0 && lacking <= 0 {
			return endOf(b)
		}
	}
	return 0
}

// Doublings yields the limits 16 µs, 33 µs and so on up to 17 s, each with the number of shorter requests.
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
