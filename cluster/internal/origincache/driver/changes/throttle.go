package changes

import "time"

// minInterval is the minimum time between two deletions of all of an origin's keys.
const minInterval = time.Second

// Throttle limits how often all keys of one origin are deleted. Each such deletion scans the whole cache, so a database
// that causes many, as with a TRUNCATE in a loop, would keep the shard actors busy. All requests within minInterval
// therefore share one deletion. The zero value allows the first one immediately.
type Throttle struct {
	Wanted bool // a deletion is pending
	next   time.Time
}

// Take reports whether a deletion is due. The caller must then carry it out.
func (t *Throttle) Take(now time.Time) bool {
	if !t.Wanted || now.Before(t.next) {
		return false
	}
	*t = Throttle{next: now.Add(minInterval)}
	return true
}

// Next returns the earliest time of the next deletion.
func (t *Throttle) Next() time.Time { return t.next }
