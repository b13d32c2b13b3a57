package replica

import (
	"fmt"
	"hash/crc64"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

var crcTable = crc64.MakeTable(crc64.ECMA)

func TestADropIsNotMergedWithOtherSaves(t *testing.T) { // raft:G6
	u := &unsaved{}
	u.put(persist.Save{Entries: []persist.Entry{{Index: 1, Term: 1}}}, 1)
	u.put(persist.Save{Drop: 9}, 2)
	require.Len(t, u.saves, 2)
	assert.Equal(t, persist.Save{Drop: 9}, u.saves[1])
}

func TestOnlySavesInTheFlushAreReportedAsDurable(t *testing.T) { // raft:I9
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	b.disk.Watch = func(_ int, what, _ string) {
		if what == "sync" { // other Saves arrive while the log actor waits for its disk
			b.disk.Watch = nil
			g.unsaved.put(persist.Save{}, 1000)
		}
	}
	b.propose(0, 1)
	b.w.RunFor(20 * time.Millisecond)
	require.Nil(t, b.disk.Watch)
	assert.Equal(t, raft.Committed, b.done[1].Result)
	assert.Less(t, g.saved, raft.Seq(1000))
}

func TestDamageInEntriesForAPeerHaltsTheReplica(t *testing.T) { // raft:S12, raft:G19
	b := newBench(t, 1, 1)
	b.leads()
	b.propose(0, 1)
	b.w.RunFor(20 * time.Millisecond)
	ask := func() {
		b.host.log.Tell(&loadOrder{group: b.host.driver.groups[0], after: 0, bytes: 1000, epoch: b.host.driver.groups[0].epoch})
		b.w.RunFor(20 * time.Millisecond)
	}
	ask()
	assert.Empty(t, b.events)
	b.disk.Faults.PerMille[vfs.Rot] = 1000
	ask()
	assert.Equal(t, []raft.DiskEvent{raft.DiskDamaged}, b.events)
	assert.Equal(t, raft.Halted, b.host.driver.groups[0].view.Role)
}

func TestAHaltedReplicaStaysHaltedAfterARestart(t *testing.T) { // raft:E11
	b := newBench(t, 2, 1)
	b.leads()
	b.host.driver.tell(&damage{b.host.driver.groups[1], b.host.driver.groups[1].epoch})
	b.w.RunFor(20 * time.Millisecond)
	b.again(2, 1)
	b.w.RunFor(time.Second)
	assert.Equal(t, raft.Leader, b.host.driver.groups[0].view.Role)
	assert.Equal(t, raft.Halted, b.host.driver.groups[1].view.Role)
}

func TestAReplicaWithOnlyItsIDOnDiskIsHalted(t *testing.T) { // raft:S12, raft:I27
	st := persist.State{Group: 1, Replica: 7}
	_, err := bootOf(&st)
	assert.Error(t, err, "no configuration")
	st.Doubt = persist.Doubt{Kind: persist.Votes, Cause: "its first records are damaged"}
	b, err := bootOf(&st)
	require.NoError(t, err)
	m, out := raft.New(raft.Options{}, b), raft.Output{}
	m.Step(raft.Time(time.Hour), &raft.Input{Kind: raft.InWake}, &out)
	assert.Equal(t, raft.Halted, out.View.Role)
	assert.Equal(t, raft.ReplicaID(7), out.View.Self)
	assert.Nil(t, out.Save)
}

func TestMissingEntriesHaltTheReplica(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	g.driver.tell(&loadedEntries{group: g, own: true, epoch: g.epoch - 1})
	b.w.RunFor(20 * time.Millisecond)
	assert.Empty(t, b.events, "an answer to the previous replica has no effect")
	g.driver.tell(&loadedEntries{group: g, own: true, epoch: g.epoch})
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, []raft.DiskEvent{raft.DiskDamaged}, b.events)
}

