package persist

import (
	"fmt"
	"io/fs"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestThePolicyDecidesWhichFlushesAreSynced(t *testing.T) { // seed:S10; raft:D14
	for policy, want := range map[Policy][3]bool{FsyncAlways: {true, true, true}, FsyncEverySec: {true, false, true}, FsyncNo: {true, false, true}} {
		opt := small(1)
		opt.Fsync, opt.SegmentBytes = policy, 1<<20
		l, _ := open(t, newSim(), opt)
		a := newToy(1)
		for i, s := range []*Save{a.create(9), a.add("one"), a.vote(3)} {
			flush(t, l, s)
			assert.Equal(t, want[i], l.Durable() == l.Number(), "policy %d, flush %d of: creation, entry, vote", policy, i)
		}
		flush(t, l, a.add("two"))
		require.NoError(t, l.Sync())
		assert.Equal(t, l.Number(), l.Durable())
		term, again, vote := a.h, a.h, a.h
		term.Term, term.Vote = 3, 0
		again.Term, again.Vote = 4, 0
		vote.Term, vote.Vote = 4, 7
		for _, s := range []*Save{{Hard: term}, {Hard: again}, {Hard: vote}, {Doubt: &Doubt{Kind: Tail}, Hard: vote}, {Drop: 9}} {
			s.Group = 1
			flush(t, l, s)
			assert.Equal(t, l.Number(), l.Durable(), "terms, votes, doubts and drops must be durable under each policy")
		}
	}
}

func TestAChangeOfThePolicySyncsFirst(t *testing.T) { // raft:D14
	disk := newSim()
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncNo, 16*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	flush(t, l, a.add("one"))
	require.Less(t, l.Durable(), l.Number())
	require.NoError(t, l.SetFsync(FsyncAlways))
	require.Equal(t, l.Number(), l.Durable())
	flush(t, l, a.add("two"))
	image := disk.Durable()
	opt.Boot[0] = 2
	l, rep := open(t, simOf(image), opt)
	assert.False(t, rep.PowerCut, "the policy was FsyncAlways during the power cut")
	assert.Equal(t, NoDoubt, l.State(1).Doubt.Kind)
	assert.Equal(t, []string{"one", "two"}, load(t, l, 1, 0))
}

func TestAPowerCutUnderAWeakPolicyCausesDoubt(t *testing.T) { // raft:D14, raft:G18
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncEverySec, 16*blockBytes
	disk := newSim()
	l, _ := open(t, disk, opt)
	a, b := newToy(1), newToy(2)
	flush(t, l, a.create(9), b.create(8))
	flush(t, l, b.drop())
	flush(t, l, a.add("one"))
	disk.Kill()
	l, rep := open(t, disk, opt)
	assert.False(t, rep.PowerCut, "the kernel still has all writes")
	assert.Equal(t, []string{"one"}, load(t, l, 1, 0))
	assert.Equal(t, l.Number(), l.Durable(), "Open has written them again")
	flush(t, l, a.add("two"))
	opt.Boot[0] = 2
	disk = simOf(disk.Durable())
	l, rep = open(t, disk, opt)
	assert.True(t, rep.PowerCut)
	assert.Equal(t, Doubt{Kind: Tail, From: 2, Cause: "power cut"}, l.State(1).Doubt)
	assert.Equal(t, []string{"one"}, load(t, l, 1, 0), "entry two was not synced")
	assert.Equal(t, State{Group: 2, Tombstone: 8}, *l.State(2), "a dropped replica has no doubt")

	disk.Kill()
	l, rep = open(t, disk, opt)
	assert.False(t, rep.PowerCut)
	assert.Equal(t, Tail, l.State(1).Doubt.Kind, "the doubt stays until a Save ends it")
	a.h = l.State(1).Hard
	flush(t, l, &Save{Group: 1, Doubt: &Doubt{}, Hard: a.h})
	assert.Equal(t, Doubt{}, l.State(1).Doubt)
	require.NoError(t, l.Close("update"))
	opt.Boot[0] = 3
	l, rep = open(t, disk, opt)
	assert.False(t, rep.PowerCut, "the log was closed")
	assert.Equal(t, "update", rep.Reason)
	assert.Equal(t, Doubt{}, l.State(1).Doubt)
}

func TestBothSlotsHaveAWeakerPolicy(t *testing.T) { // raft:D4, raft:D14
	disk := newSim()
	l, _ := open(t, disk, small(1))
	flush(t, l, newToy(1).create(9))
	require.NoError(t, l.Close(""))
	opt := small(2)
	opt.Fsync = FsyncEverySec
	open(t, disk, opt)
	for slot := range 2 {
		image := disk.Durable()
		image.Flip("super", slot*blockBytes+50, 1)
		opt.Boot[0] = 2
		l, rep := open(t, simOf(image), opt)
		assert.True(t, rep.PowerCut)
		assert.Equal(t, Tail, l.State(1).Doubt.Kind)
	}
}

// A start drops the flushes after a lost one and uses their numbers again. The old flushes must not return at the next
// start.
func TestDroppedFlushesStayDropped(t *testing.T) {
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncNo, 8*blockBytes
	disk := newSim()
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	at := l.segment().end
	for i := range 4 {
		flush(t, l, a.add(fmt.Sprint("old", i)))
	}
	image := disk.Seen()
	p, _ := image.Bytes("log/1.seg")
	image.Put("log/1.seg", append(append(append([]byte(nil), p[:at]...), make([]byte, blockBytes)...), p[at+blockBytes:]...))
	disk = simOf(image) // the first of the four is lost, and the others exist
	opt.Boot[0] = 2
	l, rep := open(t, disk, opt)
	require.Empty(t, rep.Damages)
	require.Zero(t, l.State(1).Hard.Last)
	b := &toy{g: 1, id: 9, h: l.State(1).Hard, terms: map[uint64]uint64{}, chains: map[uint64]uint64{}}
	flush(t, l, b.add("new"))
	require.NoError(t, l.Sync())
	l, rep = open(t, simOf(disk.Durable()), opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, []string{"new"}, load(t, l, 1, 0))
}

func TestATornFlushIsReported(t *testing.T) { // seed:X16
	disk, l, a := oneReplica(t)
	at := l.segment().end
	flush(t, l, a.add("one"))
	for _, off := range []int64{at + 9, at + 100, at + blockBytes - 3} {
		image := disk.Durable()
		image.Flip("log/1.seg", int(off), 1) // looks like a torn flush, because nothing shows that it was durable
		l, rep := open(t, simOf(image), small(2))
		assert.Empty(t, rep.Damages)
		require.NotNil(t, rep.Torn)
		assert.Equal(t, "log/1.seg", rep.Torn.File)
		assert.Equal(t, at, rep.Torn.Offset/blockBytes*blockBytes)
		assert.Equal(t, uint64(3), rep.Torn.Flush)
		assert.Zero(t, l.State(1).Hard.Last)
	}
	marked := simOf(disk.Durable())
	l.superFile, _ = marked.Open(superName, vfs.Write)
	require.NoError(t, l.Mark()) // now the superblock shows it,
	flush(t, l, a.add("two"))    // and here a later flush
	for _, d := range []*vfs.Sim{marked, disk} {
		image := d.Seen()
		image.Flip("log/1.seg", int(at+100), 1)
		l, rep := open(t, simOf(image), small(2))
		assert.Nil(t, rep.Torn)
		assert.Len(t, rep.Damages, 1)
		assert.Equal(t, Votes, l.State(1).Doubt.Kind)
	}
}

func TestAfterAnErrorNothingIsWritten(t *testing.T) { // raft:D8: a second sync that succeeds proves nothing
	disk, l, a := oneReplica(t)
	disk.Faults.Points = []vfs.Point{{Op: disk.Ops() + 2, Kind: vfs.IOError}}
	l.Append(a.add("one"))
	require.ErrorIs(t, l.Flush(), vfs.ErrIO)
	ops := disk.Ops()
	l.Append(a.add("two"))
	for _, call := range []func() error{l.Flush, l.Sync, l.Mark, l.Clean, func() error { return l.SetFsync(FsyncNo) }} {
		assert.ErrorIs(t, call(), vfs.ErrIO)
	}
	assert.Equal(t, ops, disk.Ops())
}

func TestABrokenRulePanicsBeforeItIsWritten(t *testing.T) {
	for want, broken := range map[string]func(a *toy) *Save{
		"persist: entry 5 of group 1: the last entry is 2": func(a *toy) *Save { a.h.Last = 4; return a.add("x") },
		"persist: entry 3 of group 1: term 1 after 2":      func(a *toy) *Save { a.h.Term = 1; return a.add("x") },
		"persist: hard record of group 1: term 1 after 2": func(a *toy) *Save {
			a.h.Term = 1
			return &Save{Group: 1, Hard: a.h}
		},
		"persist: hard record of group 1: second vote in term 2: for 8 after 5": func(a *toy) *Save {
			a.h.Vote = 8
			return &Save{Group: 1, Hard: a.h}
		},
		"persist: hard record of group 1: last entry 7, chain 0000000000000000; the log has 2, ": func(a *toy) *Save {
			return &Save{Group: 1, Hard: Hard{Term: 2, Vote: 5, Last: 7}}
		},
		"persist: truncate record of group 1: keeps entries up to 9, but the log has entries 1 to 2": func(a *toy) *Save {
			to := uint64(9)
			return &Save{Group: 1, Truncate: &to, Hard: a.h}
		},
		"persist: snap record of group 1: snapshot at 9, but the log goes from 0 to 2": func(a *toy) *Save {
			return &Save{Group: 1, Snap: &Snap{Point: Point{Index: 9}}, Hard: a.h}
		},
		"persist: reset record of group 1: replica 50 after replica 100; ids up to 90 were deleted": func(a *toy) *Save {
			return &Save{Group: 1, Reset: &Reset{Replica: 50}, Hard: a.h}
		},
		"persist: hard record of group 1: term 1 after 2 ": func(a *toy) *Save { // an installed snapshot must not reset the term
			return &Save{Group: 1, Reset: &Reset{Replica: 100, Point: Point{Index: 50, Term: 1, Chain: 3}}, Hard: Hard{Term: 1, Last: 50, Chain: 3}}
		},
		"persist: hard record of group 4: it is of replica 0, but the group has replica 0": func(a *toy) *Save { return &Save{Group: 4, Hard: a.h} },
	} {
		disk := newSim()
		opt := roomy()
		l, _ := open(t, disk, opt)
		a := newToy(1)
		flush(t, l, a.create(90))
		flush(t, l, a.drop())
		flush(t, l, a.create(100), a.vote(5), a.add("one"), a.add("two"))
		l.Append(broken(a))
		ops := disk.Ops()
		func() {
			defer func() {
				err, _ := recover().(error)
				require.Error(t, err, want)
				assert.Contains(t, err.Error(), strings.TrimSpace(want))
			}()
			l.Flush()
		}()
		assert.Equal(t, ops, disk.Ops())
	}
}

func TestLoadReturnsEntriesInParts(t *testing.T) {
	l, _ := open(t, newSim(), small(1))
	a := newToy(1)
	flush(t, l, a.create(9))
	for i := range 10 {
		flush(t, l, a.add(fmt.Sprint("a", i), fmt.Sprint("b", i)), a.add(fmt.Sprint("c", i)))
	}
	flush(t, l, a.replace(25, "new"))
	total := 0
	for after := uint64(0); after < 26; {
		entries, chain, err := l.Load(1, after, 100)
		require.NoError(t, err)
		require.Equal(t, a.chains[after], chain, "chain at index %d", after)
		require.NotEmpty(t, entries)
		require.LessOrEqual(t, len(entries), 2)
		require.Equal(t, after+1, entries[0].Index)
		after += uint64(len(entries))
		total += len(entries)
	}
	assert.Equal(t, 26, total)
	for _, after := range []uint64{26, 100} {
		entries, _, err := l.Load(1, after, 100)
		assert.NoError(t, err)
		assert.Empty(t, entries)
	}
	entries, _, err := l.Load(5, 0, 100)
	assert.NoError(t, err)
	assert.Empty(t, entries)
}

func TestALargeSaveIsReadInParts(t *testing.T) {
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9))
	texts := make([]string, 40)
	for i := range texts {
		texts[i] = strings.Repeat("x", 30_000)
	}
	flush(t, l, a.add(texts...))
	flush(t, l, a.replace(33, "new"))
	largest := 0
	for after := uint64(0); after < 34; {
		entries, chain, err := l.Load(1, after, 100_000)
		require.NoError(t, err)
		require.Equal(t, a.chains[after], chain)
		largest = max(largest, len(entries))
		after += uint64(len(entries))
	}
	assert.Equal(t, 4, largest, "three large entries and the small last one")
	for _, s := range l.replicas[1].stretches {
		assert.LessOrEqual(t, s.bytes, l.opt.LoadBytes+31_000)
	}
	want := states(l)
	disk.Kill()
	l, _ = open(t, disk, small(2))
	assert.Equal(t, want, states(l))
	assert.Len(t, load(t, l, 1, 0), 34)
}

