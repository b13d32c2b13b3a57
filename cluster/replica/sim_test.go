package replica

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim"
	"duva/actor/sim/simtest"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// bench runs one simulated node. Its groups have either no other voters, or voters that never answer.
type bench struct {
	t       *testing.T
	w       *sim.World
	node    *sim.Node
	disk    *vfs.Sim
	host    *Host
	report  *persist.Report
	done    map[uint64]raft.Outcome
	sent    []raft.Message
	stopped error
	flushes []int // the number of Saves in each flush
	shared  int   // the highest number of groups in one flush
	events  []raft.DiskEvent
	loaded  []raft.Loaded
	snapped map[raft.Group]raft.SnapRef // the newest snapshot that was taken
	kinds   []raft.InputKind            // the kinds of all inputs
	states  map[raft.Group]*lines
	change  func(*benchOptions) // changes the options of each start; may be nil
	slow    time.Duration       // how long each sync takes, once watch was called
	stall   time.Duration       // how much longer the next sync takes
}

type benchOptions struct {
	Options
	Log persist.Options
}

// watch makes syncs take the times in slow and stall.
func (b *bench) watch() {
	b.disk.Watch = func(_ int, what, _ string) {
		if what == "sync" {
			b.w.Spend(b.slow + b.stall)
			b.stall = 0
		}
	}
}

// lines is a state machine that keeps the text of all commands.
type lines struct{ all []string }

func (l *lines) Apply(entries []raft.Entry, done func()) {
	for _, e := range entries {
		if e.Kind == raft.Command {
			l.all = append(l.all, string(e.Data))
		}
	}
	done()
}

// Cut passes the text in parts of ten bytes.
func (l *lines) Cut(to func(Part, func())) {
	all := fmt.Appendf(nil, "%q", l.all)
	n := uint64(len(l.all))
	var next func()
	next = func() {
		part := all[:min(10, len(all))]
		all = all[len(part):]
		to(Part{Data: part, Last: len(all) == 0, State: n}, next)
	}
	next()
}

func (l *lines) Install(r io.Reader, done func(error)) {
	b, err := io.ReadAll(r)
	l.all = nil
	if rest := string(b); err == nil && rest != "[]" {
		for rest = rest[1:]; len(rest) > 0; {
			var s string
			n, scanErr := fmt.Sscanf(rest, "%q", &s)
			if n == 0 {
				err = scanErr
				break
			}
			l.all = append(l.all, s)
			rest = rest[len(fmt.Sprintf("%q", s))+1:]
		}
	}
	done(err)
}

func (l *lines) Reset() { l.all = nil }

func (b *bench) Opened(*persist.Log) {}
func (b *bench) Flushing(_ *persist.Log, saves []persist.Save) {
	b.flushes = append(b.flushes, len(saves))
	of := map[persist.Group]bool{}
	for i := range saves {
		of[saves[i].Group] = true
	}
	b.shared = max(b.shared, len(of))
}
func (b *bench) Flushed(*persist.Log)              {}
func (b *bench) Leaves(raft.Group, *raft.Outgoing) {}
func (b *bench) Drained(Queues)                    {}
func (b *bench) Stepped(g raft.Group, _ *raft.Machine, in *raft.Input, _ *raft.Output) {
	if in.Kind == raft.InDisk {
		b.events = append(b.events, in.Disk)
	}
	b.kinds = append(b.kinds, in.Kind)
	if in.Kind == raft.InSnap && in.Snap.Kind == raft.SnapTaken {
		b.snapped[g] = in.Snap.Ref
	}
	if in.Kind == raft.InLoaded {
		b.loaded = append(b.loaded, in.Loaded)
	}
}

// newBench starts a node with the given number of groups, each with the given number of voters. The node holds the
// first voter of each.
func newBench(t *testing.T, groups, voters int) *bench {
	return newBenchWith(t, groups, voters, nil)
}

func newBenchWith(t *testing.T, groups, voters int, change func(*benchOptions)) *bench {
	w := sim.New(1)
	b := &bench{t: t, w: w, node: w.Node("n"), disk: vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest), done: map[uint64]raft.Outcome{}, states: map[raft.Group]*lines{}, snapped: map[raft.Group]raft.SnapRef{}, change: change}
	b.start(groups, voters)
	return b
}

