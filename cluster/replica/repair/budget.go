package repair

import "time"

const (
	// restPerWork is how many units of elapsed time pay for one unit of work on digests. It keeps the measured work at
	// about half of the promised 2% of a core. The other half covers costs that can't be measured directly: timers,
	// messages, and copy-on-write by writers.
	restPerWork = 100

	// maxSaved limits the unused time that later work may spend. It lets a small shard finish without pausing.
	maxSaved = 100 * time.Millisecond

	// handOver is the cost of passing a slice (one short step of a digest) from one actor to another and back.
	handOver = 50 * time.Microsecond

	// A slice that takes longer than slowestSlice, plus slowestByte for each byte, is assumed to have been interrupted,
	// and the excess is not charged. Otherwise, pausing the process for a minute would stop comparisons for 100
	// minutes.
	slowestSlice = time.Millisecond
	slowestByte  = 10 * time.Nanosecond
)

// Budget limits the share of a CPU core spent on digests. All times come from a monotonic clock.
type Budget struct {
	paidAt time.Duration
}

// Spend charges a slice of work that has just ended, given its duration and the size of its items.
func (b *Budget) Spend(now, took time.Duration, bytes int) {
	work := handOver + min(took, slowestSlice+time.Duration(bytes)*slowestByte)
	b.paidAt = max(b.paidAt, now-maxSaved) + restPerWork*work
}

// Paid reports whether enough time has passed to pay for all slices so far.
func (b *Budget) Paid(now time.Duration) bool { return now >= b.paidAt }
