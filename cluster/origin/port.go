package origin

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Key is a key that fits the pattern of an origin. Its memory never changes.
type Key struct {
	Name  []byte
	Stars [][]byte // the texts that the stars of the pattern matched, in order
}

// Found is the result of a load.
type Found struct {
	Exists bool
	Value  []byte   // the string; nil if Fields is set
	Fields [][]byte // a hash: field, value, field, value, ...
	Dump   []byte   // a value of any type in the format of the command DUMP; then TTL is that of the key itself

	// TTL is the lifetime that the origin has given to the value. 0 means that it gave none, so the ttl of the origin's
	// line counts.
	TTL time.Duration

	// Once reports whether the origin forbids caching the result, which therefore answers a single command.
	Once bool

	// Unasked reports whether the result follows from the key alone. It says nothing about whether the origin works.
	Unasked bool

	// Firm reports whether the origin forbids the use of the value after its TTL, even while the origin is down.
	Firm bool

	// Warning says which part of the origin's answer the value lacks, and how to change the line; "": none.
	Warning string
}

// Size returns the bytes of the value.
func (f *Found) Size() int64 { return int64(valueBytes(f.Value, f.Dump, f.Fields)) }

func valueBytes(value, dump []byte, fields [][]byte) int {
	n := len(value) + len(dump)
	for _, field := range fields {
		n += len(field)
	}
	return n
}

// Write is a new value of a key, or its deletion.
type Write struct {
	Key
	Delete bool
	Value  []byte
	Fields [][]byte      // as in Found
	Dump   []byte        // any value but a string, for an origin that can have values of all types: as in Found
	TTL    time.Duration // 0: the key does not expire
	Keep   bool          // TTL has no meaning, and the key keeps the lifetime that it has in the origin

	// Export is nil unless Dump is in a form that only Duva can read. It returns Redis's form, and may take minutes.
	Export func(dump []byte) ([]byte, error)

	// Partial means that the commands have set or deleted only the fields in Changed. The write still has the whole value, but an
	// origin that can leave the other fields as they are does so, because others may have changed them there.
	Partial bool
	Changed [][]byte

	Expects *Expected // nil: the write does not depend on the old value, or the origin is no table

	// Differs means that a load would return something else than the write has, for example the defaults of a new row. The caller of
	// Origin.Store may set it, and so may the origin before a store succeeds. The origin then sets Row, too, if it can.
	Differs bool
	Row     *Found // the key after the whole store
}

// Emptied reports whether the commands have deleted the last fields of a hash, and not the key as such. A row may have further columns.
func (w *Write) Emptied() bool { return w.Delete && w.Partial }

// DeadlineField is among the changed fields of a partial write whose commands have set or removed the deadline of the
// row. Such a write has a negative TTL if the deadline has passed. With Keep it means that the row has the deadline
// already. No column can have this name.
const DeadlineField = "\x00deadline"

func (w *Write) namesDeadline() bool { return w.Partial && w.Changes([]byte(DeadlineField)) }

// Retimes reports whether a partial write sets or removes the deadline: see DeadlineField.
func (w *Write) Retimes() bool { return !w.Keep && w.namesDeadline() }

// HasField reports whether the value is a hash with a field.
func (w *Write) HasField(name []byte) bool {
	for pair := range slices.Chunk(w.Fields, 2) {
		if bytes.Equal(pair[0], name) {
			return true
		}
	}
	return false
}

// Changes reports whether the write sets or deletes a field.
func (w *Write) Changes(field []byte) bool {
	return !w.Partial || slices.ContainsFunc(w.Changed, func(name []byte) bool { return bytes.Equal(name, field) })
}

// Refused is the error of a load or store that the origin understood and refused. Any other error means that the origin
// does not work at the moment.
type Refused struct{ Reason string }

func (r Refused) Error() string { return "refused: " + r.Reason }

// Unreadable is a Refused that concerns all keys, because of a fault in the setup of the origin, such as a missing right or table.
type Unreadable Refused

func (u Unreadable) Error() string { return Refused(u).Error() }

// Unwrap returns the Refused.
func (u Unreadable) Unwrap() error { return Refused(u) }

// Unwritable is the error of a store that has changed nothing because of a fault in the setup of the origin, such as a missing right or
// table. It concerns all writes, so they are sent again as after an outage. Loads may work meanwhile.
type Unwritable struct{ Reason string }

func (u Unwritable) Error() string { return u.Reason }

// IsUnwritable reports whether an error is an Unwritable.
func IsUnwritable(err error) bool { return errors.As(err, &Unwritable{}) }

// IsOutage reports whether an error means that the origin does not work at the moment.
func IsOutage(err error) bool {
	_, refused := errors.AsType[Refused](err)
	return err != nil && !refused
}

// ErrNotSent is part of the error of a store that the origin has certainly not received.
var ErrNotSent = errors.New("not sent")

// ErrClosed is the error of all loads and stores after Close.
var ErrClosed = errors.New("the origin is closed")

// ErrBusy is the error of a load that did not begin, because too many others are under way.
var ErrBusy = errors.New("busy")

// ErrNoList is the error of an origin that cannot list its keys.
var ErrNoList = errors.New("the origin cannot list its keys")

// Unnamed is the error of a List that has left out rows, because their keys stand for other rows or for none. This happens if a column
// contains the text that follows its star in the pattern. The other results of the List are valid.
type Unnamed struct{ Keys [][]byte }

func (u Unnamed) Error() string {
	return fmt.Sprintf("the key %.100q does not lead back to its row, because a column contains a separator of the pattern", u.Keys[0])
}

// Checker is an Origin that can find out whether it works, at less cost than a load.
type Checker interface {
	// Check calls done as Load does. key is one that the origin has had.
	Check(key Key, done func(error))
}

// Tabular is an Origin that may divide each value into the columns of a row. It then stores only JSON objects, or only
// hashes with the option `as hash`.
type Tabular interface{ StoresRows() bool }

// Origin is the port to the origin of one line in the settings. Its methods return at once. They may be called from any
// goroutine, while earlier calls are under way.
//
// Each load and store calls its done once, from another goroutine, after the timeout of the line at the latest. Errors
// contain no password.
type Origin interface {
	// Load reads a key. Keys that wait at the same time may share a round trip. The receiver owns the memory of the result.
	Load(key Key, done func(Found, error))

	// Store stores all writes in their order, or none of them. There are MostWrites at most.
	//
	// The writes of an outbox are numbered. from is the number of the last write that the origin has stored before, and to is
	// the number of the last one in writes. An origin that remembers its last number stores each write only once: if this
	// number is not from, it stores nothing and err is Elsewhere.
	//
	// If err is Refused, refused is the index of the write that the origin refused, or -1 if it is not known. After any other
	// error the caller repeats the store.
	Store(outbox string, from, to uint64, writes []Write, done func(refused int, err error))

	// List returns keys of the origin that fit a glob pattern, as in SCAN. after is nil at first, and then the last next. next
	// is nil if there are no more keys. err is ErrNoList if the origin cannot list its keys.
	List(glob string, after []byte, done func(keys [][]byte, next []byte, err error))

	// Follow reports the changes that others make in the origin, until Close.
	Follow(f Follower)

	// Triggers returns the SQL that makes a database report its changes.
	Triggers(done func(sql string, err error))

	// Close ends all connections. It calls done of all unfinished loads and stores with ErrClosed.
	Close()
}