func TestALargeFlushGetsASegmentOfItsOwn(t *testing.T) { // raft:L12
	disk := newSim()
	l, _ := open(t, disk, small(1))
	p := l.Prepare()
	p.Run()
	require.NoError(t, l.Prepared(p))
	require.Nil(t, l.Prepare())
	a := newToy(1)
	large := strings.Repeat("x", 10*blockBytes)
	flush(t, l, a.create(9), a.add(large, ""))
	assert.Equal(t, []string{large, ""}, load(t, l, 1, 0))
	flush(t, l, a.add("small"))
	size := int64(0)
	files, err := disk.List("log")
	require.NoError(t, err)
	for _, f := range files {
		size += f.Size
	}
	assert.Equal(t, size, l.Bytes())
	require.NoError(t, l.Close(""))
	l, _ = open(t, disk, small(2))
	assert.Equal(t, []string{large, "", "small"}, load(t, l, 1, 0))
}

func TestALargeBufferIsNotKept(t *testing.T) { // raft:I20
	opt := small(1)
	opt.BufferBytes = 2 * blockBytes
	l, _ := open(t, newSim(), opt)
	a := newToy(1)
	flush(t, l, a.create(9), a.add(strings.Repeat("x", 10*blockBytes)))
	assert.LessOrEqual(t, cap(l.buf), opt.BufferBytes)
	flush(t, l, a.add("small"))
	kept := &l.buf[0]
	flush(t, l, a.add("small"))
	assert.Same(t, kept, &l.buf[0], "a small buffer must be used again")
}

