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

// MoreEvents has the letters of notify-keyspace-events for which Events has no room.
type MoreEvents uint8

// The first three letters are classes of events. The others choose channels for the events that concern fields of hashes.
const (
	EventArray       MoreEvents = 1 << iota // a: commands for arrays
	EventOverwritten                        // o: another value has replaced that of a key
	EventTypeChanged                        // c: and it has another type

	FieldsByKey   // S: __subkeyspace@<db>__:<key>
	FieldsByName  // T: __subkeyevent@<db>__:<event>
	FieldsByField // I: __subkeyspaceitem@<db>__:<key>\n<field>
	FieldsByBoth  // V: __subkeyspaceevent@<db>__:<event>|<key>

	FieldChannels = FieldsByKey | FieldsByName | FieldsByField | FieldsByBoth
)

const (
	eventLetters = "g$lshzxetdnmKE" // in the order of the constants
	moreLetters  = "aocSTIV"        // likewise
	allEvents    = EventNew - 1     // the letter A
)

var errEvents = errors.New("Invalid event class character. Use 'Ag$lshzxeKEtmdnocaSTIV'.")

// letters is a value of notify-keyspace-events.
type letters struct {
	events Events
	more   MoreEvents
}

// parseEvents parses the letters in any order.
func parseEvents(text string) (l letters, err error) {
	for i := range len(text) {
		at, more := strings.IndexByte(eventLetters, text[i]), strings.IndexByte(moreLetters, text[i])
		switch {
		case text[i] == 'A':
			l.events |= allEvents
		case at >= 0:
			l.events |= 1 << at
		case more >= 0:
			l.more |= 1 << more
		default:
			return letters{}, errEvents
		}
	}
	if l.events&allEvents == allEvents { // String shows these classes as A, which includes arrays
		l.more |= EventArray
	}
	return l, nil
}

// has reports whether a letter other than A is set.
func (l letters) has(letter rune) bool {
	if at := strings.IndexRune(eventLetters, letter); at >= 0 {
		return l.events&(1<<at) != 0
	}
	return l.more&(1<<strings.IndexRune(moreLetters, letter)) != 0
}

// String returns the letters in the order of Redis. It omits n behind A. Unlike Redis it keeps o and c there, or CONFIG REWRITE
// would lose them.
func (l letters) String() string {
	text, order := "", "g$lshzxetdanocKEmSTIV"
	if l.events&allEvents == allEvents {
		text, order = "A", "ocKEmSTIV"
	}
	for _, letter := range order {
		if l.has(letter) {
			text += string(letter)
		}
	}
	return text
}

// String returns the letters as Redis shows them. It omits n behind A.
func (e Events) String() string { return letters{events: e}.String() }
