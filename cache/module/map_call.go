package module

import (
	"duva/cache/types"
	"duva/resp"
)

// MapCall is like Call, for a command of a MapType.
type MapCall struct {
	*Request
	Maps
}

// Maps is the keyspace interface for the commands of a MapType.
type Maps interface {
	// Find returns the value of a key, which need not exist, and records the access. It returns false if the key holds
	// another type. The MapValue is valid until the next Find, and must not be open for writing then.
	Find(key int, t *MapType) (v MapValue, ok bool)

	// These methods are described in Keyspace. Pause also yields between MapValue.Write and MapValue.Close, provided that
	// the call has not changed a key before.
	Pause(work int)
	Below(level int) bool
	TakesLong() bool
	Takes(working, kept int) bool
	Scratch() *[]byte

	// Scripted reports whether a script that all replicas run will see the reply. It must then be the same on all of them.
	Scripted() bool
}

// KeysPerStage is the number of keys that the keyspace prefetches together. A command that has more must call Find for
// each multiple of it, which prefetches the next ones and frees the memory that its changes have left behind.
const KeysPerStage = 32

// MapValue is the value of a key. Slices from it or from its map are valid until the next change to any key or the next
// Pause. A change preserves the key's TTL, keeps the old content for dumps and scans that still need it, and notifies
// clients that watch or cache the key.
type MapValue interface {
	Exists() bool

	// Key returns the key's name.
	Key() []byte

	// Head returns the head for reading, or nil if the key does not exist.
	Head() []byte

	// Map returns the value for reading. It is empty, without a head, if the key does not exist. It stays valid across a
	// Pause, but not across a change.
	Map() *types.Map

	// EditHead returns the head of an existing key, for a command that will modify its bytes in place. This is the
	// cheapest change: it needs no search, copy, allocation or Close.
	EditHead() []byte

	// Edit is like EditHead for any entry. It returns nil, and changes nothing, if the entry does not exist.
	Edit(k uint64, name []byte) []byte

	// EditInPlace lets the command change an existing value through the slices and spots that it has got from Map. If
	// that is not possible now, it changes nothing and returns false. This differs between replicas, so the command must
	// then make the same change in another way, and report the same work.
	EditInPlace() bool

	// Write opens the value for changes of any kind. A new key starts with an empty head. The command must call Close
	// before it uses any other method of the value. In a call that runs in time slices, the map is a draft that other
	// calls don't see until then.
	Write() *types.Map

	// Close stores the map from Write, or deletes the key if the map has been cleared.
	Close()

	// Delete deletes the key.
	Delete()

	// Event publishes a keyspace event if a client is listening. The command calls it after making the change.
	Event(class EventClass, name string)

	// Scan finishes a long read-only command. It calls read with the existing value as it is now, in time slices after
	// the command has returned, and later changes neither affect nor restart it. In a transaction or script, read runs at
	// once. The command must not append to its reply after Scan, and read must not use the call or its arguments. Scan
	// costs a few microseconds, so a command should do up to SliceWork directly.
	Scan(read func(s *Scan))

	// Derived returns the value's derived state, or nil if it has none.
	Derived() Derived

	// Derive is like Derived, but creates the state if necessary. The key must exist.
	Derive() Derived
}

// EventClass is the class of a keyspace event.
type EventClass uint8

// The comments give each class's letter in notify-keyspace-events.
const (
	ModuleEvent  EventClass = iota // d
	ArrayEvent                     // a
	GenericEvent                   // g
)

// Scan is a long read of one value.
type Scan struct {
	Map   *types.Map  // valid across pauses
	Reply *resp.Reply // the rest of the command's reply

	// Pause keeps the reply, so positions in it stay valid and a length can be filled in later.
	Pause Pause

	// Send is like Pause, but may also send the reply so far. A long reply then needs little memory.
	Send Pause
}

// Open is like Find, but appends a WRONGTYPE error to the reply if the key holds another type.
func (c *MapCall) Open(key int, t *MapType) (v MapValue, ok bool) {
	if v, ok = c.Find(key, t); !ok {
		c.Reply.Error(ErrWrongType)
	}
	return v, ok
}
