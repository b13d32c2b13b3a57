package persist

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestTheLogStaysWithinItsBudget(t *testing.T) { // raft:G4, raft:I30; seed:X11, seed:X44
	disk := newSim()
	opt := small(1)
	opt.MaxBytes = 12 * blockBytes
	l, _ := open(t, disk, opt)
	idle, busy := newToy(1), newToy(2)
	flush(t, l, idle.create(1), busy.create(2), idle.add("a", "b", "c"))
	asked := map[Group]int{}
	for i := range 100 {
		flush(t, l, busy.add(fmt.Sprint("entry ", i)))
		for _, g := range l.Wanted(nil) {
			asked[g]++
			y := []*toy{nil, idle, busy}[g]
			s, err := y.snap(disk, y.h.Last)
			require.NoError(t, err)
			flush(t, l, s)
			require.NoError(t, l.Sweep(g))
		}
		require.NoError(t, l.Clean())
		require.LessOrEqual(t, l.Bytes(), l.Budget()+2*opt.SegmentBytes)
		require.False(t, l.Overfull())
		require.Empty(t, disk.Leaks(), "deleted files must be closed, to free their space")
	}
	assert.Equal(t, 1, asked[1], "the idle group needs one snapshot")
	assert.Greater(t, asked[2], 5)
	assert.Less(t, asked[2], 40)
	_, _, err := l.Load(2, 0, 100)
	assert.ErrorIs(t, err, ErrGone)
	want := states(l)
	disk.Kill()
	l, rep := open(t, disk, opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, want, states(l))
	files, err := disk.List("snap/2")
	require.NoError(t, err)
	assert.Len(t, files, 1)
}

// TestManySegmentsAreDeletedTogether checks that a slow disk does not have to sync for each of them.
func TestManySegmentsAreDeletedTogether(t *testing.T) {
	disk, opt := newSim(), small(1)
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	for i := range 40 {
		flush(t, l, a.add(fmt.Sprint(i)))
	}
	s, err := a.snap(disk, a.h.Last)
	require.NoError(t, err)
	flush(t, l, s)
	before, syncs := len(l.segments), 0
	disk.Watch = func(_ int, what, _ string) {
		if what == "sync" || what == "syncdir" {
			syncs++
		}
	}
	require.NoError(t, l.Clean())
	disk.Watch = nil
	assert.Greater(t, before-len(l.segments), 10)
	assert.LessOrEqual(t, syncs, 3)
	want := states(l)
	disk.Kill()
	l, rep := open(t, disk, opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, want, states(l))
}

