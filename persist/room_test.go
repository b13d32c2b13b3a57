package persist

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/vfs"
)

// owner runs a log as its documentation says. Its groups have snapshots of a fixed size.
type owner struct {
	t         *testing.T
	disk      *vfs.Sim
	log       *Log
	groups    []*toy
	dataBytes int64 // of each group
	limit     int64
	peak      int64 // of the space in use
	snapshots int64 // taken so far
}

func newOwner(t *testing.T, groups int, dataBytes, capacity int64) *owner {
	o := &owner{t: t, disk: vfs.NewSim(nil, vfs.Faults{Capacity: capacity}, vfs.Mildest), dataBytes: dataBytes}
	opt := small(1)
	opt.SegmentBytes, opt.MaxBytes = 16*blockBytes, 4<<20
	o.log, _ = open(t, o.disk, opt)
	for g := range groups {
		o.groups = append(o.groups, newToy(Group(g)))
		flush(t, o.log, o.groups[g].create(9))
	}
	return o
}

// write appends entries with so many bytes, unless the log has no room for them.
func (o *owner) write(bytes int) (refused bool) {
	const entryBytes = 12_000
	for i := 0; i < bytes/entryBytes; i++ {
		if r := o.log.Room(); r.Full || r.Short {
			return true
		}
		flush(o.t, o.log, o.groups[i%len(o.groups)].add(strings.Repeat("x", entryBytes)))
		o.keepHouse()
	}
	return false
}

func (o *owner) keepHouse() {
	o.log.Measure(o.limit)
	for _, g := range o.log.Wanted(nil) {
		y := o.groups[g]
		s, err := y.snap(o.disk, y.h.Last)
		require.NoError(o.t, err)
		file, err := o.disk.Open(SnapName(g, s.Snap.Index, s.Snap.Term), vfs.Write)
		require.NoError(o.t, err)
		require.NoError(o.t, errors.Join(file.Allocate(o.dataBytes), file.Close()), "a snapshot must find room")
		s.Snap.Bytes, o.peak = uint64(o.dataBytes), max(o.peak, o.disk.Used())
		o.snapshots++
		flush(o.t, o.log, s)
		require.NoError(o.t, o.log.Sweep(g))
	}
	require.NoError(o.t, o.log.Clean())
	if p := o.log.Prepare(); p != nil {
		p.Run()
		require.NoError(o.t, o.log.Prepared(p))
	}
}

func TestTheLogFollowsTheDataAndTheDisk(t *testing.T) { // raft:D9
	simtest.Slow(t)
	const kb = 1 << 10
	for _, tt := range []struct {
		name                         string
		groups                       int
		data, capacity, limit, bound int64
	}{
		{"a large disk", 1, 2000 * kb, 0, 0, 3*2000*kb + 4096*kb},
		{"a small disk", 4, 20 * kb, 1000 * kb, 0, 1000 * kb},
		{"one group that takes a third of the disk", 1, 500 * kb, 1500 * kb, 0, 1500 * kb},
		{"groups that take two thirds of the disk", 8, 200 * kb, 2400 * kb, 0, 2400 * kb},
		{"a limit", 4, 100 * kb, 0, 1200 * kb, 1200 * kb},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o := newOwner(t, tt.groups, tt.data, tt.capacity)
			o.limit = tt.limit
			assert.False(t, o.write(int(3*tt.bound)), "%+v", o.log.Room())
			assert.LessOrEqual(t, o.peak, tt.bound)
		})
	}
}

func TestAFullCacheWritesEachByteAtMostFourTimes(t *testing.T) {
	simtest.Slow(t)
	const capacity, set = 4 << 20, 24 << 20
	for _, tt := range []struct{ groups, percent int64 }{{1, 95}, {1, 70}, {4, 95}} {
		o := newOwner(t, int(tt.groups), capacity*tt.percent/100/tt.groups, 3*capacity+256<<10)
		o.log.opt.Capacity = func() int64 { return capacity }
		o.log.opt.SegmentBytes = 32 * blockBytes // the entries fill shorter ones badly
		require.False(t, o.write(capacity), "%+v", tt)
		o.snapshots = 0
		require.False(t, o.write(set), "%+v", tt)
		const zerosAndEntries = 2
		assert.LessOrEqual(t, zerosAndEntries+float64(o.snapshots*o.dataBytes)/set, 4.0, "%+v", tt)
		o.dataBytes = capacity / tt.groups
		assert.False(t, o.write(2*capacity), "the data may still grow to its capacity: %+v", tt)
	}
}

