package origin

import "time"

// Reason says why all keys of an origin are invalidated.
type Reason uint8

// The reasons, which are described in the table below.
const (
	ReasonConnect Reason = iota
	ReasonSchema
	ReasonUnkeyed
	ReasonOverflow
	ReasonLookup
	ReasonRecursion
	ReasonSpelling
	ReasonLate
	ReasonFailover
	ReasonCommand

	NumReasons // the number of reasons
)

// reasons holds the text shown to operators. A cause is only used in the finding (a diagnosed problem) about repeated
// invalidations. ReasonLate and ReasonFailover have none because they have their own findings, and ReasonCommand needs
// no finding.
var reasons = [NumReasons]struct{ name, cause string }{
	ReasonConnect:  {"connect", "the connection that reports changes drops and reconnects"},
	ReasonSchema:   {"schema", "a table's schema changes"},
	ReasonUnkeyed:  {"unkeyed", "the database reports changes without their keys, as for TRUNCATE"},
	ReasonOverflow: {"overflow", "more than 65,536 rows or 16 MB of keys change at once"},
	ReasonLookup: {"lookup", "a depends query fails, takes a second, or affects over 10,000 rows, or PostgreSQL may " +
		"misread its parameter with the current DateStyle or extra_float_digits"},
	ReasonRecursion: {"recursion", "the rows of a recursive query keep changing during ORIGIN SYNC"},
	ReasonSpelling:  {"spelling", "the keys that the collation treats as equal are too many, or unknown"},
	ReasonLate:      {name: "lag"},
	ReasonFailover:  {name: "failover"},
	ReasonCommand:   {name: "command"},
}

// String returns the name of the reason in INFO and metrics.
func (r Reason) String() string { return reasons[r].name }

// Cause describes the reason in a clause that can follow "because".
func (r Reason) Cause() string { return reasons[r].cause }

// A reason counts as repeating if it has occurred at least repeats times within repeatWindow, most recently less than
// repeatPause ago.
const (
	repeats      = 5
	repeatWindow = 30 * time.Minute
	repeatPause  = 10 * time.Minute
)

// Invalidations shows an operator why an origin's hit rate is low. Each invalidation of all keys makes clients reload
// them, so we count the reasons, and report a repeating one as a finding. The zero value is ready to use.
type Invalidations struct {
	Counts [NumReasons]int64
	times  [NumReasons][repeats]time.Duration // most recent first
}

// With returns a copy with one more invalidation.
func (v Invalidations) With(r Reason, now time.Duration) *Invalidations {
	v.Counts[r]++
	copy(v.times[r][1:], v.times[r][:])
	v.times[r][0] = now
	return &v
}

// Repeated returns the repeating reasons that have a Cause.
func (v *Invalidations) Repeated(now time.Duration) (repeated []Reason) {
	for r, times := range v.times {
		often := v.Counts[r] >= repeats && times[0]-times[repeats-1] <= repeatWindow
		if often && now-times[0] < repeatPause && reasons[r].cause != "" {
			repeated = append(repeated, Reason(r))
		}
	}
	return repeated
}
