package module

import "duva/resp"

// Call is a command that is being executed. It is valid until the command returns. Keys have the numbers 0, 1, ... in the order of
// the arguments.
type Call struct {
	Request
	Keyspace
}

// Request has the parts of a call that need no keyspace.
type Request struct {
	Args  [][]byte // Args[0] is the name as sent; the command must not change them
	Reply *resp.Reply
	Now   int64  // Unix milliseconds; equal on all replicas
	Seed  uint64 // the source of randomness; equal on all replicas

	Bloom BloomDefaults // equal on all replicas
}

// BloomDefaults are those of cache.BloomDefaults.
type BloomDefaults struct {
	Rate     float64
	Capacity int64
}

// Keyspace is what a command may ask of the keyspace.
type Keyspace interface {
	// Find returns the value of a key, which need not exist, and records the access. It reports false if the key holds another type.
	// The Value is valid until the next Find.
	Find(key int, t *Type) (v Value, ok bool)

	// Event publishes a keyspace event of the class d, if a client listens. The command calls it after the change.
	Event(key int, name string)

	// Pause reports work, and lets other calls run if the call runs in slices and has done enough for one. The unit is the time for
	// one element of a container: some 50 ns, or 16 bytes of a text that is parsed. A slice has 4,000 units.
	Pause(work int)

	// TakesLong reports whether a call that is about to take long should run in slices instead. The command then returns at once,
	// without a change or a reply, and runs again.
	TakesLong() bool

	// Takes claims bytes of working memory, and bytes that the keys will keep, from the bound of a log entry. They must
	// be the same on all replicas. If it reports false, the command returns without a change, and its reply is replaced
	// by an error. The row needs Long or growth.
	Takes(working, kept int) bool

	// Workspace returns working memory from Type.NewWorkspace. Later calls use it again, but never while this one runs.
	Workspace(t *Type) Workspace

	// Scratch returns an empty buffer, whose memory later calls use again. A call has one such buffer, and each Scratch empties it.
	Scratch() *[]byte
}

// Workspace is memory that the commands of a type keep, so that they need not allocate.
type Workspace interface {
	// Held returns its bytes. The keyspace drops it after a call if they are more than 256 KiB.
	Held() int
}

// Value is the value of a key. A key that does not exist has an empty one. Slices that its methods return are valid until the next
// change of a key or the next Pause, unless the method says otherwise.
//
// A change keeps the deadline of the key, leaves the old content to dumps and replies that still need it, and notifies the clients
// that watch or cache the key. Only a command with the flag Write may change a value, and never beyond MaxBytes.
type Value interface {
	Exists() bool
	Len() int

	// Bytes returns the whole value for reading. It stays valid during a Pause. If Edit has divided a large value into pieces, Bytes
	// joins them, which takes a copy.
	Bytes() []byte

	// At returns the bytes from an offset on for reading: at least one, and usually all up to the end. The offset is less than Len.
	At(offset int) []byte

	// Edit is At for bytes that the command then changes. If a dump or a reply shares a large value, Edit copies only a piece of
	// 64 KiB.
	Edit(offset int) []byte

	// Set creates the key or replaces its value by a copy of b, which may be a part of the old value. Other calls may run during the
	// copy, as in Pause.
	Set(b []byte)

	// Extend creates the key or appends zeros to its value, up to a length.
	Extend(length int)

	// Delete deletes the key.
	Delete()

	// Reply appends the bytes from..to to the reply as a bulk string. It does not copy a long one.
	Reply(from, to int)
}

// MaxBytes is the length of the longest value, so that it fits into the longest string together with the byte for its type.
const MaxBytes = 512<<20 - 1

// Open is Find for the usual command: if the key holds another type, it appends the error to the reply.
func (c *Call) Open(key int, t *Type) (v Value, ok bool) {
	if v, ok = c.Find(key, t); !ok {
		c.Reply.Error(ErrWrongType)
	}
	return v, ok
}

// ReadAt fills p with the bytes of a value from an offset on. The value must have that many.
func ReadAt(v Value, p []byte, offset int) {
	for n := 0; n < len(p); {
		n += copy(p[n:], v.At(offset+n))
	}
}

// WriteAt overwrites the bytes of a value from an offset on. The value must have that many.
func WriteAt(v Value, p []byte, offset int) {
	for n := 0; n < len(p); {
		n += copy(v.Edit(offset+n), p[n:])
	}
}