func TestALogIsOverfullIfSnapshotsFail(t *testing.T) {
	opt := small(1)
	l, _ := open(t, newSim(), opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	asked := 0
	for i := range 30 {
		flush(t, l, a.add(fmt.Sprint(i)))
		asked += len(l.Wanted(nil))
		require.NoError(t, l.Clean())
	}
	assert.True(t, l.Overfull())
	assert.Greater(t, asked, 3, "Wanted must name the group again after half a budget")
	assert.Less(t, asked, 12)
	assert.Len(t, load(t, l, 1, 0), 30, "no needed entry may be deleted")
}

// While the log is too long, leaders refuse writes. So the log may never write the half budget after which Wanted names
// a group again, and one failed snapshot would block the group for ever.
func TestAnOverfullLogAsksAgainWithoutWrites(t *testing.T) {
	l, _ := open(t, newSim(), small(1))
	a := newToy(1)
	flush(t, l, a.create(9))
	for i := range 30 {
		flush(t, l, a.add(fmt.Sprint(i)))
		l.Wanted(nil)
	}
	require.True(t, l.Overfull())
	assert.Equal(t, []Group{1}, l.Wanted(nil))
	assert.Equal(t, []Group{1}, l.Wanted(nil))
}

func TestAFullDiskIsPressure(t *testing.T) { // raft:D9: the disk may have less room than the log's budget
	disk := newSim()
	opt := small(1)
	opt.MaxBytes = 1 << 30
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	for i := range 9 {
		flush(t, l, a.add(fmt.Sprint(i)))
	}
	require.Empty(t, l.Wanted(nil))
	disk.Faults.Capacity = disk.Used() + 100
	p := l.Prepare()
	p.Run()
	require.ErrorIs(t, l.Prepared(p), vfs.ErrNoSpace)
	require.NoError(t, l.Clean()) // deletes the first segment, which has no entries
	require.Equal(t, []Group{1}, l.Wanted(nil))
	require.Equal(t, []Group{1}, l.Wanted(nil), "without writes, Wanted names the group until there is room")
	s, err := a.snap(disk, a.h.Last)
	require.NoError(t, err)
	flush(t, l, s)
	segments := len(l.segments)
	require.NoError(t, l.Clean())
	assert.Equal(t, 1, len(l.segments), "of %d", segments)
	p = l.Prepare()
	p.Run()
	require.NoError(t, l.Prepared(p))
	assert.Empty(t, l.Wanted(nil), "the disk has room again")
}

func TestAStartDeletesFilesThatNoRecordNames(t *testing.T) { // raft:D11: also a deleted segment that a crash has restored
	disk := newSim()
	opt := small(1)
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9), a.add("one", "two"))
	s, err := a.snap(disk, 2)
	require.NoError(t, err)
	flush(t, l, s)
	first, _ := disk.Seen().Bytes("log/1.seg")
	for i := range 9 {
		flush(t, l, a.vote(uint64(i)))
		require.NoError(t, l.Clean())
	}
	image := disk.Seen()
	_, there := image.Bytes("log/1.seg")
	require.False(t, there)
	image.Put("log/1.seg", first)
	image.Put("log/77.seg", make([]byte, 3*blockBytes)) // prepared and not used
	image.Put("log/78.seg", nil)
	image.Put("log/notes", []byte("not ours"))
	image.Put("snap/1/1-1.rdb", []byte("older"))
	image.Put("snap/1/9-1.rdb.tmp", []byte("unfinished"))
	image.Put("snap/3/4-1.rdb", []byte("of a replica that is not here"))
	want := states(l)
	disk = simOf(image)
	l, rep := open(t, disk, opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, want, states(l))
	var left []string
	for _, name := range disk.Seen().Names() {
		if !strings.HasSuffix(name, ".seg") || segmentName(l.segments[0].number) == name {
			left = append(left, name)
		}
	}
	assert.Equal(t, []string{segmentName(l.segments[0].number), "log/notes", "snap/1/2-1.rdb", "super"}, left)
	_, err = disk.Stat("log/1.seg")
	assert.ErrorIs(t, err, fs.ErrNotExist)
	_, err = disk.Stat("log/78.seg")
	assert.ErrorIs(t, err, fs.ErrNotExist)
}

func TestSweepKeepsUnfinishedSnapshots(t *testing.T) {
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9), a.add("one", "two", "three"))
	for _, at := range []uint64{1, 2} {
		s, err := a.snap(disk, at)
		require.NoError(t, err)
		flush(t, l, s)
	}
	_, err := a.snap(disk, 3) // no record names it yet
	require.NoError(t, err)
	f, err := disk.Open("snap/1/4-1.rdb.tmp", vfs.Create)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	require.NoError(t, l.Sweep(1))
	files, err := disk.List("snap/1")
	require.NoError(t, err)
	assert.Equal(t, []string{"2-1.rdb", "3-1.rdb", "4-1.rdb.tmp"}, []string{files[0].Name, files[1].Name, files[2].Name})
	flush(t, l, a.drop())
	require.NoError(t, l.Sweep(1))
	files, err = disk.List("snap/1")
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.NoError(t, l.Sweep(8), "a group without snapshots")
}

func TestSweepKeepsTheSnapshotThatTheDurableLogNames(t *testing.T) { // raft:D14
	disk := newSim()
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncEverySec, 16*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9), a.add("one", "two", "three"))
	newest := func(at uint64) {
		s, err := a.snap(disk, at)
		require.NoError(t, err)
		flush(t, l, s)
	}
	newest(1)
	require.NoError(t, l.Sync())
	newest(2)
	require.NoError(t, l.Sweep(1))
	opt.Boot[0]++
	_, rep := open(t, simOf(disk.Durable()), opt)
	assert.Empty(t, rep.Damages)

	newest(3)
	disk.Faults.Points = []vfs.Point{{Op: disk.Ops() + 1, Kind: vfs.IOError}}
	require.ErrorIs(t, l.Sweep(1), vfs.ErrIO)
	assert.Contains(t, disk.Seen().Names(), "snap/1/2-1.rdb", "the record of the newer snapshot is not durable")
}

