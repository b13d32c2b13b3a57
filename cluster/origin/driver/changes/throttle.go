package changes

import "time"

// minInterval is the minimum time between two deletions that a Throttle allows.
const minInterval = time.Second

// Throttle limits how often all keys of one origin are deleted. Each such deletion scans the whole cache, so a database
// that causes many, as with a TRUNCATE in a loop, would keep the shard actors busy. Requests made within minInterval of
// a deletion therefore share the next one. The zero value allows the first deletion immediately.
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
