package cache

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// A script's messages and keyspace events are buffered until it ends, so they must fit in its memory budget too.
//
// Every replica sees the same messages, so they reduce the script's room, and too many of them abort it. Keyspace
// events depend on each node's settings, so they must have no effect on the script. They get the room that it isn't
// using. If they outgrow that, the node discards them and disconnects the subscribers that would have received them,
// as Redis does at a subscriber's output buffer limit.

// queuedLevel is the first feature level at which a script's messages count toward its memory budget.
const queuedLevel = 13

const (
	eventOverhead = 192     // size of an Event, plus its share of the buffer's spare capacity
	freeQueued    = 8 << 20 // bytes of messages, and of keyspace events, that are not charged to any room
	queuedCopies  = 2       // each further byte is charged this many times, because delivery copies it
)

// bytes returns the memory that a buffered event is assumed to use.
func (e *Event) bytes() int64 {
	return int64(eventOverhead + len(e.Key) + len(e.Fields) + len(e.Channel))
}

// buffered is the total of Event.bytes for the events in a store.
type buffered struct {
	messages, keyspace int64
}

func (s *Space) buffered() (total buffered) {
	for _, st := range s.stores {
		total.messages += st.buffered.messages
		total.keyspace += st.buffered.keyspace
	}
	return total
}

// AdmitMessage charges the script for a message that it is about to publish. It returns false if the message does not
// fit, in which case the script must be aborted.
func (g *Gain) AdmitMessage(s *Space, channel, message []byte) bool {
	if g.rules != &g.current || g.current.script.Below(queuedLevel) {
		return true
	}
	return g.current.admitMessage(s, int64(eventOverhead+len(channel)+len(message)))
}

func (b *scriptBudget) admitMessage(s *Space, bytes int64) bool {
	// Like keys, messages are free if they only pass on the arguments, and every script may add a few.
	if own := b.own.messages + bytes - b.arguments; own > smallRoom {
		earlier := b.others.messages
		if b.script.Tally == nil { // the script is not logged, so it may depend on this node's state
			earlier = max(s.buffered().messages-b.own.messages, 0)
		}
		charge := queuedCopies * max(earlier+own-freeQueued, 0)
		if more := charge - b.messageCharge; more > 0 && b.luaRoom()-more < minRoom {
			return false
		}
		b.messageCharge = charge
	}
	b.own.messages += bytes
	return true
}

// tallyMessages adds the script's messages to its entry's Tally.
func (b *scriptBudget) tallyMessages(t *Tally) {
	t.messages += max(b.own.messages-b.arguments, 0)
	t.spent = t.spent || t.messages > freeQueued
}

// LimitEvents discards keyspace events if they exceed the room that the running script isn't using. It has no effect
// that the script can observe.
func (g *Gain) LimitEvents(s *Space) {
	bytes, room := s.buffered().keyspace, g.Room()
	if bytes <= freeQueued || room == 0 {
		return
	}
	if g.Held != nil {
		room -= g.Held(math.MaxInt64) // with this tolerance, Held charges no steps
	}
	limit := freeQueued + max(room, 0)/queuedCopies
	if bytes > limit || g.discardAt != 0 && bytes > g.discardAt {
		s.discardEvents(bytes - limit/2)
		g.discardAt = s.buffered().keyspace + freeQueued // further events of a lost kind are not worth much memory
	}
}

// eventKind identifies the keyspace events that are discarded together.
type eventKind struct {
	name string
	db   int
	home bool // the events come from the home shard's log, and other nodes may ask for them
}

// eventTotal sums up the buffered events of one kind.
type eventTotal struct {
	eventKind
	bytes  int64
	prefix string // shared by all of their keys
	lost   bool   // some have already been discarded
}

func (s *Space) kindOf(e *Event) eventKind {
	return eventKind{e.Name, e.DB, e.Logged.Index != 0 && s.layout.HasHome() && !s.layout.Spreads([]byte(e.Key))}
}

// discardEvents frees at least the given number of bytes. It discards whole kinds of events: the largest first, so that
// the subscribers of rare events are not affected, and any that are already lost. In each store, the first event of a
// discarded kind stays, marked as Lost.
func (s *Space) discardEvents(bytes int64) {
	discarded := map[eventKind]string{}
	for _, total := range s.eventTotals() {
		if bytes > 0 || total.lost {
			discarded[total.eventKind], bytes = strings.Clone(total.prefix), bytes-total.bytes
		}
	}
	for _, st := range s.stores {
		var kept []Event
		marked := map[eventKind]bool{}
		st.buffered.keyspace = 0
		for _, e := range st.events {
			if e.Message == NoMessage {
				kind := s.kindOf(&e)
				if marked[kind] {
					continue
				}
				if prefix, ok := discarded[kind]; ok {
					e.Lost, e.Channel, e.Fields, marked[kind] = true, prefix, "", true
				}
				st.buffered.keyspace += e.bytes()
			}
			kept = append(kept, e)
		}
		st.events = kept
	}
}

// eventTotals returns the totals for the buffered keyspace events, largest first.
func (s *Space) eventTotals() (totals []eventTotal) {
	index := map[eventKind]int{}
	for _, st := range s.stores {
		for i := range st.events {
			e := &st.events[i]
			if e.Message != NoMessage {
				continue
			}
			kind, key := s.kindOf(e), e.Key
			if e.Lost {
				key = e.Channel
			}
			at, ok := index[kind]
			if !ok {
				at, index[kind] = len(totals), len(totals)
				totals = append(totals, eventTotal{eventKind: kind, prefix: key})
			}
			total := &totals[at]
			total.bytes += e.bytes()
			total.prefix, total.lost = sharedPrefix(total.prefix, key), total.lost || e.Lost
		}
	}
	slices.SortStableFunc(totals, func(x, y eventTotal) int { return cmp.Compare(y.bytes, x.bytes) })
	return totals
}

func sharedPrefix(a, b string) string {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:n]
}
