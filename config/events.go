package config

import (
	"errors"
	"strings"
)

// Events are the events that keyspace notifications report: one bit for each letter of notify-keyspace-events.
type Events uint16

// The letters. The first twelve are classes of events; the last two choose the channels.
const (
	EventGeneric   Events = 1 << iota // g: commands for keys of any type
	EventString                       // $
	EventList                         // l
	EventSet                          // s
	EventHash                         // h
	EventSortedSet                    // z
	EventExpired                      // x
	EventEvicted                      // e
	EventStream                       // t
	EventModule                       // d: there are none
	EventNew                          // n: a key was created
	EventMissed                       // m: a command has read a key that does not exist

	ByKey  // K: publish events to __keyspace@<db>__:<key>
	ByName // E: publish events to __keyevent@<db>__:<event>
)

const (
	eventLetters = "g$lshzxetdnmKE" // in the order of the constants
	allEvents    = EventNew - 1     // the letter A
)

var errEvents = errors.New("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")

// parseEvents parses the letters in any order.
func parseEvents(text string) (Events, error) {
	var events Events
	for i := range len(text) {
		at := strings.IndexByte(eventLetters, text[i])
		switch {
		case text[i] == 'A':
			events |= allEvents
		case at < 0:
			return 0, errEvents
		default:
			events |= 1 << at
		}
	}
	return events, nil
}

// String returns the letters as Redis shows them. It omits n behind A.
func (e Events) String() string {
	text := "A"
	if e&allEvents != allEvents {
		text = ""
		for at := range len("g$lshzxetdn") {
			if e&(1<<at) != 0 {
				text += eventLetters[at : at+1]
			}
		}
	}
	for _, last := range "KEm" {
		if e&(1<<strings.IndexRune(eventLetters, last)) != 0 {
			text += string(last)
		}
	}
	return text
}
