package backup

import "time"

// Due reports whether the period of now lacks a backup. Periods that divide a day begin at midnight in UTC.
func Due(last, now time.Time, every time.Duration) bool {
	return !last.Truncate(every).Equal(now.Truncate(every))
}

// The limits of Pause.
const (
	leastPause = time.Second
	mostPause  = 5 * time.Minute
)

// Pause returns the time until a node visits the store again, after so many visits in a row that have left the period
// without a backup.
func Pause(misses int, every time.Duration) time.Duration {
	return min(leastPause<<min(misses, 16), mostPause, every/4)
}
