package cache

import (
	"bytes"
	"slices"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/cache/stream/streamcmd"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// ErrOtherEntry is the reply to XIDMPRECORD if the stream remembers the message with another entry.
const ErrOtherEntry = streamcmd.ErrOtherEntry

// streamRun returns the Run of a row whose command is in package streamcmd.
func streamRun(run func(*streamcmd.Call)) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		m, from := s.streamCall(s.storeOf(c), c, c.Now), c.Reply.Mark()
		m.call.Bounded, m.call.Rations = c.bounded(), !c.Below(netLevel)
		run(&m.call)
		m.end()
		c.settleClaim(from)
	}
}

// streamCall implements streamcmd.Keyspace for one call at a time.
type streamCall struct {
	call   streamcmd.Call
	s      *Space
	c      *Call
	read   types.Container
	opened opened
}

// streamCall prepares the streamCall of a store whose owner the caller holds.
func (s *Space) streamCall(st *store, c *Call, now Millis) *streamCall {
	m := st.streamCall
	if m == nil {
		m = new(streamCall)
		m.call.Keyspace, m.call.Settings, st.streamCall = m, &st.streams, m
	}
	m.s, m.c = s, c
	m.call.Effects = st.effects()
	m.call.MostPending = st.ceilings.pendingFor(c)
	m.call.Args, m.call.Reply, m.call.Now, m.call.Keys, m.call.Legacy = c.Args, c.Reply, now, len(c.Keys), c.Below(4)
	return m
}

// end releases the memory of the client.
func (m *streamCall) end() { m.c, m.call.Args, m.call.Reply = nil, nil, nil }

func (m *streamCall) Takes(working, kept int) bool { return m.c.takes(working, kept) }

func (m *streamCall) Affords(working, kept int) int64 { return m.c.affords(working, kept) }

func (m *streamCall) Reuse(key int) {
	st := m.s.store(&m.c.Keys[key])
	st.slabs.FreeReleased()
	for _, a := range st.containers.annexes.changed {
		a.st.slabs.FreeReleased()
	}
}

func (m *streamCall) Key(key int) []byte { return m.c.Keys[key].Bytes }

func (m *streamCall) Memory(key int) *stream.Memory {
	return &m.s.store(&m.c.Keys[key]).containers.streams
}

func (m *streamCall) Read(key int) *types.Container {
	it, _ := m.s.lookupRead(m.c, &m.c.Keys[key])
	return m.container(key, it)
}

func (m *streamCall) Peek(key int) *types.Container {
	it, _ := m.s.findAt(m.c.DB, &m.c.Keys[key], m.call.Now)
	return m.container(key, it)
}

func (m *streamCall) container(key int, it item) *types.Container {
	switch in := m.s.store(&m.c.Keys[key]).containers; {
	case !it.ok():
		in.OpenIn(&m.read, in.none[:0])
	case it.kind() == KindStream:
		in.OpenIn(&m.read, it.d.st.value(it.s))
	default:
		return nil
	}
	return &m.read
}

func (m *streamCall) Write(key int) *types.Container {
	if !m.s.openWrite(m.c, &m.c.Keys[key], KindStream, &m.opened) {
		return nil
	}
	return &m.opened.Container
}

func (m *streamCall) Close(key int, change module.Change) {
	m.opened.event, m.opened.quiet, m.opened.grown = change.Event, change.Quiet, change.Grown
	m.s.closeWrite(m.c, &m.c.Keys[key], &m.opened, change.Elements)
}

func (m *streamCall) Event(key int, name string) { m.s.event(m.c, &m.c.Keys[key], EventStream, name) }
func (m *streamCall) Spend(work Work)            { m.s.examined(m.c, work) }
func (m *streamCall) Labor()                     { m.c.laborious = true }
func (m *streamCall) Below(level int) bool       { return m.c.Below(level) }
func (m *streamCall) Most() int                  { return m.c.most() }
func (m *streamCall) Wait(args [][]byte)         { m.c.Args, m.c.Empty = args, true }

