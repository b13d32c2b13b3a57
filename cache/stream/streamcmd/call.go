package streamcmd

import (
	"duva/cache/module"
	"duva/cache/replicacmd"
	"duva/cache/stream"
	"duva/cache/types"
)

// Call is a stream command being executed. The keyspace reuses one Call for many commands, so that they don't allocate.
type Call struct {
	module.Request
	Keyspace
	Settings *Settings
	Keys     int  // the number of keys
	Legacy   bool // the call is from a log entry below level 4, and must behave as it did then

	MostPending int64 // limits a stream's pending entries, across all groups
	Bounded     bool  // the call has a memory budget, so Keyspace.Takes can fail
	Rations     bool  // from level 9 on, XREADGROUP delivers what fits in that budget instead of failing

	Effects *replicacmd.Writer // receives the effects for Redis replicas; nil if there is no need

	value  *types.Container // the container from the most recent read or peek
	opened openedStream
}

// Keyspace is the part of the keyspace that the commands can use.
type Keyspace interface {
	module.Containers

	// Memory returns the scratch memory for the stream at a key. It caches positions in streams, so each store has its
	// own.
	Memory(key int) *stream.Memory

	// Below reports whether the call comes from a log entry with a lower feature level than the given one.
	Below(level int) bool

	// Labor signals that the call did more work than its arguments suggest, so that it is timed for SLOWLOG.
	Labor()

	// Takes is the same as module.Keyspace.Takes.
	Takes(working, kept int) bool

	// Reuse frees the memory that blocks in the key's store left behind when they grew, so that the running command can
	// use it again. The caller must not hold pointers into that memory.
	Reuse(key int)

	// Affords returns how many times a Bounded call could take this much memory.
	Affords(working, kept int) int64
}

// Settings has the same fields as cache.StreamSettings.
type Settings struct {
	Nodes  stream.NodeLimit
	Window stream.Window
}

// read opens a stream for reading. If the key holds another type, read appends the error to the reply, and ok is false.
func (c *Call) read(key int) (st stream.Stream, exists, ok bool) {
	if st, exists, ok = c.streamIn(key, c.Read(key)); !ok {
		c.Reply.Error(module.ErrWrongType)
	}
	return st, exists, ok
}

// peek is like read, but doesn't reply or update any counters.
func (c *Call) peek(key int) (st stream.Stream, exists, ok bool) { return c.streamIn(key, c.Peek(key)) }

func (c *Call) streamIn(key int, v *types.Container) (st stream.Stream, exists, ok bool) {
	if c.value = v; v != nil {
		st, exists = stream.Open(v, c.Memory(key))
	}
	return st, exists, v != nil
}

// openedStream is a stream that a command may change.
type openedStream struct {
	stream.Stream
	value  *types.Container
	key    int
	exists bool   // the key existed before the command
	event  string // for event and quiet, see module.Change
	quiet  bool
}

// openStream opens a stream for writing. If the key doesn't exist, the command may call createStream. The result is
// valid until the next call to openStream.
func (c *Call) openStream(key int) (o *openedStream, ok bool) {
	o = &c.opened
	if o.value = c.Write(key); o.value == nil {
		return nil, false
	}
	o.Stream, o.exists = stream.Open(o.value, c.Memory(key))
	o.Legacy, o.key, o.event, o.quiet = c.Legacy, key, "", false
	return o, true
}

// openExisting opens the first key like openStream, and replies with an error if it doesn't exist.
func (c *Call) openExisting() (o *openedStream, ok bool) {
	if o, ok = c.openStream(0); ok && !o.exists {
		c.Reply.Error(module.ErrNoKey)
		return nil, false
	}
	return o, ok
}

// createStream creates the stream for a key that doesn't exist.
func (c *Call) createStream(o *openedStream) {
	o.Create()
	if w := c.Settings.Window; w != (stream.Window{}) && !o.Legacy {
		o.SetWindow(w)
	}
}

// closeStream stores a stream after n changes.
func (c *Call) closeStream(o *openedStream, n int) {
	o.Save()
	c.Close(o.key, module.Change{Elements: n, Event: o.event, Quiet: o.quiet, Grown: o.Extended()})
}