func TestDamageOfARemovedReplicaDoesNotHaltTheNextOne(t *testing.T) { // raft:G6, raft:G19
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	for _, own := range []bool{true, false} {
		g.driver.tell(&loadedEntries{group: g, own: own, damaged: true, epoch: g.epoch - 1})
		b.w.RunFor(20 * time.Millisecond)
		assert.Empty(t, b.events, "own %v", own)
		assert.Equal(t, raft.Leader, g.view.Role)
	}
}

func TestAReadWaitsWhileOthersAreUnderWay(t *testing.T) { // raft:L8
	b := newBench(t, 1, 1)
	b.leads()
	b.propose(0, 1)
	b.w.RunFor(20 * time.Millisecond)
	g := b.host.driver.groups[0]
	for range b.host.opt.Limits.Loads {
		g.load(&loadOrder{group: g}) // the group ignores the answer, because it has another epoch
	}
	g.load(&loadOrder{group: g, after: 1, bytes: 1000, epoch: g.epoch, term: g.view.Term})
	assert.Len(t, g.driver.refused, 1)
	b.w.RunFor(time.Second)
	require.Len(t, b.loaded, 1)
	require.NotEmpty(t, b.loaded[0].Entries)
	assert.Equal(t, "command 1", string(b.loaded[0].Entries[0].Data))
	assert.Zero(t, g.driver.loads)
}

func TestADamagedSnapshotHaltsOnlyItsReplica(t *testing.T) { // raft:S12, raft:I27
	b := newBench(t, 2, 1)
	b.leads()
	for i := range uint64(40) {
		b.propose(1, i)
		b.w.RunFor(20 * time.Millisecond)
	}
	b.node.Crash()
	image, n := b.disk.Seen(), 0
	for _, name := range image.Names() {
		if strings.HasPrefix(name, "snap/1/") {
			image.Flip(name, 5, 1)
			n++
		}
	}
	require.Equal(t, 1, n)
	b.disk = vfs.NewSim(image, vfs.Faults{}, vfs.Mildest)
	b.node.Restart()
	b.start(2, 1)
	require.Empty(t, b.report.Damages, "the log does not read snapshots at the start")
	b.w.RunFor(time.Second)
	assert.Equal(t, raft.Leader, b.host.driver.groups[0].view.Role)
	assert.Equal(t, raft.Halted, b.host.driver.groups[1].view.Role)
	assert.Empty(t, b.states[1].all)
}

func TestEachLifeOfANodeHasItsOwnNumber(t *testing.T) {
	b := newBench(t, 1, 3)
	b.w.RunFor(time.Second)
	first := b.sent[0].Life
	b.sent = nil
	b.again(1, 3)
	b.w.RunFor(time.Second)
	require.NotEmpty(t, b.sent)
	assert.Equal(t, first+1, b.sent[0].Life)
}

func TestAPauseDoesNotLookLikeASilentLeader(t *testing.T) { // raft:K3
	b := newBench(t, 1, 3)
	beat := func() {
		b.host.Receive(&raft.Message{Kind: raft.MsgHeartbeat, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1})
	}
	beat()
	b.w.RunFor(20 * time.Millisecond)
	require.Equal(t, raft.ReplicaID(2), b.host.driver.groups[0].view.Leader)
	b.sent = nil
	b.node.Pause(time.Second)
	b.w.RunFor(990 * time.Millisecond)
	beat()
	b.w.RunFor(50 * time.Millisecond)
	require.NotEmpty(t, b.sent, "the replica answers the heartbeat")
	for _, m := range b.sent {
		assert.Equal(t, raft.MsgHeartbeatResp, m.Kind)
	}
}

