package quota

import "time"

// lastingPeriod is longer than a large entry takes to pass through a log.
const lastingPeriod = time.Second

// Lasting is a sliding minimum that separates sustained memory use from a brief spike, which should not cause
// evictions. The zero value is ready to use.
type Lasting struct {
	lowest [2]int64 // the minimums of the current and the previous period
	end    time.Duration
}

// Note records the bytes in use now, and returns the minimum over the last one or two periods.
func (l *Lasting) Note(now time.Duration, bytes int64) int64 {
	if now >= l.end {
		l.lowest, l.end = [2]int64{bytes, l.lowest[0]}, now+lastingPeriod
	}
	l.lowest[0] = min(l.lowest[0], bytes)
	return min(l.lowest[0], l.lowest[1])
}
