package persist

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// keptLog returns a log that has replaced all files since Keep(7), partly in another life.
func keptLog(t *testing.T) (*vfs.Sim, *Log) {
	disk, y, opt := newSim(), newToy(1), small(1)
	opt.Short = true
	l, _ := open(t, disk, opt)
	flush(t, l, y.create(9), y.add("a"))
	compact(t, l, y)
	flush(t, l, y.add("b"))
	flush(t, l, y.vote(1)) // so that two segments are kept
	flush(t, l, y.add("flush"))
	l.Keep(7)
	for range 2 {
		compact(t, l, y)
		disk.Kill()
		l, _ = open(t, disk, opt)
		for range 8 {
			flush(t, l, y.add("later"))
		}
	}
	compact(t, l, y)
	return disk, l
}

func hasKeptFiles(t *testing.T, disk *vfs.Sim) bool {
	a, strands := inspect(t, disk)
	assert.Empty(t, a.Damages)
	return len(strands) > 1
}

func TestKeptFilesOutlastSnapshotsAndStartsUntilTheirRelease(t *testing.T) {
	disk, l := keptLog(t)
	a, strands := inspect(t, disk)
	assert.Equal(t, "1: b flush @1", strands[0])
	assert.EqualValues(t, 7, a.Strands[0].Kept)

	require.NoError(t, l.Release(6))
	assert.True(t, hasKeptFiles(t, disk))
	require.NoError(t, l.Release(7))
	assert.False(t, hasKeptFiles(t, disk))
	_, err := disk.Stat(keptList)
	assert.Error(t, err)
}

func TestTheTimesOfFlushesThatShareTheirFilesAreAllKnown(t *testing.T) {
	disk, y := newSim(), newToy(1)
	l, _ := open(t, disk, small(1))
	flush(t, l, y.create(9), y.add("a"))
	compact(t, l, y)
	flush(t, l, y.add("flush"))
	l.Keep(7)
	l.Keep(8)
	compact(t, l, y)
	a, _ := inspect(t, disk)
	assert.Equal(t, []int64{7, 8}, a.Kept)
}

func TestKeptFilesYieldToAShortDisk(t *testing.T) {
	disk, l := keptLog(t)
	l.Measure(17 * blockBytes)
	assert.True(t, hasKeptFiles(t, disk))
	for range 4 { // the log grows by two segments
		flush(t, l, &Save{Group: 1, Hard: l.State(1).Hard})
	}
	l.Measure(17 * blockBytes)
	assert.False(t, l.Room().Full, "they must yield before a write fails")
	assert.False(t, hasKeptFiles(t, disk))
}

// flushedOwner returns the log of a full cache after a flush. Its files had taken most of a disk, or of a limit.
func flushedOwner(t *testing.T, limited bool) *owner {
	const data, room = 500 << 10, 3*500<<10 + 256<<10
	o := newOwner(t, 1, data, room)
	if limited {
		o.disk.Faults.Capacity, o.limit = 0, room
	}
	o.log.opt.Short, o.log.opt.Capacity = true, func() int64 { return data }
	require.False(t, o.write(2*data))
	for range 100 { // the log grows to its limit
		if !o.log.Room().Short {
			flush(t, o.log, o.groups[0].add(strings.Repeat("x", 12_000)))
		}
	}
	require.Greater(t, data+o.log.Bytes(), int64(room/2))
	o.log.Keep(7)
	o.dataBytes = 100
	compact(t, o.log, o.groups[0])
	o.keepHouse()
	return o
}

func TestKeptFilesStayUntilWritesNeedTheirRoom(t *testing.T) {
	for _, limited := range []bool{false, true} {
		o := flushedOwner(t, limited)
		var reported []int64
		o.log.ObserveKept(func() int64 { return o.dataBytes }, func(at int64) { reported = append(reported, at) })
		require.False(t, o.write(48_000))
		require.NotEmpty(t, o.log.kept.bytes, "limited: %v", limited)

		for range 100 {
			o.dataBytes = min(o.dataBytes+12_000, 500<<10)
			require.False(t, o.write(12_000))
		}
		assert.Empty(t, o.log.kept.bytes)
		assert.Equal(t, []int64{7}, reported)
		assert.LessOrEqual(t, o.peak, max(o.limit, o.disk.Faults.Capacity))
	}
}

func TestALongEntryGetsTheRoomOfKeptFiles(t *testing.T) {
	o := flushedOwner(t, false)
	free, _ := vfs.Free(o.disk)
	long := free + o.log.kept.size("log/") + 200<<10
	require.Greater(t, o.log.Room().Entries, long)
	flush(t, o.log, o.groups[0].add(strings.Repeat("x", int(long))))
	var reported int64
	o.log.ObserveKept(nil, func(at int64) { reported = at })
	assert.EqualValues(t, 7, reported)
}

// The snapshot that was being written during the flush is as large as the data was.
func TestKeptFilesLeaveRoomOnlyForThePresentData(t *testing.T) {
	o := flushedOwner(t, true)
	o.log.ObserveKept(func() int64 { return o.dataBytes }, func(int64) {})
	o.log.replicas[0].Snap.Bytes = 300 << 10
	for range 8 {
		flush(t, o.log, o.groups[0].add(strings.Repeat("x", 12_000)))
	}
	o.log.Measure(o.limit)
	assert.NotEmpty(t, o.log.kept.bytes)
	o.dataBytes = 400 << 10
	o.log.Measure(o.limit)
	assert.Empty(t, o.log.kept.bytes)
}

func TestAStartDeletesKeptFilesThatNoListHas(t *testing.T) {
	disk, _ := keptLog(t)
	disk.Kill()
	require.NoError(t, vfs.WriteFile(disk, keptList, []byte("rubbish")))
	open(t, disk, small(2))
	assert.False(t, hasKeptFiles(t, disk))
}