// The snapshotter accepts the chunks of a leader's file only in order, and verifies the complete file.
func TestAReceivedSnapshotMustBeComplete(t *testing.T) { // raft:S5, raft:S12
	b := newBench(t, 1, 3)
	s, f := &snapshotter{host: b.host}, &snapFile{}
	ref := raft.SnapRef{Index: 9, Term: 1, Bytes: 3, Chunks: 3, Sum: crc64.Checksum([]byte("abc"), crcTable)}
	other := ref
	other.Index, other.Sum = 8, 7
	chunk := func(r raft.SnapRef, n uint32, data string) error {
		return s.store(f, &snapTask{group: b.host.driver.groups[0], order: raft.SnapOrder{Ref: r, Chunk: n, Data: []byte(data)}})
	}
	finish := func(r raft.SnapRef) error {
		return s.finish(f, &snapTask{group: b.host.driver.groups[0], order: raft.SnapOrder{Ref: r}})
	}
	assert.ErrorIs(t, chunk(ref, 1, "b"), errSnapshot, "chunk 0 is missing")
	require.NoError(t, chunk(ref, 0, "a"))
	assert.ErrorIs(t, chunk(ref, 2, "c"), errSnapshot, "chunk 1 is missing")
	assert.ErrorIs(t, chunk(other, 1, "b"), errSnapshot, "the chunk belongs to another file")
	assert.ErrorIs(t, chunk(ref, 1, "bb"), errSnapshot, "the chunk is too long")
	require.NoError(t, chunk(ref, 1, "b"))
	assert.ErrorIs(t, finish(ref), errSnapshot, "the last chunk is missing")
	require.NoError(t, chunk(ref, 2, "c"))
	require.NoError(t, finish(ref))
	assert.Len(t, f.chunks, 3)
	assert.Contains(t, b.disk.Durable().Names(), "snap/0/9-1.rdb")
	short := ref
	short.Bytes, short.Sum = 2, crc64.Checksum([]byte("ab"), crcTable)
	verify := func(name string, r *raft.SnapRef) (got error) {
		s.verify(&f.own, name, r, func(_ []uint32, err error) { got = err })
		return got
	}
	assert.ErrorIs(t, verify("snap/0/9-1.rdb", &short), errSnapshot, "the file has another length than its record")

	for i, data := range []string{"a", "b", "x"} {
		require.NoError(t, chunk(ref, uint32(i), data))
	}
	require.NoError(t, finish(ref))
	assert.ErrorIs(t, verify("snap/0/incoming", &ref), errSnapshot, "the file has another sum than its record")
	assert.Len(t, f.chunks, 3, "the complete file is still known")

	out := raft.Outgoing{To: 2, Node: raft.NodeID{2}, Message: raft.Message{Kind: raft.MsgSnapChunk}}
	send := func() {
		require.NoError(t, s.send(f, &snapTask{group: b.host.driver.groups[0], epoch: 1, order: raft.SnapOrder{Ref: ref, Chunk: 1, Out: out}}))
		b.w.RunFor(time.Millisecond)
	}
	b.sent = nil
	send()
	require.Len(t, b.sent, 1)
	assert.Equal(t, "b", string(b.sent[0].Data))
	b.disk.Faults.PerMille[vfs.Rot] = 1000
	send()
	assert.Len(t, b.sent, 1)
	assert.Equal(t, []raft.DiskEvent{raft.DiskDamaged}, b.events)
}