func TestAStartReleasesItsBuffers(t *testing.T) { // raft:I20
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9), a.add(strings.Repeat("x", 4<<20)))
	require.NoError(t, l.Close(""))
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	heap()
	before := heap()
	l, _ = open(t, disk, small(2))
	assert.Less(t, heap()-before, int64(100_000))
	runtime.KeepAlive(l)
	runtime.KeepAlive(disk)
}

func TestTheNextSegmentGrowsWhileThePresentOneFills(t *testing.T) {
	opt := small(1)
	opt.SegmentBytes, opt.MaxBytes = 256*blockBytes, 1024*blockBytes
	disk := newSim()
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	first := l.segment()
	for last := int64(0); l.segment() == first; {
		for p := l.Prepare(); p != nil; p = l.Prepare() {
			p.Run()
			require.NoError(t, l.Prepared(p))
			require.LessOrEqual(t, l.prepared.size-last, int64(2*8*blockBytes), "the flushes wait for each part")
			last = l.prepared.size
		}
		require.GreaterOrEqual(t, l.prepared.size, min(2*first.end, opt.SegmentBytes))
		flush(t, l, a.add("x"))
	}
	assert.Equal(t, opt.SegmentBytes, l.segment().size)
	require.NoError(t, l.Close(""))
	l, _ = open(t, disk, small(2))
	assert.Len(t, load(t, l, 1, 0), int(a.h.Last))
}

