package streamcmd

import (
	"duva/cache/internal/module"
	"duva/cache/internal/replicacmd"
	"duva/cache/stream"
	"duva/cache/types"
)

// Call is a command on streams that is being executed. The keyspace uses one Call for many commands, so they allocate nothing.
type Call struct {
	module.Request
	Keyspace
	Settings *Settings
	Keys     int  // their number
	Legacy   bool // the call is from a log entry below level 4, and keeps the effect that it had on that level

	MostPending int64 // limits the pending entries of all groups of a stream
	Bounded     bool  // Keyspace.Takes can fail
	Rations     bool  // XREADGROUP then delivers fewer entries; below level 9 it fails

	Effects *replicacmd.Writer // nil: nobody needs them

	value  *types.Container // that was read last
	opened openedStream
}

// Keyspace is what the commands may ask of the keyspace.
type Keyspace interface {
	module.Containers

	// Memory returns the working memory for a key. It remembers positions in streams, so each owner of keys has its own.
	Memory(key int) *stream.Memory

	// Below is that of cache.Call.
	Below(level int) bool

	// Labor reports that the call has done more than its arguments suggest, so that SLOWLOG needs its time.
	Labor()

	// Takes is that of module.Keyspace.
	Takes(working, kept int) bool

	// Reuse frees the old cells of the blocks that have grown in a key. Nothing may refer to their bytes any more.
	Reuse(key int)

	// Affords returns how often a Bounded call could take some memory.
	Affords(working, kept int) int64
}

// Settings are those of cache.StreamSettings.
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

// peek is read without a reply, and without an effect on counters.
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
	event  string // see module.Change, also for quiet
	quiet  bool
}

// openStream opens a stream for writing. If the key does not exist, the command may call createStream. The result is valid until the next
// openStream.
func (c *Call) openStream(key int) (o *openedStream, ok bool) {
	o = &c.opened
	if o.value = c.Write(key); o.value == nil {
		return nil, false
	}
	o.Stream, o.exists = stream.Open(o.value, c.Memory(key))
	o.Legacy, o.key, o.event, o.quiet = c.Legacy, key, "", false
	return o, true
}

// openExisting is openStream for the first key of a command that needs a stream.
func (c *Call) openExisting() (o *openedStream, ok bool) {
	if o, ok = c.openStream(0); ok && !o.exists {
		c.Reply.Error(module.ErrNoKey)
		return nil, false
	}
	return o, ok
}

// createStream creates the stream of a key that does not exist.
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
