package broadcast

import "fmt"

// Place is the position of a message in the log of a shard. It is equal on all replicas. The zero value is no place.
type Place struct {
	Shard  uint32
	Number uint32 // among the messages of its entry
	Index  uint64 // of its entry
	Time   int64  // of its entry, in Unix milliseconds
}

// before reports whether a place precedes another one of its shard. A log that begins anew uses its indexes again, but
// at a later time.
func (p Place) before(other Place) bool {
	return p.Time <= other.Time && (p.Index < other.Index || p.Index == other.Index && p.Number < other.Number)
}

// covers reports whether another place of the same shard is this one, or precedes it.
func (p Place) covers(other Place) bool { return p == other || other.before(p) }

// Next returns the place of the message that follows this one in an entry.
func (p Place) Next(shard uint32, index uint64, time int64) Place {
	next := Place{Shard: shard, Index: index, Time: time}
	if p.Shard == shard && p.Index == index {
		next.Number = p.Number + 1
	}
	return next
}

// String returns the form of a place in a snapshot.
func (p Place) String() string { return fmt.Sprint(p.Shard, p.Index, p.Number, p.Time) }

// ParsePlace reverses Place.String.
func ParsePlace(text string) (p Place, err error) {
	if _, err = fmt.Sscan(text, &p.Shard, &p.Index, &p.Number, &p.Time); err != nil {
		return Place{}, fmt.Errorf("read the place of a message from %.80q: %w", text, err)
	}
	return p, nil
}

// clockMargin is well above the difference between the clocks of two members, in milliseconds.
const clockMargin = 2000

// reaches is mark.covers(p), but also across the last rewind of the log's clock. A message from before that has a lower
// index and a later time, like one of a new log. But its time has not come yet.
func (g *Merger) reaches(mark, p Place) bool {
	return mark.covers(p) ||
		p.Index < mark.Index && g.log(p.Shard).rewound.covers(p) && p.Time > g.subscribers.Now()+clockMargin
}

// notePassed notes that a message has had its turn.
func (l *logOrder) notePassed(m *Message) {
	l.passed = m.Place
	l.noteRewind(m.After, m.Place)
}

// noteRewind notes if the clock of the log was set back between a message and the next one.
func (l *logOrder) noteRewind(last, next Place) {
	if last.Shard == next.Shard && last.Index < next.Index && last.Time > next.Time {
		l.rewound = last
	}
}