// Remain counts the entries as one element, because they need no ranks.
func (m *streamCall) Remain(key int, v *types.Container, encode func(*resp.Reply, *types.Container, int) bool) {
	m.s.remain(m.c, &m.c.Keys[key], v, 0, 1, 1, func(r *resp.Reply, v *types.Container, _, _, most int) int {
		return int(oneIf(encode(r, v, most)))
	})
}

// Ready reports whether a waiting call that reads streams can be served because of one of its keys. If fault is not empty, it is the
// error that the client gets: that of the same command sent again, as since Redis 7.2. Ready changes no counters.
func (s *Space) Ready(c *Call, key int, now Millis) (ready bool, fault string) {
	m := s.streamCall(s.store(&c.Keys[key]), c, now)
	defer m.end()
	return m.call.Ready(key)
}

// Claims reports whether a call is XREADGROUP CLAIM, and returns the milliseconds after which it takes a pending entry.
func (c *Call) Claims() (idle int64, ok bool) {
	if !c.Reads() {
		return 0, false
	}
	return streamcmd.Claims(c.Args)
}

// ClaimableAt returns the time from which a waiting call can claim an entry of one of its keys. ok is false if the passing of time alone
// will not serve it.
func (s *Space) ClaimableAt(c *Call, key int, now Millis) (at Millis, ok bool) {
	if !c.Reads() {
		return 0, false
	}
	m := s.streamCall(s.store(&c.Keys[key]), c, now)
	defer m.end()
	return m.call.ClaimableAt(key)
}

// SameGroup reports whether two waiting calls read for the same group of consumers, so that each entry is for one of them.
func (c *Call) SameGroup(o *Call) bool {
	return c.Reads() && o.Reads() && c.Cmd.Flags&o.Cmd.Flags&Write != 0 && bytes.Equal(streamcmd.Group(c.Args), streamcmd.Group(o.Args))
}

// Idle reports whether a blocking call would find no value and change nothing.
func (s *Space) Idle(c *Call, now Millis) bool {
	if c.Reads() {
		m := s.streamCall(s.storeOf(c), c, now)
		defer m.end()
		return m.call.Idle()
	}
	return !slices.ContainsFunc(c.Awaited(), func(k Key) bool { return s.Exists(c.DB, &k, now) })
}

// loadedStreamGrown reports whether an element needs rdb.TypeStreamExtended.
func loadedStreamGrown(_ *Encodings, _ rdb.Type, _ int, e *rdb.Element) bool {
	return e.Text[0] >= rdb.StreamReleased
}

// withoutActiveTimes returns a stream from a payload as a call below level 4 loads it. The result is valid until the next begin.
func (m *containers) withoutActiveTimes(value []byte) []byte {
	v := m.begin(value)
	st, _ := stream.Open(&v, nil)
	st.ForgetActiveTimes()
	return m.end(&v)
}

// StreamSettings are the settings that affect the results of commands on streams. The zero value has the defaults of Redis.
type StreamSettings struct {
	Nodes stream.NodeLimit // stream-node-max-entries

	// Window is the one that new streams get: stream-idmp-duration and stream-idmp-maxsize. Its zero value stands for stream.DefaultWindow.
	Window stream.Window
}

// StreamSettingsOf converts the values of the settings.
func StreamSettingsOf(nodeEntries, idmpDuration, idmpMaxSize int64) StreamSettings {
	to := StreamSettings{Nodes: stream.LimitOf(nodeEntries)}
	if w := (stream.Window{Seconds: idmpDuration, Names: idmpMaxSize}); w != stream.DefaultWindow {
		to.Window = w
	}
	return to
}

// SetStreamSettings changes the settings for all following commands. All replicas must run a command with the same values.
func (s *Space) SetStreamSettings(to StreamSettings) {
	for _, st := range s.stores {
		st.streams = streamcmd.Settings(to)
	}
}
