package persist

import (
	"bytes"
	"fmt"
	"io/fs"
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// inspect returns the archive, and the entries and snapshots of each strand as a text.
func inspect(t *testing.T, disk *vfs.Sim) (a *Archive, strands []string) {
	t.Helper()
	a, err := Inspect(disk, small(1))
	require.NoError(t, err)
	defer a.Close()
	for _, s := range a.Strands {
		text := fmt.Sprint(s.From.Index, ":")
		require.NoError(t, s.Read(0, math.MaxUint64, func(entries []Entry) error {
			for _, e := range entries {
				text += " " + string(e.Data)
			}
			return nil
		}))
		for _, snap := range s.Snapshots {
			text += fmt.Sprint(" @", snap.Index)
		}
		strands = append(strands, text)
	}
	return a, strands
}

// compact takes a snapshot with a true checksum, and deletes the files that it replaces.
func compact(t *testing.T, l *Log, y *toy) {
	t.Helper()
	s, err := y.snap(l.disk, y.h.Last)
	require.NoError(t, err)
	content, err := vfs.ReadFile(l.disk, SnapName(y.g, s.Snap.Index, s.Snap.Term), 100)
	require.NoError(t, err)
	s.Snap.Sum = SnapSum(0, content)
	flush(t, l, s)
	require.NoError(t, l.Sweep(y.g))
	require.NoError(t, l.Clean())
}

// changeFile replaces a file by the result of change.
func changeFile(t *testing.T, disk vfs.Disk, name string, change func([]byte) []byte) {
	content, err := vfs.ReadFile(disk, name, 1<<20)
	require.NoError(t, err)
	require.NoError(t, vfs.WriteFile(disk, name, change(content)))
}

func TestAnArchiveHasTheEntriesThatAStartWouldFind(t *testing.T) {
	_, err := Inspect(newSim(), small(1))
	assert.ErrorIs(t, err, fs.ErrNotExist)

	disk, l, y := oneReplica(t)
	flush(t, l, y.add("a", "b", "lost"))
	disk.Kill()
	l, _ = open(t, disk, roomy())
	flush(t, l, y.replace(2, "c"))
	a, strands := inspect(t, disk)
	assert.Equal(t, []string{"0: a b c"}, strands)
	assert.Equal(t, y.h, a.Strands[0].Hard)
	assert.False(t, a.Strands[0].Dropped)
	assert.Empty(t, a.Damages)

	flush(t, l, y.drop())
	a, _ = inspect(t, disk)
	assert.True(t, a.Strands[0].Dropped)
}

func TestAnArchiveHasBothSidesOfDamage(t *testing.T) {
	disk, l, y := oneReplica(t)
	for _, data := range []string{"a", "victim", "c"} {
		flush(t, l, y.add(data))
	}
	compact(t, l, y)
	flush(t, l, y.add("d"))
	require.NoError(t, l.Close("test"))
	changeFile(t, disk, segmentName(1), func(p []byte) []byte {
		return bytes.ReplaceAll(p, []byte("victim"), []byte("VICTIM"))
	})
	a, strands := inspect(t, disk)
	assert.Equal(t, []string{"0: a", "2: c d @3"}, strands)
	assert.Len(t, a.Damages, 1)

	changeFile(t, disk, SnapName(1, 3, 1), bytes.ToUpper)
	a, _ = inspect(t, disk)
	assert.True(t, a.Strands[1].Snapshots[0].Damaged)

	require.NoError(t, disk.Remove(segmentName(1)))
	a, strands = inspect(t, disk)
	assert.Equal(t, []string{"3: @3"}, strands)
	assert.NotEmpty(t, a.Damages)
}

// FuzzInspect overwrites bytes of a segment. The archive must report each loss, and invent no entry.
func FuzzInspect(f *testing.F) {
	for block := range 6 {
		for _, at := range []int{0, flushHeader, flushHeader + recordHeader, 3 * flushHeader} {
			f.Add(uint16(block*blockBytes+at), []byte("??"))
		}
	}
	f.Fuzz(func(t *testing.T, at uint16, damage []byte) {
		disk, l, y := oneReplica(t)
		flush(t, l, y.add("a", "x"))
		flush(t, l, y.replace(1, "b", "c"))
		flush(t, l, y.add("d"))
		require.NoError(t, l.Close("test"))
		changeFile(t, disk, segmentName(1), func(p []byte) []byte {
			copy(p[at:], damage)
			return p
		})
		a, strands := inspect(t, disk)
		if len(a.Damages) == 0 {
			assert.Equal(t, []string{"0: a b c d"}, strands)
		}
		for _, s := range strands {
			assert.Regexp(t, `^(0:( a( x| b c( d)?)?)?|1: b c( d)?|3: d|\d:)$`, s)
		}
	})
}

func TestEntriesThatDamageHidesDoNotJoinTheReplacedOnes(t *testing.T) {
	disk, l, y := oneReplica(t)
	flush(t, l, y.add("a", "replaced"))
	flush(t, l, y.replace(1, "victim"))
	flush(t, l, y.add("c"))
	require.NoError(t, l.Close("test"))
	changeFile(t, disk, segmentName(1), func(p []byte) []byte {
		end := bytes.Index(p, []byte("victim")) + len("victim")
		clear(p[end/blockBytes*blockBytes+flushHeader : end]) // the truncation and the entry
		return p
	})
	_, strands := inspect(t, disk)
	assert.Equal(t, []string{"0: a replaced", "2: c"}, strands)
}

func TestTheChecksumOfASnapshotIsThatOfECMA(t *testing.T) {
	assert.Equal(t, uint64(0x995dc9bbdf1939fa), SnapSum(SnapSum(0, []byte("1234")), []byte("56789")))
}