func TestGrownCountsEntriesSinceTheSnapshot(t *testing.T) {
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9), a.add(strings.Repeat("x", 1000)), a.add("one"))
	assert.Equal(t, int64(1040+48), l.replicas[1].since)
	s, err := a.snap(disk, 1)
	require.NoError(t, err)
	flush(t, l, s)
	flush(t, l, a.add("two"))
	assert.Equal(t, int64(2*48), l.replicas[1].since)
	disk.Kill()
	l, _ = open(t, disk, small(2))
	assert.Equal(t, int64(2*48), l.replicas[1].since)
}

// The log does not ask for a large snapshot again after few entries, and its budget is larger.
func TestLargeSnapshotsAreRare(t *testing.T) {
	disk := newSim()
	opt := small(1)
	opt.MaxBytes, opt.SnapshotBytes = 1<<20, 500
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9), a.add("one"))
	assert.Equal(t, opt.MaxBytes, l.Budget())
	s, err := a.snap(disk, 1)
	require.NoError(t, err)
	s.Snap.Bytes = 5000
	flush(t, l, s)
	assert.Equal(t, opt.MaxBytes+10_000, l.Budget())
	for l.replicas[1].since < 9900 {
		flush(t, l, a.add(strings.Repeat("x", 60)))
		require.Empty(t, l.Wanted(nil), "%d bytes of entries", l.replicas[1].since)
	}
	flush(t, l, a.add(strings.Repeat("x", 100)))
	assert.Equal(t, []Group{1}, l.Wanted(nil))
}

func TestAStartDoesNotNeedADeletedSnapshot(t *testing.T) {
	disk := newSim()
	opt := roomy()
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9), a.add("one", "two"))
	for _, at := range []uint64{1, 2} {
		s, err := a.snap(disk, at)
		require.NoError(t, err)
		flush(t, l, s)
		require.NoError(t, l.Sweep(1))
	}
	disk.Kill() // the superblock does not show that the last flush is durable
	l, rep := open(t, disk, opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, uint64(2), l.State(1).Snap.Index)
}

func TestAReplicaIDIsNeverUsedAgain(t *testing.T) { // raft:C5, raft:G6, raft:G7, raft:I29
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(100), a.add("one"))
	flush(t, l, &Save{Group: 1, Drop: 120})
	for range 5 { // begins new segments, whose tables must have the tombstone
		flush(t, l, newToy(2).create(uint64(200+l.Number())))
	}
	disk.Kill()
	l, _ = open(t, disk, small(2))
	assert.Equal(t, State{Group: 1, Tombstone: 120}, *l.State(1))
	assert.PanicsWithError(t, "persist: reset record of group 1: replica 120 after replica 0; ids up to 120 were deleted", func() {
		l.Append(newToy(1).create(120))
		l.Flush()
	})
	l, _ = open(t, simOf(disk.Durable()), small(3))
	flush(t, l, a.create(121))
	assert.Equal(t, uint64(121), l.State(1).Replica)
	assert.Equal(t, uint64(120), l.State(1).Tombstone)
}

// A first start fails after it has written the superblock, but before the name is durable. The next start must sync the
// name: without a superblock after a power cut, all replicas would be in doubt.
func TestTheNextStartSyncsTheNameOfTheSuperblock(t *testing.T) { // raft:D10, raft:D13
	ops := func() int {
		d := newSim()
		_, _, err := Open(d, small(1))
		require.NoError(t, err)
		return d.Ops()
	}()
	for op := 1; op <= ops; op++ {
		disk := vfs.NewSim(nil, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: vfs.IOError}}}, vfs.Mildest)
		_, _, err := Open(disk, small(1))
		if err == nil {
			continue
		}
		disk.Kill()
		l, _ := open(t, disk, small(2))
		a := newToy(1)
		flush(t, l, a.create(9), a.add("one"))
		opt := small(3)
		opt.Boot[0]++ // as after a power cut
		l, rep := open(t, simOf(disk.Durable()), opt)
		assert.False(t, rep.PowerCut, "operation %d: %v", op, err)
		assert.Equal(t, NoDoubt, l.State(1).Doubt.Kind, "operation %d: %v", op, err)
	}
}