func (b *bench) start(groups, voters int) {
	opt := benchOptions{
		Options{Raft: raft.Options{SnapshotBytes: 1000}, ChunkBytes: 16},
		persist.Options{New: persist.Identity{Node: raft.NodeID{1}}, SegmentBytes: 64 << 10, MaxBytes: 1 << 20},
	}
	for g := range groups {
		opt.Groups = append(opt.Groups, raft.Group(g))
	}
	opt.Origin = func(raft.Group) (raft.Point, bool) {
		var ids []raft.NodeID
		for i := range voters {
			ids = append(ids, raft.NodeID{byte(i + 1)})
		}
		return raft.Origin(1, ids...), true
	}
	opt.Ports = Ports{
		Disk: b.disk, Log: slog.New(slog.DiscardHandler), Watch: b,
		Send:  func(_ raft.NodeID, m *raft.Message) { b.sent = append(b.sent, m.Clone()) },
		Done:  func(_ raft.Group, o raft.Outcome) { b.done[o.ID] = o },
		Stop:  func(err error) { b.stopped = err },
		State: func(g raft.Group) StateMachine { b.states[g] = &lines{}; return b.states[g] },
	}
	if b.change != nil {
		b.change(&opt)
	}
	log, report, err := Open(opt.Ports.Disk, opt.Log)
	require.NoError(b.t, err)
	b.report = report
	b.host, err = New(b.node.System(), log, opt.Options)
	require.NoError(b.t, err)
}

// again kills the process and starts it again.
func (b *bench) again(groups, voters int) {
	b.node.Crash()
	b.disk.Kill()
	b.node.Restart()
	b.start(groups, voters)
}

func (b *bench) propose(g raft.Group, id uint64) bool {
	data := fmt.Appendf(nil, "command %d", id)
	return b.host.Propose(g, raft.Proposal{ID: id, Data: data, Sum: Sum(data)})
}

// leads waits until the node leads all its groups.
func (b *bench) leads() {
	ok := b.w.RunUntil(func() bool {
		return !slices.ContainsFunc(b.host.driver.groups, func(g *group) bool { return !g.view.Settled })
	}, time.Second)
	require.True(b.t, ok, "each group leads")
}

func TestGroupsShareFlushes(t *testing.T) {
	b := newBench(t, 16, 1)
	b.leads()
	b.flushes = nil
	b.disk.Watch = func(_ int, what, _ string) {
		if what == "sync" {
			b.w.Spend(10 * time.Millisecond)
		}
	}
	for i := range uint64(160) {
		require.True(t, b.propose(raft.Group(i%16), i))
	}
	b.w.RunFor(time.Second)
	require.Len(t, b.done, 160)
	for id, o := range b.done {
		require.Equal(t, raft.Committed, o.Result, "%d: %+v", id, o)
	}
	assert.Less(t, len(b.flushes), 40, "flushes for 160 proposals in 16 groups: %v", b.flushes)
}

func TestSavesAreMergedIfTheResultIsEqual(t *testing.T) {
	entry := func(i uint64) []persist.Entry { return []persist.Entry{{Index: i, Term: 1}} }
	to := uint64(3)
	for _, tt := range []struct {
		name        string
		first, then persist.Save
		want        int
	}{
		{"entries and entries", persist.Save{Entries: entry(1)}, persist.Save{Entries: entry(2)}, 1},
		{"a vote and entries", persist.Save{}, persist.Save{Entries: entry(2)}, 1},
		{"entries and a snapshot", persist.Save{Entries: entry(2)}, persist.Save{Snap: &persist.Snap{}}, 1},
		{"a snapshot and entries, which must stay in order", persist.Save{Snap: &persist.Snap{}}, persist.Save{Entries: entry(2)}, 2},
		{"entries and a truncation", persist.Save{Entries: entry(4)}, persist.Save{Truncate: &to}, 2},
		{"a drop and a new replica", persist.Save{Drop: 1}, persist.Save{Reset: &persist.Reset{Replica: 2}}, 2},
		{"a doubt and entries", persist.Save{Doubt: &persist.Doubt{}}, persist.Save{Entries: entry(2)}, 2},
	} {
		u := &unsaved{}
		u.put(tt.first, 1)
		tt.then.Hard.Term = 7
		u.put(tt.then, 2)
		assert.Len(t, u.saves, tt.want, tt.name)
		assert.Equal(t, raft.Seq(2), u.seq)
		assert.EqualValues(t, 7, u.saves[len(u.saves)-1].Hard.Term, "the last Hard counts")
		var entries []persist.Entry
		for _, save := range u.saves {
			entries = append(entries, save.Entries...)
		}
		assert.Equal(t, append(tt.first.Entries, tt.then.Entries...), entries, tt.name)
	}
}

