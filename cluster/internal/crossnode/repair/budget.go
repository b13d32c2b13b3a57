package repair

import "time"

const (
	// rest is the time that pays for one unit of work. The work is about half of the promised 2 % of a core. The
	// other half is for costs that nobody can measure in place: timers, messages, and the copies that writers make.
	rest = 100

	// mostSaved is the unused time that later work may spend. It lets a small shard finish without a pause.
	mostSaved = 100 * time.Millisecond

	// handOver is the cost of passing a slice from one actor to another and back.
	handOver = 50 * time.Microsecond

	// A slice that has taken longer than these two allow was interrupted. Otherwise a pause of the process for a
	// minute would stop the comparisons for hours.
	slowestSlice = time.Millisecond
	slowestByte  = 10 * time.Nanosecond
)

// Budget limits the share of a core that digests take. All times are those of a monotonic clock.
type Budget struct {
	paidAt time.Duration
}

// Spend records a slice that has ended now, with its duration and the bytes of its items.
func (b *Budget) Spend(now, took time.Duration, bytes int) {
	work := handOver + min(took, slowestSlice+time.Duration(bytes)*slowestByte)
	b.paidAt = max(b.paidAt, now-mostSaved) + rest*work
}

// Paid reports whether enough time has passed for all slices so far.
func (b *Budget) Paid(now time.Duration) bool { return now >= b.paidAt }
