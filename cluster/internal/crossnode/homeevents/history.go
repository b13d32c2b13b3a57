package homeevents

import (
	"math"
	"sort"
	"time"
)

// Position names an entry in the log of the home. Later entries have higher positions. 0 is no position.
type Position uint64

// indexBits suffice for five years of 100,000 entries per second. A log that exceeds them still has rising positions.
const indexBits = 44

// Origin returns the position before the first entry of a branch: see raft.BranchOf. Add an entry's index to it.
func Origin(branch uint32) Position { return Position(branch+1) << indexBits }

// Event is a keyspace event: see cache.Event.
type Event struct {
	At                Position
	DB                int
	Name, Key, Fields string
}

const (
	// historyBytes limits the events that a replica keeps. A node that lacks an older one disconnects its listeners.
	historyBytes = 8 << 20

	// answerBytes is the size after which an answer takes no further entry.
	answerBytes = 1 << 20

	eventOverhead = 64 // bytes of memory for an Event, beside its texts
)

func (e *Event) bytes() int { return eventOverhead + len(e.Key) + len(e.Fields) }

// history has all events that a replica has noted after floor.
type history struct {
	floor   Position
	through Position      // the entries up to here are complete; 0: there is no history
	blank   bool          // there has been no event so far, not even before floor
	changed time.Duration // the age of the process at the last event, or else at the beginning
	events  []Event
	bytes   int
}

// add appends an event, and forgets the oldest ones beyond historyBytes.
func (h *history) add(e Event, now time.Duration) {
	h.blank, h.changed = false, now
	h.events = append(h.events, e)
	h.bytes += e.bytes()
	for h.bytes > historyBytes {
		h.floor = h.events[0].At
		h.bytes -= h.events[0].bytes()
		h.events[0] = Event{}
		h.events = h.events[1:]
	}
}

// quiet returns a time for which there has been no event.
func (h *history) quiet(now time.Duration) time.Duration {
	if h.blank {
		return math.MaxInt64
	}
	return now - h.changed
}

// after returns the part of a sorted list that follows a position.
func after(events []Event, p Position) []Event {
	return events[sort.Search(len(events), func(i int) bool { return events[i].At > p }):]
}

// answer returns the events after a position. It has only whole entries, so that another replica can continue it.
func (h *history) answer(asked Position) frame {
	f := frame{kind: answer, asked: asked, floor: h.floor, through: h.through}
	if asked < h.floor {
		return f
	}
	events, bytes := after(h.events, asked), 0
	for i := 0; i < len(events) && events[i].At <= f.through; i++ {
		f.events = events[:i+1]
		bytes += events[i].bytes()
		if bytes >= answerBytes {
			f.through = events[i].At
		}
	}
	return f
}
