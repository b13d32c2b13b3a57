package freshness

import "time"

// Reason says why all keys of an origin are invalidated.
type Reason uint8

// The reasons. The table below has their meanings.
const (
	Connect Reason = iota
	Schema
	Unkeyed
	Overflow
	Lookup
	Recursion
	Spelling
	Late
	Failover
	Command

	Reasons // their number
)

// reasons has the texts for operators. A lag and a failover have findings of their own, and a command needs none.
var reasons = [Reasons]struct{ name, cause string }{
	Connect:  {"connect", "the connection that reports changes drops and reconnects"},
	Schema:   {"schema", "a table's schema changes"},
	Unkeyed:  {"unkeyed", "the database reports changes without their keys, as for TRUNCATE"},
	Overflow: {"overflow", "more than 65,536 rows or 16 MB of keys change at once"},
	Lookup: {"lookup", "a depends query fails, takes a second, or affects over 10,000 rows, or PostgreSQL may " +
		"misread its parameter with the current DateStyle or extra_float_digits"},
	Recursion: {"recursion", "the rows of a recursive query keep changing during ORIGIN SYNC"},
	Spelling:  {"spelling", "the keys that the collation treats as equal are too many, or unknown"},
	Late:      {name: "lag"},
	Failover:  {name: "failover"},
	Command:   {name: "command"},
}

// String returns the name of the reason in INFO and metrics.
func (r Reason) String() string { return reasons[r].name }

// Cause describes the reason by a clause that can follow "because".
func (r Reason) Cause() string { return reasons[r].cause }

// A reason repeats if it has occurred so often within this time. It then counts until it has paused for repeatPause.
const (
	repeats      = 5
	repeatWindow = 30 * time.Minute
	repeatPause  = 10 * time.Minute
)

// Invalidations shows an operator why the hit rate of an origin is low. Each invalidation of all its keys makes clients
// load them again, so the reasons are counted, and one that repeats becomes a finding. The zero value has none.
type Invalidations struct {
	Counts [Reasons]int64
	times  [Reasons][repeats]time.Duration // the latest first
}

// With returns a copy with one more invalidation.
func (v Invalidations) With(r Reason, now time.Duration) *Invalidations {
	v.Counts[r]++
	copy(v.times[r][1:], v.times[r][:])
	v.times[r][0] = now
	return &v
}

// Repeated returns the reasons that repeat, and that have a Cause.
func (v *Invalidations) Repeated(now time.Duration) (repeated []Reason) {
	for r, times := range v.times {
		often := v.Counts[r] >= repeats && times[0]-times[repeats-1] <= repeatWindow
		if often && now-times[0] < repeatPause && reasons[r].cause != "" {
			repeated = append(repeated, Reason(r))
		}
	}
	return repeated
}
