package broadcast

import "time"

// From level.Pasts on, a log entry that may publish includes its causal past: the messages that its proposer had sent
// or depended on (see Hub.Follow). The copy of a message that comes from the log (the "log copy") waits for these
// messages, just as the copy in the proposer's stream does through its position there. They were all sent before the
// entry was proposed, so none of them can be waiting for the entry.
//
// A past is encoded as a list of causes. The first element is not a cause, but identifies the last message in the
// proposer's stream.

// Tail describes the last messages of a stream.
type Tail struct {
	Last uint64 // number of the last message

	// The stream ends with a run of messages from writes to a single shard, which may be empty. The field other is the
	// number of the last message before that run.
	shard uint32
	other uint64
}

// Add records the stream's next message.
func (t *Tail) Add(m *Message) {
	switch t.Last++; {
	case !m.placed():
		t.other = t.Last
	case m.Place.Shard != t.shard:
		t.shard, t.other = m.Place.Shard, t.Last-1
	}
}

// AppendPast appends the past of an entry for a shard. followed is the latest result of Hub.Follow. The past omits
// trailing messages from the same shard, because the log already orders them. A stream that contains only such messages
// therefore never delays that log.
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

// SetPast attaches an entry's past, which may be empty, to a log copy.
func (m *Message) SetPast(past []byte, now time.Duration) {
	if len(past) >= causeBytes {
		last := parseCause(past, now)
		m.Stream, m.Number, m.Causes = last.Stream, last.Number, parseCauses(past[causeBytes:], now)
	}
}

// hasPast reports whether a log copy has a past. See lead.go for copies that don't.
func (m *Message) hasPast() bool { return m.Stream != 0 }