func TestMailboxesOfGroupsHaveLimits(t *testing.T) {
	simtest.Slow(t)
	b := newBench(t, 1, 3)
	m := raft.Message{Kind: raft.MsgHeartbeat, Fence: raft.Fence{Group: 0}, From: 2, To: 1, Term: 1}
	limits := &b.host.opt.Limits
	for i := range limits.Messages {
		require.True(t, b.host.Receive(&m), "message %d", i)
	}
	assert.False(t, b.host.Receive(&m), "a further message is dropped")
	for i := range limits.Calls {
		require.True(t, b.propose(0, uint64(i)), "call %d", i)
	}
	assert.False(t, b.propose(0, 1<<20), "a further call is refused")
	assert.False(t, b.host.Receive(&raft.Message{Fence: raft.Fence{Group: 9}}), "the node does not hold the group")
	b.w.RunFor(time.Second)
	assert.Len(t, b.done, limits.Calls, "each call has an outcome")
	assert.True(t, b.host.Receive(&m), "the mailbox has room again")
}

func TestTheStateSurvivesARestart(t *testing.T) {
	for _, n := range []uint64{3, 40} {
		b := newBench(t, 2, 1)
		b.leads()
		for i := range n {
			b.propose(1, i)
			b.w.RunFor(20 * time.Millisecond)
		}
		want := slices.Clone(b.states[1].all)
		require.Len(t, want, int(n))
		floor := b.host.driver.groups[1].view.Floor
		assert.Equal(t, n == 40, floor > 0, "40 commands cause a snapshot, 3 do not; the floor is %d", floor)
		b.again(2, 1)
		b.leads()
		b.w.RunFor(100 * time.Millisecond)
		assert.Equal(t, want, b.states[1].all)
	}
}

func TestADiskErrorStopsTheNode(t *testing.T) {
	b := newBench(t, 2, 3)
	b.w.RunFor(time.Second)
	b.disk.Faults.PerMille[vfs.IOError] = 1000
	b.sent = nil
	b.host.Receive(&raft.Message{Kind: raft.MsgVote, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1})
	b.w.RunFor(5 * time.Second)
	require.ErrorIs(t, b.stopped, vfs.ErrIO)
	for _, m := range b.sent {
		assert.Equal(t, raft.MsgPreVote, m.Kind, "no message may leave that depends on the disk")
	}
}

func TestAFullDiskIsReportedAndLaterItsEnd(t *testing.T) { // raft:D9
	b := newBench(t, 1, 1)
	b.leads()
	b.disk.Faults.Capacity = 1
	id := uint64(0)
	refused := func() bool {
		id++
		b.propose(0, id)
		b.w.RunFor(20 * time.Millisecond)
		return b.done[id].Result == raft.NotExecuted
	}
	for id < 1000 && !refused() {
	}
	require.Equal(t, raft.DiskRefuses, b.done[id].Why)
	assert.Equal(t, []raft.DiskEvent{raft.DiskFull}, b.events)
	b.disk.Faults.Capacity = 0
	b.w.RunFor(3 * time.Second)
	assert.Equal(t, []raft.DiskEvent{raft.DiskFull, raft.DiskRoom}, b.events)
	assert.False(t, refused())
	assert.NoError(t, b.stopped)
	for i := uint64(1); i <= id; i++ {
		assert.NotEmpty(t, b.done[i].Result, "command %d has an outcome", i)
	}
}

func TestAStalledDiskIsReported(t *testing.T) { // raft:D12
	b := newBench(t, 2, 1)
	b.leads()
	b.disk.Watch = func(_ int, what, _ string) {
		if what == "sync" {
			b.disk.Watch = nil
			b.w.Spend(10 * time.Second)
		}
	}
	b.propose(0, 1)
	b.w.RunFor(5 * time.Second)
	assert.Contains(t, b.events, raft.DiskStalled)
	assert.NotContains(t, b.events, raft.DiskWell)
	b.w.RunFor(10 * time.Second)
	assert.Contains(t, b.events, raft.DiskWell)
	assert.Equal(t, raft.Unknown, b.done[1].Result)
}

// The log may truncate entries after an order to read them, and others may be committed in their place. An answer is
// therefore applied only up to the index that was committed at the order.
func TestStaleEntriesFromTheLogAreNotApplied(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	b.propose(0, 1)
	b.propose(0, 2)
	b.w.RunFor(100 * time.Millisecond)
	a, last := b.host.driver.groups[0], b.host.driver.groups[0].view.Last
	require.Equal(t, []string{"command 1", "command 2"}, b.states[0].all)
	stale := []raft.Entry{{Index: last - 1, Kind: raft.Command, Data: []byte("command 1")}, {Index: last, Kind: raft.Command, Data: []byte("cut off since")}}
	b.states[0].all = nil
	a.given, a.want, a.loading = last-2, last, true
	a.loaded(&loadedEntries{after: last - 2, to: last - 1, own: true, epoch: a.epoch, entries: stale})
	b.w.RunFor(100 * time.Millisecond) // the remaining entries are read again
	assert.Equal(t, []string{"command 1", "command 2"}, b.states[0].all)
}
