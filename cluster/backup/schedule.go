package backup

import "time"

// Due reports whether the current period has no backup yet, given the time of the last backup and the length of a
// period. Periods that divide a day evenly start at midnight UTC.
func Due(last, now time.Time, every time.Duration) bool {
	return !last.Truncate(every).Equal(now.Truncate(every))
}

// The bounds of Pause. A quarter of the period is a further upper bound, which overrides minPause.
const (
	minPause = time.Second
	maxPause = 5 * time.Minute
)

// Pause returns how long a node waits before checking the store again. misses is the number of consecutive checks that
// left the period without a backup.
func Pause(misses int, every time.Duration) time.Duration {
	return min(minPause<<min(misses, 16), maxPause, every/4)
}