// All fields survive the translation from persist to raft and back.
func TestTranslationKeepsAllFields(t *testing.T) {
	config := raft.Configuration{Version: 5, Highest: 9, Members: []raft.Member{{Replica: 9, Node: raft.NodeID{1}, Voter: true}}}
	data := raft.AppendConfiguration(nil, config)
	st := &persist.State{
		Group: 3, Replica: 9, Tombstone: 4, LastTerm: 6, Floor: persist.Point{Index: 5, Term: 2, Chain: 77, Config: data},
		Hard:  persist.Hard{Term: 7, Vote: 2, Commit: 6, Last: 8, Chain: 99},
		Doubt: persist.Doubt{Kind: persist.Tail, From: 9, To: 10, Cause: "power cut"},
		Runs:  []persist.Run{{Term: 2, First: 6}, {Term: 6, First: 8}}, Configs: []persist.Config{{Index: 8, Data: data}},
	}
	b, err := bootOf(st)
	require.NoError(t, err)
	assert.Equal(t, raft.ReplicaID(9), b.Self)
	assert.Equal(t, raft.ReplicaID(4), b.Tombstone)
	assert.Equal(t, raft.Hard{Term: 7, Vote: 2, Commit: 6, Last: 8, Chain: 99}, b.Hard)
	assert.Equal(t, raft.Doubt{Kind: raft.Tail, From: 9, To: 10, Cause: "power cut"}, b.Doubt)
	assert.Equal(t, []raft.Run{{Term: 2, First: 6}, {Term: 6, First: 8}}, b.Runs)
	assert.Equal(t, raft.Point{Index: 5, Term: 2, Chain: 77, Config: config, Self: 9}, b.Floor)
	assert.Equal(t, []raft.Configuration{config}, b.Configs)

	to := raft.Index(7)
	s := &raft.Save{
		Reset: &raft.Point{Index: 5, Term: 2, Chain: 77, Config: config, Self: 9}, Truncate: &to,
		Entries: []raft.Entry{{Index: 8, Term: 6, Sum: 3, Kind: raft.Noop}}, Snap: &raft.SnapRef{Index: 5, Term: 2, Chain: 77, Config: config, Bytes: 4, Chunks: 1, Sum: 8, State: 12},
		Doubt: &raft.Doubt{Kind: raft.Votes, From: 1, To: 2, Cause: "damage"}, Hard: b.Hard,
	}
	out := saveOf(3, s)
	assert.Equal(t, persist.Group(3), out.Group)
	assert.Equal(t, &persist.Reset{Replica: 9, Point: st.Floor}, out.Reset)
	assert.Equal(t, uint64(7), *out.Truncate)
	assert.Equal(t, []persist.Entry{{Index: 8, Term: 6, Sum: 3, Kind: persist.Noop}}, out.Entries)
	assert.Equal(t, &persist.Doubt{Kind: persist.Votes, From: 1, To: 2, Cause: "damage"}, out.Doubt)
	assert.Equal(t, st.Hard, out.Hard)
	ref, err := refOf(out.Snap)
	require.NoError(t, err)
	assert.Equal(t, s.Snap, ref)
	assert.Equal(t, persist.Save{Group: 3, Drop: 9}, saveOf(3, &raft.Save{Drop: true, Tombstone: 9}))
}

func TestNewsOfARemovedReplicaAreIgnored(t *testing.T) { // raft:G6
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	g.epoch++
	damaged := func(epoch uint64) {
		g.driver.tell(&damage{g, epoch})
		b.w.RunFor(20 * time.Millisecond)
	}
	damaged(g.epoch - 1)
	assert.Empty(t, b.events)
	damaged(g.epoch)
	assert.Len(t, b.events, 1)
}

// After a start the entries come from the log, which also contains uncommitted ones.
func TestOnlyCommittedEntriesFromTheLogAreApplied(t *testing.T) { // raft:I5
	b := newBench(t, 1, 3)
	var all []raft.Entry
	chain := uint64(0)
	for i, text := range []string{"one", "two", "three", "four"} {
		all = append(all, raft.Entry{Index: raft.Index(i + 1), Term: 1, Kind: raft.Command, Data: []byte(text), Sum: Sum([]byte(text))})
	}
	for i := range all[:3] {
		chain = raft.NextChain(chain, &all[i])
	}
	m := raft.Message{Kind: raft.MsgAppend, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1, Entries: all[:3]}
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	m.Prev, m.PrevTerm, m.Chain, m.Commit, m.Entries = 3, 1, chain, 1, all[3:]
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	require.Equal(t, raft.Index(4), b.host.driver.groups[0].view.Durable)
	b.again(1, 3)
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, []string{"one"}, b.states[0].all)
}

