package quota

import "time"

// lastingPeriod is longer than the way of a large entry through a log.
const lastingPeriod = time.Second

// Lasting separates the memory that stays in use from a peak, for which no key should be evicted. The zero value is
// ready.
type Lasting struct {
	least [2]int64 // in the present period and in the one before
	end   time.Duration
}

// Note takes the bytes in use at a time, and returns their minimum over the last one or two periods.
func (l *Lasting) Note(now time.Duration, bytes int64) int64 {
	if now >= l.end {
		l.least, l.end = [2]int64{bytes, l.least[0]}, now+lastingPeriod
	}
	l.least[0] = min(l.least[0], bytes)
	return min(l.least[0], l.least[1])
}
