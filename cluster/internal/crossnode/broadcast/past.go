package broadcast

import "time"

// From level.Pasts on, an entry that may publish states its past: the messages that its proposer had sent or followed.
// The log's copy of a message waits for these, as the copy in the stream does by its position. All of them were sent
// before the entry was proposed, so none of them waits for the entry.
//
// A past has the form of a list of causes. The first one is no cause, but the last message of the proposer's stream.

// Tail describes the last messages of a stream.
type Tail struct {
	Last uint64 // number of the last one

	// All messages after the one with the number other have places in this shard.
	shard uint32
	other uint64
}

// Add notes the next message.
func (t *Tail) Add(m *Message) {
	switch t.Last++; {
	case !m.placed():
		t.other = t.Last
	case m.Place.Shard != t.shard:
		t.shard, t.other = m.Place.Shard, t.Last-1
	}
}

// AppendPast appends the past of an entry for a shard. followed is the last result of Hub.Follow. The past omits the
// last messages of the same shard, because the log orders these. So a stream with no others never delays that log.
func (t Tail) AppendPast(b []byte, stream uint64, shard uint32, followed []Cause, now time.Duration) []byte {
	own := []Cause{{stream, t.Last, now}, {stream, t.Last, now}}
	if shard == t.shard {
		own[1].Number = t.other
	}
	if own[1].Number == 0 {
		own = own[:1]
	}
	return appendCauses(appendCauses(b, own, now), followed, now)
}

// SetPast gives the log's copy of a message the past of its entry, which may be empty.
func (m *Message) SetPast(past []byte, now time.Duration) {
	if len(past) >= causeBytes {
		last := parseCause(past, now)
		m.Stream, m.Number, m.Causes = last.Stream, last.Number, parseCauses(past[causeBytes:], now)
	}
}

// hasPast reports whether the log's copy of a message has a past. For the others see lead.go.
func (m *Message) hasPast() bool { return m.Stream != 0 }