func TestANewLogEndsTheWorkOnTheOldOne(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	before := g.epoch
	g.save(&raft.Save{Seq: 99, Reset: &raft.Point{Index: 20, Term: 3, Self: 1}})
	assert.Equal(t, raft.Index(20), g.given, "the snapshot contains the earlier entries")
	assert.Equal(t, raft.Index(20), g.want)
	assert.Greater(t, g.epoch, before, "later answers about the old log have no effect")
	g.snapOrder(&raft.SnapOrder{Kind: raft.SnapInstall, Ref: raft.SnapRef{Index: 20, Term: 3}, After: 99})
	require.NotNil(t, g.install, "the installation waits for its Save")
}

// keeper is a state machine that keeps all entries it receives.
type keeper struct {
	lines
	kept [][]raft.Entry
}

func (k *keeper) Apply(entries []raft.Entry, done func()) {
	k.kept = append(k.kept, entries)
	done()
}

func TestAppliedEntriesNeverChange(t *testing.T) { // raft:J54
	b := newBench(t, 1, 1)
	b.leads()
	k := &keeper{}
	b.host.driver.groups[0].state = k
	for i := range uint64(5) {
		b.propose(0, i)
		b.w.RunFor(200 * time.Millisecond) // an idle leader drops entries from its cache
	}
	require.Len(t, k.kept, 5)
	for i, entries := range k.kept {
		require.Len(t, entries, 1)
		assert.Equal(t, fmt.Sprint("command ", i), string(entries[0].Data))
	}
}

func TestANewReplicaBeginsWithAnEmptyState(t *testing.T) { // raft:J30, raft:C11
	b := newBench(t, 1, 3)
	e := raft.Entry{Index: 1, Term: 1, Kind: raft.Command, Data: []byte("one"), Sum: Sum([]byte("one"))}
	m := raft.Message{Kind: raft.MsgAppend, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1, Commit: 1, Entries: []raft.Entry{e}}
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	require.Equal(t, []string{"one"}, b.states[0].all)
	m.To = 2<<16 + 1
	m.Term = 2
	m.Prev, m.PrevTerm, m.Entries = 1, 1, nil
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	require.Equal(t, raft.ReplicaID(2<<16+1), b.host.driver.groups[0].view.Self)
	assert.Empty(t, b.states[0].all)
}

func TestAHeldMessageDoesNotChange(t *testing.T) {
	b := newBench(t, 1, 3)
	entry := func(i raft.Index, term raft.Term) raft.Entry {
		return raft.Entry{Index: i, Term: term, Kind: raft.Command, Data: []byte("x"), Sum: Sum([]byte("x"))}
	}
	log := []raft.Entry{entry(1, 1), entry(2, 1), entry(3, 2)}
	m := raft.Message{Kind: raft.MsgAppend, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 2, Entries: log}
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	b.sent = nil
	refused, taken := m, m
	refused.Term, refused.Prev, refused.PrevTerm, refused.Entries = 5, 9, 5, nil
	taken.Term, taken.Prev, taken.PrevTerm, taken.Chain, taken.Entries = 5, 1, 1, raft.NextChain(0, &log[0]), []raft.Entry{entry(2, 5)}
	b.host.ReceiveHere([]raft.Message{refused, taken}) // in one drain, so that no flush comes between them
	b.w.RunFor(20 * time.Millisecond)
	require.NotEmpty(t, b.sent)
	assert.Equal(t, []raft.Run{{Term: 0, First: 0}, {Term: 1, First: 1}, {Term: 2, First: 3}}, b.sent[0].Runs)
}

func TestCompletedCallsMakeRoomForOthers(t *testing.T) {
	simtest.Slow(t)
	b := newBench(t, 1, 3)
	for i := range b.host.opt.Limits.Calls {
		require.True(t, b.propose(0, uint64(i)))
	}
	b.w.RunFor(time.Second)
	assert.True(t, b.propose(0, 1<<20))
}

