package persist

import (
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
	l.Measure(100 * blockBytes)
	assert.True(t, hasKeptFiles(t, disk))
	l.Measure(17 * blockBytes)
	assert.False(t, l.Room().Full, "they must yield before a write fails")
	assert.False(t, hasKeptFiles(t, disk))
}

func TestAStartDeletesKeptFilesThatNoListHas(t *testing.T) {
	disk, _ := keptLog(t)
	disk.Kill()
	require.NoError(t, vfs.WriteFile(disk, keptList, []byte("rubbish")))
	open(t, disk, small(2))
	assert.False(t, hasKeptFiles(t, disk))
}
