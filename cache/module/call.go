package module

import "duva/resp"

// Call is a command that is being executed. It is valid until the command returns. Keys are numbered 0, 1, ... in
// argument order.
type Call struct {
	Request
	Keyspace
}

// Request holds the parts of a call that don't involve the keyspace.
type Request struct {
	Args  [][]byte // Args[0] is the name as sent; the command must not modify them
	Reply *resp.Reply
	Now   int64  // Unix milliseconds; the same on all replicas
	Seed  uint64 // the source of randomness; the same on all replicas

	Settings *Settings // never nil; the same on all replicas
}

// Keyspace is a command's interface to the keyspace.
type Keyspace interface {
	// Find returns the value of a key, which need not exist, and records the access. It returns false if the key holds
	// another type. The Value is valid until the next Find.
	Find(key int, t *Type) (v Value, ok bool)

	// Event publishes a keyspace event of class d (module events) if a client is listening. The command calls it after
	// making the change.
	Event(key int, name string)

	// Pause reports work done, in units of the time to process one container element (about 50 ns). A long call runs in
	// time slices of 4,000 units. When a slice is used up, Pause yields to other calls, unless this call has already
	// changed a key.
	Pause(work int)

	// Below reports whether the call comes from a log entry below the given feature level.
	Below(level int) bool

	// TakesLong reports whether a call that is about to do slow work should run in slices instead. If so, the command
	// must return immediately, without making a change or replying, and it will be run again.
	TakesLong() bool

	// Takes claims memory from the budget of the call's log entry: working bytes for temporary use, and kept bytes that
	// stay in the keys. The amounts must be the same on all replicas. If Takes returns false, the command must return
	// without making a change, and its reply is replaced with an error. Call.NeedsBound in package cache must be true
	// for the command, which it is if the definition sets Long or growth.
	Takes(working, kept int) bool

	// Workspace returns working memory created by Type.NewWorkspace. Later calls reuse it, but never while this call is
	// running.
	Workspace(t *Type) Workspace

	// Scratch returns an empty buffer whose memory later calls reuse. A call has only one such buffer, and each call to
	// Scratch empties it.
	Scratch() *[]byte
}

// Workspace is memory that a type's commands reuse in order to avoid allocating.
type Workspace interface {
	// Held returns the workspace's size in bytes. The keyspace drops a workspace after a call if it exceeds 256 KiB.
	Held() int
}

// Value is a key's value. A key that does not exist has an empty value. Unless a method says otherwise, the slices that
// it returns are valid until the next change to a key or the next Pause.
//
// A change preserves the key's TTL, keeps the old content for dumps and replies that still need it, and notifies
// clients that watch or cache the key. Only a command with the Write flag may change a value, and it must never grow it
// beyond MaxBytes.
type Value interface {
	Exists() bool
	Len() int

	// Bytes returns the whole value for reading. The result stays valid across a Pause. If Edit has split a large value
	// into pieces, Bytes has to copy them to join them.
	Bytes() []byte

	// At returns the bytes starting at offset, for reading. It returns at least one byte, and usually the rest of the
	// value. offset must be less than Len.
	At(offset int) []byte

	// Edit is like At, for bytes that the command will modify. If a dump or reply shares a large value, Edit copies
	// only a 64 KiB piece.
	Edit(offset int) []byte

	// Set creates the key or replaces its value with a copy of b, which may alias the old value. Other calls may run
	// during the copy, as in Pause.
	Set(b []byte)

	// Extend pads the value with zeros up to length, creating the key if necessary.
	Extend(length int)

	// Delete deletes the key.
	Delete()

	// Reply appends bytes [from, to) to the reply as a bulk string. It avoids copying a long range if it can.
	Reply(from, to int)
}

// MaxBytes is the maximum length of a value. Together with its type byte, such a value is as long as the longest
// string.
const MaxBytes = 512<<20 - 1

// Open is like Find, but appends a WRONGTYPE error to the reply if the key holds another type.
func (c *Call) Open(key int, t *Type) (v Value, ok bool) {
	if v, ok = c.Find(key, t); !ok {
		c.Reply.Error(ErrWrongType)
	}
	return v, ok
}

// ReadAt fills p with the value's bytes starting at offset. The value must be long enough.
func ReadAt(v Value, p []byte, offset int) {
	for n := 0; n < len(p); {
		n += copy(p[n:], v.At(offset+n))
	}
}

// WriteAt overwrites the value's bytes starting at offset with p. The value must be long enough.
func WriteAt(v Value, p []byte, offset int) {
	for n := 0; n < len(p); {
		n += copy(v.Edit(offset+n), p[n:])
	}
}
