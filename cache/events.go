package cache

import (
	"cmp"
	"iter"
	"strconv"
	"strings"
)

// Event is something that has happened to a key. Clients learn of it by keyspace notifications.
type Event struct {
	Name string // such as set, del or expired
	DB   int
	Key  string
	Seed uint64 // of the call; within a batch it increases
	Step uint32 // of the call; within a script it increases

	// Fields has the fields of a hash that the event concerns, each with its length: "1:a,2:bc". It is empty unless the Space collects
	// EventFields.
	Fields string

	Logged Logged // of the call. Shared is set only for a message that all replicas note

	// Lost means that the event stands for discarded events with this Name and DB, whose keys all start with Channel.
	// See Gain.LimitEvents.
	Lost bool

	// Only for a message:
	Message  MessageKind
	HasEpoch bool // the log entry has at least epochsLevel, if Logged.Shared is set
	Channel  string
	Time     Millis // of the log entry, if Logged.Shared is set
	Count    *int64 // see Call.Count; may be nil
}

// MessageKind says whether an event is a message of a script or a transaction. Its Key is the text of the message then.
type MessageKind uint8

const (
	NoMessage    MessageKind = iota
	PlainMessage             // PUBLISH
	ShardMessage             // SPUBLISH
)

// EventClass is a class of events, or a set of classes.
type EventClass uint16

// The constants are in the order of the letters in config.Events.
const (
	EventGeneric EventClass = 1 << iota
	EventString
	EventList
	EventSet
	EventHash
	EventSortedSet
	EventExpired
	EventEvicted
	EventStream
	EventModule
	EventNew
	EventMissed

	EveryEvent = 1<<iota - 1
)

// Further classes, which EveryEvent does not include.
const (
	EventOverwritten EventClass = (EveryEvent + 1) << iota // another value has replaced that of a key
	EventTypeChanged                                       // and it has another type
	EventFields                                            // no class of its own: events of hashes name their fields
	EventArray                                             // commands for arrays
)

// eventOf returns the name of the event that a call causes.
func eventOf(c *Call) string { return cmp.Or(c.Cmd.event, c.Cmd.Name) }

// Notify sets the classes of events that the Space collects; 0: none. A call then only pays for a branch. The caller must
// call TakeEvents after each turn in which calls have run.
func (s *Space) Notify(classes EventClass) {
	for _, st := range s.stores {
		st.notify = classes
	}
}

// HasEvents reports whether there are events for TakeEvents.
func (s *Space) HasEvents() bool {
	for _, st := range s.stores {
		if len(st.events) > 0 {
			return true
		}
	}
	return false
}

// TakeEvents appends the collected events to the list and forgets them. The events of one owner are in their order.
func (s *Space) TakeEvents(to []Event) []Event {
	for _, st := range s.stores {
		switch {
		case len(st.events) == 0:
			continue
		case to == nil:
			to = st.events
		default:
			to = append(to, st.events...)
		}
		st.events, st.buffered = nil, buffered{}
	}
	return to
}

// Message notes a message of a script or a transaction. The owner of the call's first key keeps it, so messages and
// events stay in order.
func (s *Space) Message(c *Call, channel, message string) {
	s.message(c, PlainMessage, channel, message)
}

// ShardMessage is Message for a shard channel.
func (s *Space) ShardMessage(c *Call, channel, message string) {
	s.message(c, ShardMessage, channel, message)
}

// messagesLevel is the first level on which all replicas note the messages of an entry.
const messagesLevel = 8

// epochsLevel is the first level on which the order of messages does not depend on the clocks of the nodes.
const epochsLevel = 13

func (s *Space) message(c *Call, kind MessageKind, channel, message string) {
	e := Event{Key: message, Channel: channel, Message: kind, Seed: c.Seed, Step: c.Step, Logged: c.Logged}
	if e.Logged.Shared = c.Logged.Shared && !c.Below(messagesLevel); e.Logged.Shared {
		e.Time, e.HasEpoch = c.Now, !c.Below(epochsLevel)
	} else if c.Marks&Unheard != 0 {
		return
	}
	st := s.messageStore(c)
	st.events = append(st.events, e)
	st.buffered.messages += e.bytes()
}

// messageStore returns the store that keeps the messages of a call. Those of one log are in one store.
func (s *Space) messageStore(c *Call) *store {
	if len(c.Keys) == 0 && c.Logged.Shared {
		shard := int(c.Logged.Shard)
		return s.store(&Key{Shard: int32(shard), endSlot: int16(s.layout.FirstSlot(shard)) + 1})
	}
	return s.storeOf(c)
}

// Events returns the events that the owner of a call's messages has collected. The call may set their Count.
func (s *Space) Events(c *Call) []Event { return s.messageStore(c).events }

// Messages are the rows with which a log repeats PUBLISH and SPUBLISH of a transaction. They count no subscribers.
var Messages = []Command{
	{Name: "publish", Arity: 3, Flags: Write | PubSub | Fast, Run: runMessage(PlainMessage)},
	{Name: "spublish", Arity: 3, Flags: Write | PubSub | Fast, Run: runMessage(ShardMessage)},
}

