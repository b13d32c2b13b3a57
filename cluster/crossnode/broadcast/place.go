package broadcast

import "fmt"

// Place is a message's position in a shard's log. It is the same on all replicas. The zero value means no place.
type Place struct {
	Shard  uint32
	Number uint32 // position among the entry's messages
	Index  uint64 // the entry's index
	Time   int64  // the entry's time, in Unix milliseconds
}

// before reports whether p precedes other, which must be in the same shard. Times are compared too, because a log that
// restarts from scratch reuses its indexes at a later time.
func (p Place) before(other Place) bool {
	return p.Time <= other.Time && (p.Index < other.Index || p.Index == other.Index && p.Number < other.Number)
}

// covers reports whether other, a place in the same shard, equals or precedes p.
func (p Place) covers(other Place) bool { return p == other || other.before(p) }

// Next returns the place of the message after p, given the shard, index and time of the entry that publishes it.
func (p Place) Next(shard uint32, index uint64, time int64) Place {
	next := Place{Shard: shard, Index: index, Time: time}
	if p.Shard == shard && p.Index == index {
		next.Number = p.Number + 1
	}
	return next
}

// String returns the representation of p that is stored in snapshots.
func (p Place) String() string { return fmt.Sprint(p.Shard, p.Index, p.Number, p.Time) }

// ParsePlace is the inverse of Place.String.
func ParsePlace(text string) (p Place, err error) {
	if _, err = fmt.Sscan(text, &p.Shard, &p.Index, &p.Number, &p.Time); err != nil {
		return Place{}, fmt.Errorf("read the place of a message from %.80q: %w", text, err)
	}
	return p, nil
}

// clockMargin is comfortably larger than the clock skew between two members, in milliseconds.
const clockMargin = 2000

// reaches reports whether p is at or before mark. Unlike mark.covers(p), it also works if the last time that the log's
// clock was set back lies between them. Then p has a lower index than mark but a later time, and so does a new message
// in a log that has restarted from scratch. To tell the two apart, reaches treats p as the older message only if its
// time is still more than clockMargin in the future.
func (g *Merger) reaches(mark, p Place) bool {
	return mark.covers(p) ||
		p.Index < mark.Index && g.log(p.Shard).rewound.covers(p) && p.Time > g.subscribers.Now()+clockMargin
}

// notePassed records that m has passed.
func (l *logOrder) notePassed(m *Message) {
	l.passed = m.Place
	l.noteRewind(m.After, m.Place)
}

// noteRewind checks whether the log's clock was set back between two consecutive messages, and records it if so.
func (l *logOrder) noteRewind(last, next Place) {
	if last.Shard == next.Shard && last.Index < next.Index && last.Time > next.Time {
		l.rewound = last
	}
}