func TestAPreparedSegmentIsUsedOnce(t *testing.T) {
	disk := newSim()
	l, _ := open(t, disk, small(1))
	late := l.Prepare()
	late.Run() // Flush needs a segment before it is passed to Prepared
	a := newToy(1)
	flush(t, l, a.create(9))
	flush(t, l, a.add("one"))
	flush(t, l, a.add("two"))
	require.Len(t, l.segments, 2)
	require.NoError(t, l.Prepared(late))
	assert.Empty(t, disk.Leaks(), "the unused segment must be closed")
	_, err := disk.Stat(segmentName(late.head.number))
	assert.ErrorIs(t, err, fs.ErrNotExist)
	p := l.Prepare()
	p.Run()
	require.NoError(t, l.Prepared(p))
	ops := disk.Ops()
	flush(t, l, a.add("three"))
	flush(t, l, a.add("four"))
	assert.Equal(t, segmentName(p.head.number), segmentName(l.segment().number))
	assert.LessOrEqual(t, disk.Ops()-ops, 2*2+2, "two writes, two syncs, and a write and a sync of the superblock")
	super, _, err := readSuper(disk)
	require.NoError(t, err)
	assert.Equal(t, l.Number()-1, super.watermark, "written after the first flush of the new segment")
	disk.Kill()
	l, rep := open(t, disk, small(2))
	assert.Empty(t, rep.Damages)
	assert.Equal(t, []string{"one", "two", "three", "four"}, load(t, l, 1, 0))
}

func TestAFullDiskRecoversWhenThereIsRoom(t *testing.T) { // raft:D9
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9))
	flush(t, l, a.add("one"))
	flush(t, l, a.vote(3))
	disk.Faults.Capacity = 1
	l.Append(a.add("two"))
	for range 3 {
		require.ErrorIs(t, l.Flush(), vfs.ErrNoSpace)
	}
	require.ErrorIs(t, func() error { p := l.Prepare(); p.Run(); return l.Prepared(p) }(), vfs.ErrNoSpace)
	assert.Equal(t, []string{"one"}, load(t, l, 1, 0))
	files, err := disk.List("log")
	require.NoError(t, err)
	assert.Len(t, files, len(l.segments), "a segment that could not be created must be deleted")
	assert.Empty(t, disk.Leaks())
	disk.Faults.Capacity = 0
	require.NoError(t, l.Flush())
	assert.Equal(t, []string{"one", "two"}, load(t, l, 1, 0))
	disk.Kill()
	l, _ = open(t, disk, small(2))
	assert.Equal(t, []string{"one", "two"}, load(t, l, 1, 0))
}