func TestAnEarlierDeadlineReplacesALaterOne(t *testing.T) {
	b := newBench(t, 1, 3)
	b.host.Receive(&raft.Message{Kind: raft.MsgHeartbeat, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1})
	b.w.RunFor(time.Millisecond) // the next deadline is an election in 150 ms or later
	require.True(t, b.host.Read(0, raft.Read{ID: 1}))
	b.w.RunFor(60 * time.Millisecond)
	asked := slices.DeleteFunc(b.sent, func(m raft.Message) bool { return m.Kind != raft.MsgReadIndex })
	assert.Len(t, asked, 2, "a follower repeats its question after 50 ms")

	b = newBench(t, 2, 1)
	b.leads()
	d := b.host.driver
	now := b.host.now()
	d.reportAt, d.due[0], d.timer.at = raft.Never, raft.Never, raft.Never
	for _, at := range []raft.Time{500, 300, 400} {
		d.due[1] = now + at*raft.Millisecond
		d.arm()
	}
	assert.Equal(t, now+300*raft.Millisecond, d.timer.at, "the timer may end early, but not late")
}

func TestAStallEndsWithTheNextFlush(t *testing.T) { // raft:D12
	b := newBench(t, 1, 1)
	b.leads()
	d := b.host.driver
	d.stalled = 5
	b.host.flushing.Store(5)
	d.watchDisk()
	assert.Empty(t, d.news)
	b.host.flushing.Store(int64(b.host.sys.Elapsed()))
	d.watchDisk()
	assert.Len(t, d.news, 1, "while the next flush is under way")
	b.host.flushing.Store(0)
	b.w.RunFor(100 * time.Millisecond)
	assert.Equal(t, []raft.DiskEvent{raft.DiskWell}, b.events)
}

// diary is a state machine that records the calls of its group.
type diary struct {
	lines
	asked []string
}

func (d *diary) Apply(entries []raft.Entry, done func()) {
	d.asked = append(d.asked, fmt.Sprint("up to ", entries[len(entries)-1].Index))
	done()
}

func (d *diary) Cut(to func(Part, func())) {
	d.asked = append(d.asked, "cut")
	d.lines.Cut(to)
}

func TestASnapshotIsTakenAtItsIndex(t *testing.T) { // raft:J42, raft:I16
	b := newBench(t, 1, 1)
	b.leads()
	b.propose(0, 1)
	b.propose(0, 2)
	b.propose(0, 3)
	b.w.RunFor(20 * time.Millisecond)
	g, d := b.host.driver.groups[0], &diary{}
	last := g.view.Last
	g.state, g.given, g.want = d, last-3, last
	g.cuts = []raft.SnapRef{{Index: last - 1, Term: 1}}
	g.give()
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, []string{fmt.Sprint("up to ", last-1), "cut", fmt.Sprint("up to ", last)}, d.asked)
}

func TestAProposalWithoutSpaceIsNotCommitted(t *testing.T) { // raft:D9
	b := newBench(t, 1, 1)
	b.leads()
	b.disk.Faults.Capacity = 1
	for id := uint64(1); id < 1000 && len(b.events) == 0; id++ {
		b.propose(0, id)
		b.w.RunFor(20 * time.Millisecond)
	}
	require.NotEmpty(t, b.events)
	b.w.RunFor(time.Second)
	b.disk.Faults.Capacity = 0
	b.again(1, 1)
	b.leads()
	b.w.RunFor(100 * time.Millisecond)
	for id, o := range b.done {
		if o.Of == raft.OfProposal && o.Result == raft.Committed {
			assert.Contains(t, b.states[0].all, fmt.Sprint("command ", id))
		}
	}
}

func TestAnIdleGroupDoesNotKeepOldSegments(t *testing.T) { // raft:G4, raft:I30
	b := newBench(t, 2, 1)
	b.leads()
	b.propose(1, 1)
	for id := uint64(2); id < 700; id++ {
		b.propose(0, id)
		b.w.RunFor(5 * time.Millisecond)
	}
	segments := 0
	for _, name := range b.disk.Seen().Names() {
		if strings.HasPrefix(name, "log/") {
			segments++
		}
	}
	assert.LessOrEqual(t, segments, 18, "segments of 64 KiB in a log of at most 1 MiB")
}