func runMessage(kind MessageKind) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		s.message(c, kind, string(c.Args[1]), string(c.Args[2]))
		c.Reply.Int(0)
	}
}

// storeOf returns the store of a call's first key, or the first one of the view. The caller of a call holds its owner.
func (s *Space) storeOf(c *Call) *store {
	if len(c.Keys) > 0 {
		return s.store(&c.Keys[0])
	}
	return s.stores[0]
}

// Attachment returns the memory that the owner of a call's first key keeps for the package that runs scripts.
func (s *Space) Attachment(c *Call) *any { return &s.storeOf(c).attachment }

// replacing notes the event of a new key before another value replaces an existing one. Commands that only change a value,
// such as SET, do not call it.
func (s *Space) replacing(c *Call, db int, k *Key) {
	if _, taken := s.findAt(db, k, c.Now); taken {
		s.eventIn(c, db, k, EventNew, "new")
	}
}

// event notes that something has happened to a key in the database of the call. Commands call it after the change.
func (s *Space) event(c *Call, k *Key, class EventClass, name string) {
	s.eventIn(c, c.DB, k, class, name)
}

// fieldEvent notes an event about fields of a hash, if it concerns any.
func (s *Space) fieldEvent(c *Call, db int, k *Key, e *fieldEvent) {
	if e.count == 0 {
		return
	}
	st := s.store(&c.Keys[0])
	before := len(st.events)
	if s.eventIn(c, db, k, EventHash, e.name); len(st.events) > before {
		st.events[before].Fields = string(e.fields)
		st.buffered.keyspace += int64(len(e.fields))
	}
}

// appendEventField adds a field to a list in the form of Event.Fields.
func appendEventField(list, field []byte) []byte {
	if len(list) > 0 {
		list = append(list, ',')
	}
	return append(append(strconv.AppendInt(list, int64(len(field)), 10), ':'), field...)
}

// EachField returns the fields in Fields.
func (e *Event) EachField() iter.Seq[string] {
	return func(yield func(string) bool) {
		for list := e.Fields; list != ""; {
			digits, rest, _ := strings.Cut(list, ":")
			n, _ := strconv.Atoi(digits)
			if !yield(rest[:n]) {
				return
			}
			list = strings.TrimPrefix(rest[n:], ",")
		}
	}
}

// Hear makes calls with the mark Unheard note their keyspace events all the same, or ends that. Their messages remain unheard.
func (s *Space) Hear(on bool) { s.hearing = on }

// HearHome is Hear for the keys of the home alone.
func (s *Space) HearHome(on bool) { s.hearHome = on }

// hears reports whether a call notes the events of a key.
func (s *Space) hears(c *Call, k *Key) bool {
	return c.Marks&Unheard == 0 || s.hearing || s.hearHome && !s.layout.Spreads(k.Bytes)
}

// eventIn is event for another database. The owner of the first key keeps all events of a call, so they stay in order.
func (s *Space) eventIn(c *Call, db int, k *Key, class EventClass, name string) {
	if s.store(k).notify&class != 0 {
		s.addEvent(c, db, k, name)
	}
}

// addEvent is separate from eventIn so that a write without subscribers does not pay for its large stack frame.
func (s *Space) addEvent(c *Call, db int, k *Key, name string) {
	if s.hears(c, k) {
		st := s.store(&c.Keys[0])
		e := Event{Name: name, DB: db, Key: string(k.Bytes), Seed: c.Seed, Step: c.Step}
		e.Logged.Index, e.Logged.Call = c.Logged.Index, c.Logged.Call
		st.events = append(st.events, e)
		st.buffered.keyspace += e.bytes()
	}
}

// The events overwritten and type_changed say that a whole value has replaced another one. Commands that change a value, such as INCR and
// APPEND, do not cause them.

// occupant returns the name of the type of a value that is about to be replaced. It returns "" if there is none, or if nobody listens.
func (s *Space) occupant(c *Call, db int, k *Key) string {
	if s.store(k).notify&(EventOverwritten|EventTypeChanged) == 0 {
		return ""
	}
	return s.typeIn(c, db, k)
}

func (s *Space) typeIn(c *Call, db int, k *Key) string {
	if it, found := s.findAt(db, k, c.Now); found {
		return it.typeNumber().name()
	}
	return ""
}

// overwrote notes the events after a key has got a new value. old is from occupant.
func (s *Space) overwrote(c *Call, db int, k *Key, old string) {
	if old == "" {
		return
	}
	s.eventIn(c, db, k, EventOverwritten, "overwritten")
	if s.typeIn(c, db, k) != old {
		s.eventIn(c, db, k, EventTypeChanged, "type_changed")
	}
}

// overwrite is put with these events.
func (s *Space) overwrite(c *Call, k *Key, v value, deadline Millis) {
	old := s.occupant(c, c.DB, k)
	s.put(c, c.DB, k, v, deadline)
	if old != "" {
		s.overwrote(c, c.DB, k, old)
	}
}