func TestAFullCacheWithLongFlushesWritesNoZeros(t *testing.T) {
	const capacity = 1 << 20
	o := newOwner(t, 1, capacity, 3*capacity+256<<10)
	o.log.opt.Capacity = func() int64 { return capacity }
	require.False(t, o.write(capacity))
	assert.True(t, o.log.segment().sparse)
	for range 60 {
		flush(t, o.log, o.groups[0].add("short"))
		o.keepHouse()
	}
	assert.False(t, o.log.segment().sparse)
}

func TestOnlyASegmentOfBulkyFlushesEndsTheZeros(t *testing.T) {
	o := newOwner(t, 1, 100, 0)
	o.log.opt.SegmentBytes, o.log.opt.MaxBytes = 8*bulkyFlush, 1<<30
	write := func(flushes, bytes int) (sparse bool) {
		for range flushes {
			flush(t, o.log, o.groups[0].add(strings.Repeat("x", bytes)))
			o.keepHouse()
			sparse = sparse || o.log.segment().sparse
		}
		return sparse
	}
	for range 6 {
		assert.False(t, write(20, 1) || write(1, 4*bulkyFlush), "short flushes with a few long ones")
	}
	assert.True(t, write(30, bulkyFlush))
	write(2*int(o.log.opt.SegmentBytes)/blockBytes, 1)
	assert.False(t, write(1, 1), "the zeros are back after two segments")
}

func TestLongFlushesLengthenAShortLogWithinItsRoom(t *testing.T) {
	const more = maxBaseBytes - leanBytes
	for _, tt := range []struct {
		name                        string
		disk, capacity, bulky, want int64
	}{
		{name: "few", disk: 1 << 40, bulky: 3 << 20, want: 3 << 20},
		{name: "many", disk: 1 << 40, bulky: 1 << 30, want: more},
		{name: "a small disk", disk: 512 << 20, bulky: 1 << 30},
		{name: "a small cache", disk: 1 << 40, capacity: 8 << 20, bulky: 1 << 30, want: 16 << 20},
	} {
		o := newOwner(t, 1, 100, tt.disk)
		l := o.log
		l.opt.Short, l.opt.MaxBytes, l.opt.Capacity = true, 1<<30, func() int64 { return tt.capacity }
		l.Measure(0)
		flush(t, l, o.groups[0].add("short"))
		require.EqualValues(t, leanBytes, l.softLimit(), tt.name)
		flush(t, l, o.groups[0].add(strings.Repeat("x", bulkyFlush)))
		require.Greater(t, l.segment().bulky, int64(bulkyFlush), tt.name)
		l.segment().bulky = tt.bulky
		assert.Equal(t, leanBytes+tt.want, l.softLimit(), tt.name)
	}
}

func TestASmallCacheWritesFewSnapshotsAtOnce(t *testing.T) {
	l := newOwner(t, 1, 100, 0).log
	for capacity, want := range map[int64]int64{0: 8 << 20, 16 << 20: 2 << 20, 1 << 30: 8 << 20} {
		l.opt.MaxBytes, l.opt.Capacity = 1<<30, func() int64 { return capacity }
		l.Measure(0)
		assert.Equal(t, want, l.Together(), "%d bytes", capacity)
	}
}

func TestDeletingDataEndsAFullDisk(t *testing.T) { // raft:D9
	o := newOwner(t, 1, 900<<10, 2<<20)
	require.True(t, o.write(4<<20), "two copies and a log do not fit")
	require.True(t, o.log.Room().Full)
	require.Positive(t, o.log.Room().Entries)
	flush(t, o.log, o.groups[0].add("delete"))
	o.dataBytes = 100 << 10
	o.keepHouse()
	o.keepHouse()
	assert.False(t, o.write(4<<20))
}

