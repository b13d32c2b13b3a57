package broadcast

import (
	"cmp"
	"fmt"
	"io"
	"math"
)

// Place is a message's position in a shard's log. It is the same on all replicas. The zero value means no place.
type Place struct {
	Shard  uint32
	Number uint32 // position among the entry's messages
	Index  uint64 // the entry's index
	Time   int64  // the entry's time, in Unix milliseconds

	// Log and Epoch keep places in order when clocks are set back. Both are 0 below level.Epochs.
	Log   uint16 // distinguishes a log that has restarted from scratch from the earlier one, almost always
	Epoch uint16 // starts at 1, and increases whenever a message has an earlier time than its predecessor
}

// before reports whether p precedes other, which must be in the same shard. Times are compared too, because a log that
// has lost its last entries reuses their indexes at a later time.
func (p Place) before(other Place) bool {
	sameLog := p.Log == other.Log || p == Place{}
	return sameLog && cmp.Or(cmp.Compare(p.Epoch, other.Epoch), cmp.Compare(p.Time, other.Time)) <= 0 &&
		(p.Index < other.Index || p.Index == other.Index && p.Number < other.Number)
}

// covers reports whether other, a place in the same shard, equals or precedes p.
func (p Place) covers(other Place) bool { return p == other || other.before(p) }

// Next returns the place of the message after p, given the shard, index and time of the entry that publishes it.
// hasEpoch indicates that the entry has at least level.Epochs.
func (p Place) Next(shard uint32, index uint64, time int64, hasEpoch bool) Place {
	next := Place{Shard: shard, Index: index, Time: time, Log: p.Log, Epoch: p.Epoch}
	if p.Shard == shard && p.Index == index {
		next.Number = p.Number + 1
	}
	switch {
	case !hasEpoch:
	case p == Place{}:
		next.Log, next.Epoch = uint16(time), 1
	case p.Epoch == 0, time < p.Time && p.Epoch < math.MaxUint16:
		next.Epoch++
	}
	return next
}

// String returns the representation of p that is stored in snapshots.
func (p Place) String() string {
	if p.Epoch == 0 {
		return fmt.Sprint(p.Shard, p.Index, p.Number, p.Time)
	}
	return fmt.Sprint(p.Shard, p.Index, p.Number, p.Time, p.Log, p.Epoch)
}

// ParsePlace is the inverse of Place.String.
func ParsePlace(text string) (p Place, err error) {
	const withoutEpoch = 4
	n, err := fmt.Sscan(text, &p.Shard, &p.Index, &p.Number, &p.Time, &p.Log, &p.Epoch)
	if err != nil && (n != withoutEpoch || err != io.EOF) {
		return Place{}, fmt.Errorf("read the place of a message from %.80q: %w", text, err)
	}
	return p, nil
}

// clockMargin is comfortably larger than the clock skew between two members, in milliseconds.
const clockMargin = 2000

// reaches reports whether p is at or before mark. It differs from mark.covers(p) only for places without an epoch,
// if the log's clock was last set back between them. Then p has a lower index than mark but a later time, and so does a
// new message in a log that has restarted from scratch. To tell the two apart, reaches treats p as the older message
// only if its time is still more than clockMargin in the future.
func (g *Merger) reaches(mark, p Place) bool {
	return mark.covers(p) ||
		p.Index < mark.Index && g.log(p.Shard).rewound.covers(p) && p.Time > g.subscribers.Now()+clockMargin
}

// notePassed records that m has passed.
func (l *logOrder) notePassed(m *Message) {
	if l.passed.Log != m.Place.Log {
		l.former = l.passed
	}
	l.passed = m.Place
	l.noteRewind(m.After, m.Place)
}

// noteRewind records whether the log's clock was set back between two consecutive messages that have no epoch.
func (l *logOrder) noteRewind(last, next Place) {
	if next.Epoch == 0 && last.Shard == next.Shard && last.Index < next.Index && last.Time > next.Time {
		l.rewound = last
	}
}
