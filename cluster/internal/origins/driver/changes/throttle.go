package changes

import "time"

// allPeriod is the least time between two deletions of all keys of a line, each of which scans the whole cache.
const allPeriod = time.Second

// Throttle delays the deletions of all keys of one line. The zero value allows the first one at once.
type Throttle struct {
	Wanted bool // a deletion is owed
	next   time.Time
}

// Take reports whether a deletion is due. The caller must then carry it out.
func (p *Throttle) Take(now time.Time) bool {
	if !p.Wanted || now.Before(p.next) {
		return false
	}
	*p = Throttle{next: now.Add(allPeriod)}
	return true
}

// Next returns the earliest time of the next deletion.
func (p *Throttle) Next() time.Time { return p.next }