// Other files take the space that a segment was prepared for. Then even the present segment is too large, and must be replaced.
func TestSegmentsShrinkWithTheDisk(t *testing.T) {
	o := &owner{t: t, disk: newSim(), groups: []*toy{newToy(0)}, dataBytes: 100}
	opt := small(1)
	opt.SegmentBytes, opt.MaxBytes = 0, 0
	o.log, _ = open(t, o.disk, opt)
	flush(t, o.log, o.groups[0].create(9))
	flush(t, o.log, o.groups[0].add(strings.Repeat("x", 5<<20)))
	for o.log.segment().size < 8<<20 || o.log.segment().end < 7<<20 {
		require.False(t, o.write(120_000))
	}
	o.limit = 16 << 20
	for range 6 {
		o.keepHouse()
	}
	assert.Equal(t, Room{}, Room{Short: o.log.Room().Short, Full: o.log.Room().Full})
	assert.Less(t, o.disk.Used(), o.limit)
}

// Other programs take all the space that is free, before each start. The power may fail at any operation of the start.
func TestALogOpensOnAFullDisk(t *testing.T) { // raft:D9
	simtest.Slow(t)
	opt := roomy()
	opt.SegmentBytes = 64 * blockBytes
	disk, a := newSim(), newToy(1)
	l, _ := open(t, disk, opt)
	flush(t, l, a.create(9), a.add("one"))
	for life := range uint64(5) {
		flush(t, l, a.vote(life), a.add("more"))
		want, image := states(l), disk.Seen()
		opt.Seed++
		for op, crashed := 1, true; crashed; op++ {
			disk = vfs.NewSim(image, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: vfs.Crash}}}, vfs.Seeded(uint64(op)))
			disk.Faults.Capacity = disk.Used()
			_, _, err := Open(disk, opt)
			if crashed = err != nil; crashed {
				require.ErrorIs(t, err, vfs.ErrPowerOff)
			}
			disk.Faults.Points = nil
			disk.PowerCut()
			var rep *Report
			l, rep = open(t, disk, opt)
			require.Empty(t, rep.Damages, "operation %d", op)
			require.False(t, rep.TailDamaged, "operation %d: %v", op, rep.Torn)
			require.Equal(t, want, states(l), "operation %d", op)
		}
	}
}

// If the slot with the new policy is damaged later, the other one must not promise that the log was synced.
func TestBothSlotsOfTheSuperblockGetANewPolicy(t *testing.T) {
	for slot := range 2 {
		disk, l, a := oneReplica(t)
		require.NoError(t, l.SetFsync(FsyncNo))
		flush(t, l, a.add("not synced"))
		image := disk.Durable()
		super, _ := image.Bytes(superName)
		super = append([]byte(nil), super...)
		super[slot*blockBytes+100]++
		image.Put(superName, super)
		opt := roomy()
		opt.Boot[0]++
		l, rep := open(t, simOf(image), opt)
		assert.True(t, rep.PowerCut, "slot %d is damaged", slot)
		assert.Equal(t, Tail, l.State(1).Doubt.Kind)
	}
}

func TestALargeDiskHasALongerLogAsFarAsTheDataMayGrow(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct {
		name                       string
		disk, limit, capacity, aim int64
	}{
		{"no limits", 100_000 * mb, 0, 0, 256 * mb},
		{"room for much data", 100_000 * mb, 0, 1 << 62, 256 * mb},
		{"room for little data", 100_000 * mb, 0, 16 * mb, 96 * mb},
		{"a disk of 2 GiB", 2048 * mb, 0, 0, 128 * mb},
		{"a limit of 500 MiB", 100_000 * mb, 500 * mb, 0, 64 * mb},
		{"a disk of unknown size", 0, 0, 0, 64 * mb},
	} {
		opt := small(1)
		opt.MaxBytes, opt.Capacity = 0, func() int64 { return tt.capacity }
		l, _ := open(t, vfs.NewSim(nil, vfs.Faults{Capacity: tt.disk}, vfs.Mildest), opt)
		l.Measure(tt.limit)
		assert.InDelta(t, tt.aim, l.softLimit(), mb, tt.name)
	}
}

func TestOtherFilesMayTakeAllButTheSpaceThatTheLogNeeds(t *testing.T) {
	o := newOwner(t, 1, 1<<20, 2600<<10)
	require.False(t, o.write(1_200_000))
	require.NotZero(t, o.snapshots)
	for change, full := range map[int64]bool{0: false, -128 << 10: true} { // Needs leaves out a prepared segment
		o.disk.Faults.Capacity = o.disk.Used() + o.log.Needs() + change
		o.log.Measure(0)
		assert.Equal(t, full, o.log.Room().Full, "with %d bytes more than %d", change, o.log.Needs())
	}
}
