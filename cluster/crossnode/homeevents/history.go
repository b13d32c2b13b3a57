package homeevents

import (
	"math"
	"sort"
	"time"
)

// Position identifies an entry in the home shard's log. Later entries have higher positions. 0 means no position.
type Position uint64

// indexBits is enough for five years at 100,000 entries per second. Positions keep increasing even if a log exceeds it.
const indexBits = 44

// Origin returns the position before the first entry of a branch of the Raft log (see raft.BranchOf). An entry's
// position is the origin plus its index.
func Origin(branch uint32) Position { return Position(branch+1) << indexBits }

// Event is a keyspace event: see cache.Event.
type Event struct {
	At                Position
	DB                int
	Name, Key, Fields string
}

const (
	// historyBytes limits the events that a replica keeps. A node that needs an event that no replica has any more
	// disconnects its subscribers.
	historyBytes = 8 << 20

	// answerBytes is the size at which an answer stops accepting further entries.
	answerBytes = 1 << 20

	eventOverhead = 64 // bytes of memory per Event, excluding its strings
)

func (e *Event) bytes() int { return eventOverhead + len(e.Key) + len(e.Fields) }

// history holds all events that a replica has recorded after floor.
type history struct {
	floor   Position
	through Position      // entries up to here are complete; 0 if there is no history
	blank   bool          // there has never been an event, even before floor
	changed time.Duration // the process age at the last event, or when the history began
	events  []Event
	bytes   int
}

// add appends an event, and drops the oldest events to stay within historyBytes.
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

// quiet returns a lower bound on the time since the last event.
func (h *history) quiet(now time.Duration) time.Duration {
	if h.blank {
		return math.MaxInt64
	}
	return now - h.changed
}

// after returns the events that follow p. The list must be sorted.
func after(events []Event, p Position) []Event {
	return events[sort.Search(len(events), func(i int) bool { return events[i].At > p }):]
}

// answer returns the events after the given position, up to about answerBytes. It never splits an entry's events, so
// another replica can continue where the answer ends.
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
