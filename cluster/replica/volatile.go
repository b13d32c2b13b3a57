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

// volatile is the part of a Host without a disk that replaces the log: see raft.Options.Volatile. It divides the memory for entries among
// the groups, and lets one group at a time send a stream. The driver owns the fields that are not atomic.
type volatile struct {
	host      *Host
	maxMemory func() int64
	streams   uint64 // that have begun so far
	data      int64  // Ports.Data at the last report

	current  atomic.Uint64 // the number of the stream under way; 0: there is none
	cuts     atomic.Int64  // that have not delivered their last part
	buffered atomic.Int64  // bytes of the chunks of all streams, in both directions
}

// The entries of all groups may take an eighth of the node's memory. A peer whose entries do not fit gets a stream. The backlog must hold the
// writes that arrive during a stream, so it grows with the data.
const (
	backlogPart    = 8
	leastBacklog   = 1 << 20
	defaultBacklog = 256 << 20 // without a limit for the memory, unless an eighth of the data is more
)

// streamWindow is the number of unanswered chunks of a stream.
const streamWindow = 4

// NewVolatile starts a Host without a disk. Its places have no replicas, and are in branch 0 until Restart. It ignores Options.Origin and
// Ports.Disk. maxMemory returns the limit for the node's memory, or 0 if there is none.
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
	h.snaps = actor.Spawn(sys, "streamer", h.mostGroups()*h.opt.Limits.SnapTasks, actor.Receiver[snapMessage](newStreamer(v)))
	d.ref = actor.Spawn(sys, "replicas", h.opt.Limits.mailbox(h.mostGroups()), actor.Receiver[message](d))
	d.ref.Tell(tick{})
	return h
}

// Restart moves a group of a volatile Host to a later branch. Report.Standing shows when that is done. Restart returns false if too many
// calls wait.
func (h *Host) Restart(id raft.Group, r raft.Restart) bool {
	g := h.find(id)
	return g != nil && h.call(&called{g, raft.Input{Kind: raft.InRestart, Restart: &r}})
}

// AfterCalls calls f in a turn of the driver, when it has stepped the calls that were made before. The first inspection may overtake the
// drain for them, but the second one cannot.
func (h *Host) AfterCalls(f func()) {
	h.Inspect(func([]Report) { h.Inspect(func([]Report) { f() }) })
}

// share gives each group the part of the backlog that the others do not use. So a single group may have all of it while a peer catches up.
func (v *volatile) share() {
	h, backlog := v.host, int64(defaultBacklog)
	if h.opt.Ports.Data != nil {
		v.data = h.opt.Ports.Data()
	}
	if limit := v.maxMemory(); limit != 0 {
		backlog = max(limit/backlogPart, leastBacklog)
	} else {
		backlog = max(v.data/backlogPart, backlog)
	}
	cache := min(h.opt.Raft.CacheBytes, int(backlog)/2/len(h.driver.groups))
	free := int(backlog - h.memory.Load())
	for _, g := range h.driver.groups {
		g.m.SetBudget(cache, max(cache, g.m.Bytes()+free))
	}
}

// nextStream begins a stream for the next group that owes one, when the last stream and its cut have ended.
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

// shed drops the state of a group and the work on it: see Ports.Sheds.
func (g *group) shed() {
	g.epoch++
	g.progress = progress{}
	g.state.Install(strings.NewReader(""), func(error) {})
}

// countedState counts the cuts of a state machine that are under way.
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

// boundless is the room of a Host without a disk.
var boundless = allowance{entries: math.MaxInt64, last: math.MaxInt64}

// noLog stands in for the log actor of a volatile Host. It gets only the few Saves that replace a state, and returns them at once.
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
