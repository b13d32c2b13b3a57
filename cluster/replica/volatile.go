package replica

import (
	"cmp"
	"math"
	"strings"
	"sync/atomic"

	"duva/actor"
	"duva/persist"
	"duva/raft"
)

// volatile replaces the log in a Host without a disk; see raft.Options.Volatile. It divides the memory for entries
// among the groups, and lets one group at a time send a snapshot stream. A stream is produced by a cut, a copy-on-write
// view of the state. The driver owns the non-atomic fields.
type volatile struct {
	host      *Host
	maxMemory func() int64
	streams   uint64 // the number of the latest stream
	data      int64  // Ports.Data at the last report

	current  atomic.Uint64 // the number of the stream in progress, or 0
	cuts     atomic.Int64  // cuts that have not delivered their last part
	buffered atomic.Int64  // total bytes of buffered chunks, incoming and outgoing
}

// The entries of all groups (the backlog) may use an eighth of the node's memory limit. A peer that needs entries which
// no longer fit gets a stream instead. The backlog must hold the writes that arrive during a stream, so if there is no
// memory limit, it grows with the data.
const (
	backlogPart    = 8
	minBacklog     = 1 << 20
	defaultBacklog = 256 << 20 // used if memory is not limited, unless an eighth of the data is larger
)

// streamWindow is a volatile Host's default for raft.Options.ChunkWindow, the maximum number of unacknowledged chunks
// in a stream.
const streamWindow = 4

// NewVolatile starts a Host without a disk. Its groups start without replicas, and are in branch 0 until Restart is
// called. It ignores Options.Origin and Ports.Disk. maxMemory returns the node's memory limit, or 0 if there is none.
func NewVolatile(sys *actor.System, id persist.Identity, opt Options, maxMemory func() int64) *Host {
	h := newHost(sys, id, opt)
	v := &volatile{host: h, maxMemory: maxMemory}
	h.volatile = v
	h.opt.Raft.Volatile, h.opt.Raft.ChunkWindow = true, cmp.Or(opt.Raft.ChunkWindow, streamWindow)
	h.opt.Ports.State = func(g raft.Group) StateMachine { return countedState{opt.Ports.State(g), v} }
	h.opt.Ports.Report = func(all []Report) {
		v.share()
		v.nextStream()
		for i, g := range h.driver.groups {
			all[i].Standing = g.m.Standing()
			g.m.SetShedding(opt.Ports.Sheds != nil && opt.Ports.Sheds(g.id))
		}
		if opt.Ports.Report != nil {
			opt.Ports.Report(all)
		}
	}
	d := newDriver(h)
	h.driver, d.room = d, boundless
	h.log = actor.Spawn(sys, "log", h.opt.Limits.logMailbox(), actor.Receiver[logMessage](noLog{h}))
	h.snaps = actor.Spawn(sys, "streamer", h.mostGroups()*h.opt.Limits.SnapTasks,
		actor.Receiver[snapMessage](newStreamer(v)))
	d.ref = actor.Spawn(sys, "replicas", h.opt.Limits.mailbox(h.mostGroups()), actor.Receiver[message](d))
	d.ref.Tell(tick{})
	return h
}

// Restart makes a volatile Host's group start over on a later branch of its history, at startup or after the group has
// lost its quorum. Report.Standing shows when it has taken effect. Restart returns false if the Host has no such group,
// or if too many calls are queued.
func (h *Host) Restart(id raft.Group, r raft.Restart) bool {
	g := h.find(id)
	return g != nil && h.call(&called{g, raft.Input{Kind: raft.InRestart, Restart: &r}})
}

// AfterCalls calls f from the driver once the driver has processed all earlier calls. It nests two calls of Inspect,
// because the first callback may run before those calls are processed, but the second cannot.
func (h *Host) AfterCalls(f func()) {
	h.Inspect(func([]Report) { h.Inspect(func([]Report) { f() }) })
}

// share lets each group use whatever part of the backlog the other groups are not using. So a single group can have all
// of it while a peer catches up.
func (v *volatile) share() {
	h, backlog := v.host, int64(defaultBacklog)
	if h.opt.Ports.Data != nil {
		v.data = h.opt.Ports.Data()
	}
	if limit := v.maxMemory(); limit != 0 {
		backlog = max(limit/backlogPart, minBacklog)
	} else {
		backlog = max(v.data/backlogPart, backlog)
	}
	cache := min(h.opt.Raft.CacheBytes, int(backlog)/2/len(h.driver.groups))
	free := int(backlog - h.memory.Load())
	for _, g := range h.driver.groups {
		g.m.SetBudget(cache, max(cache, g.m.Bytes()+free))
	}
}

// nextStream starts a stream for the next group that needs to send one, provided that the previous stream and its cut
// have finished.
func (v *volatile) nextStream() {
	d := v.host.driver
	for _, g := range d.groups {
		if g.view.Taking || len(g.cuts) > 0 {
			return
		}
	}
	if v.current.Swap(0) != 0 {
		v.host.tellSnaps(streamEnded{})
	}
	if v.cuts.Load() > 0 {
		return
	}
	for i := range d.groups {
		if g := d.groups[(v.streams+uint64(i))%uint64(len(d.groups))]; g.m.OwesStream() {
			v.streams += uint64(i) + 1
			v.current.Store(v.streams)
			in := d.input(raft.InSnap)
			in.Snap = raft.SnapEvent{Kind: raft.SnapWanted, Ref: raft.SnapRef{Sum: v.streams}}
			g.step(in)
			return
		}
	}
}

// shed discards a group's state and any work in progress on it; see Ports.Sheds.
func (g *group) shed() {
	g.epoch++
	g.progress = progress{}
	g.state.Install(strings.NewReader(""), func(error) {})
}

// countedState wraps a state machine to count its cuts in progress.
type countedState struct {
	StateMachine
	v *volatile
}

// Cut implements StateMachine.
func (s countedState) Cut(to func(Part, func())) {
	s.v.cuts.Add(1)
	s.StateMachine.Cut(func(p Part, next func()) {
		if p.Last || p.Err != nil {
			s.v.cuts.Add(-1)
		}
		to(p, next)
	})
}

// Digest implements Digester.
func (s countedState) Digest(done func(uint64, bool)) { digest(s.StateMachine, done) }

// Split implements Splitter.
func (s countedState) Split(done func()) { s.StateMachine.(Splitter).Split(done) }

// boundless is the allowance of a Host without a disk.
var boundless = allowance{entries: math.MaxInt64, last: math.MaxInt64}

// noLog stands in for the log actor in a volatile Host. It stores nothing, and acknowledges Saves immediately.
type noLog struct{ host *Host }

// Receive implements actor.Receiver.
func (a noLog) Receive(m logMessage) {
	switch m := m.(type) {
	case *batch:
		m.room = boundless
		a.host.driver.tell(m)
	case *syncOrder:
		m.done(false)
	case ending:
		a.host.closing.Load().finish(nil)
	}
}