func TestAVoteWithoutSpaceIsNotSent(t *testing.T) { // raft:D9, raft:I9
	b := newBench(t, 1, 3)
	b.w.RunFor(200 * time.Millisecond) // a replica that has just started votes for nobody
	b.disk.Faults.Capacity = 1
	answered := func(term raft.Term) bool {
		return slices.ContainsFunc(b.sent, func(m raft.Message) bool { return m.Kind == raft.MsgVoteResp && m.Term == term && m.Granted })
	}
	term := raft.Term(1)
	for ; term < 100; term++ { // each vote takes a block of the last segment, or of the next one that is prepared
		b.host.Receive(&raft.Message{Kind: raft.MsgVote, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: term})
		b.w.RunFor(20 * time.Millisecond)
		if !answered(term) {
			break
		}
	}
	assert.Greater(t, term, raft.Term(16), "votes still fit when the disk has no space for another segment")
	require.Less(t, term, raft.Term(100), "the prepared segments are full")
	b.w.RunFor(500 * time.Millisecond)
	require.False(t, answered(term), "the next attempt finds no space either")
	b.disk.Faults.Capacity = 0
	b.w.RunFor(200 * time.Millisecond)
	assert.True(t, answered(term), "the disk has space again")
	b.again(1, 3)
	assert.Equal(t, raft.ReplicaID(2), b.host.driver.groups[0].m.View().Vote)
	assert.Equal(t, term, b.host.driver.groups[0].m.View().Term)
}

func TestASnapshotOfARemovedReplicaIsNotInstalled(t *testing.T) { // raft:G6, raft:C11
	b := newBench(t, 1, 1)
	b.leads()
	b.propose(0, 1)
	b.w.RunFor(20 * time.Millisecond)
	g := b.host.driver.groups[0]
	file, err := b.disk.Open("late", vfs.Create)
	require.NoError(t, err)
	_, err = file.WriteAt([]byte("[]"), 0)
	require.NoError(t, err)
	g.driver.tell(&snapContent{group: g, epoch: g.epoch - 1, file: &snapReader{io.NewSectionReader(file, 0, 2), file}})
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, []string{"command 1"}, b.states[0].all)
	assert.NotContains(t, b.disk.Handles(), "late")
}

// sleeper is a state machine that finishes its work only when the test says so.
type sleeper struct {
	lines
	wakes []func()
	cuts  []func(Part, func())
}

func (s *sleeper) Cut(to func(Part, func())) { s.cuts = append(s.cuts, to) }

func (s *sleeper) Apply(entries []raft.Entry, done func()) {
	s.lines.Apply(entries, func() {})
	s.wakes = append(s.wakes, done)
}

func TestASlowStateMachineHasOneOpenCall(t *testing.T) { // raft:I20
	b := newBench(t, 1, 1)
	b.leads()
	s := &sleeper{}
	b.host.driver.groups[0].state = s
	for i := range uint64(20) {
		b.propose(0, i)
		b.w.RunFor(20 * time.Millisecond)
	}
	assert.Len(t, s.wakes, 1)
	calls := 0
	for ; len(s.wakes) > 0; calls++ {
		s.wakes[0]()
		s.wakes = s.wakes[1:]
		b.w.RunFor(20 * time.Millisecond)
	}
	assert.LessOrEqual(t, calls, 3, "a span has all entries that have arrived meanwhile, up to a snapshot")
	assert.Len(t, s.all, 20)
	assert.Equal(t, raft.Committed, b.done[19].Result)
}

func TestAnUnstableLinkDoesNotFillTheMailbox(t *testing.T) { // raft:I20
	b := newBench(t, 1, 3)
	for i := range 3 * b.host.opt.Limits.mailbox(1) {
		b.host.Peer(raft.PeerEvent{Kind: raft.PeerUp + raft.PeerEventKind(i%2), Node: raft.NodeID{2}})
	}
	b.w.RunFor(20 * time.Millisecond)
	assert.True(t, b.host.Receive(&raft.Message{Kind: raft.MsgHeartbeat, From: 2, To: 1, Term: 1}))
}

