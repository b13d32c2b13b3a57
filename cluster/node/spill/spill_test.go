package spill

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// smallDisk always has ten free bytes.
type smallDisk struct{ vfs.Disk }

func (smallDisk) Free() (int64, bool) { return 10, true }

func TestAQueueKeepsItsOrderAndLeavesRoomOnTheDisk(t *testing.T) {
	disk := smallDisk{vfs.OS(t.TempDir())}
	q, err := Open(disk, "spill.tmp", "dump.rdb")
	require.NoError(t, err)
	for range 2 { // an empty queue uses its room again
		require.NoError(t, q.Push([]byte("abc")))
		require.ErrorIs(t, q.Push([]byte("long")), ErrNoRoom)
		require.NoError(t, q.Push([]byte("def")))
		for _, want := range []string{"abcd", "ef"} {
			got, err := q.Pop(nil, 4)
			require.NoError(t, err)
			assert.Equal(t, want, string(got))
		}
		assert.True(t, q.Empty())
	}
	q.Close()
	files, err := disk.List(".")
	require.NoError(t, err)
	assert.Empty(t, files)
}

// unwritable is a file whose writes fail.
type unwritable struct{ vfs.File }

func (unwritable) WriteAt([]byte, int64) (int, error) { return 0, assert.AnError }

func TestAFailedWriteLeavesTheQueueAsItWas(t *testing.T) {
	q, err := Open(vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest), "queue", "model")
	require.NoError(t, err)
	defer q.Close()
	require.NoError(t, q.Push([]byte("kept")))
	q.file = unwritable{q.file}
	require.ErrorIs(t, q.Push([]byte("refused")), assert.AnError)
	got, err := q.Pop(nil, 100)
	require.NoError(t, err)
	assert.Equal(t, "kept", string(got))
}