func TestAnswersToARemovedReplicaAreIgnored(t *testing.T) { // raft:G6, raft:C11
	b := newBench(t, 1, 3)
	g, s := b.host.driver.groups[0], &sleeper{}
	g.state = s
	e := raft.Entry{Index: 1, Term: 1, Kind: raft.Command, Data: []byte("one"), Sum: Sum([]byte("one"))}
	m := raft.Message{Kind: raft.MsgAppend, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1, Commit: 1, Entries: []raft.Entry{e}}
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	require.Len(t, s.wakes, 1)
	g.cut(raft.SnapRef{Index: 1, Term: 1})
	old := g.epoch
	m.To, m.Term = 2<<16+1, 2
	b.host.Receive(&m)
	b.w.RunFor(20 * time.Millisecond)
	b.kinds, b.sent = nil, nil
	next := false
	s.wakes[0]()
	s.cuts[0](Part{Data: []byte("state")}, func() { next = true })
	g.driver.tell(&chunkRead{g, old, raft.Outgoing{To: 2, Node: raft.NodeID{2}, Message: raft.Message{Kind: raft.MsgSnapChunk, From: 1}}})
	b.w.RunFor(20 * time.Millisecond)
	assert.Empty(t, b.kinds)
	assert.Empty(t, b.sent)
	assert.True(t, next, "the state machine can end its cut")
	s.cuts[0](Part{Last: true}, nil)
	b.w.RunFor(20 * time.Millisecond)
	assert.Empty(t, b.kinds)
	require.Len(t, s.wakes, 2, "the next replica applies the same entry")
	s.wakes[1]()
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, []raft.InputKind{raft.InApplied}, b.kinds)
}

func TestANewFileWaitsForTheDeletionOfOldOnes(t *testing.T) { // raft:C11
	b := newBench(t, 1, 3)
	g := b.host.driver.groups[0]
	g.save(&raft.Save{Seq: 99, Reset: &raft.Point{Self: 2}})
	g.snapOrder(&raft.SnapOrder{Kind: raft.SnapFinish, Ref: raft.SnapRef{Index: 20, Term: 3}})
	require.NotNil(t, g.finish)
	g.saved = 99
	g.release()
	assert.Nil(t, g.finish)
}

func TestAnIncompleteFileIsClosedWithItsReplica(t *testing.T) { // raft:I20
	b := newBench(t, 1, 3)
	s, g := &snapshotter{host: b.host, files: map[raft.Group]*snapFile{}}, b.host.driver.groups[0]
	s.Receive(&snapTask{group: g, kind: snapStore, order: raft.SnapOrder{Ref: raft.SnapRef{Index: 9, Term: 1, Bytes: 2, Chunks: 2}, Data: []byte("a")}})
	open := len(b.disk.Handles())
	s.Receive(&snapTask{group: g, kind: snapForget})
	assert.Len(t, b.disk.Handles(), open-1)
}

// A flush that does not end is as slow as the time that it has taken so far.
func TestTheWaitForTheDiskIncludesThePresentFlush(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	b.w.RunFor(2 * time.Second)
	b.host.flushing.Store(int64(b.host.sys.Elapsed()))
	b.w.RunFor(100 * time.Millisecond)
	waited, full := b.host.Disk()
	assert.GreaterOrEqual(t, waited, 100*time.Millisecond)
	assert.False(t, full)
}

func TestTheLogActorDoesNotFillItsOwnMailbox(t *testing.T) { // raft:I20
	b := newBench(t, 1, 1)
	b.leads()
	b.node.Delay("log", "log")
	for id := range uint64(2 * b.host.opt.Limits.logMailbox()) {
		b.propose(0, id+1)
		b.w.RunFor(time.Millisecond)
		require.Equal(t, raft.Committed, b.done[id+1].Result, "proposal %d", id+1)
	}
}
