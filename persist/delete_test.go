package persist

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestADeletedLogIsGoneAndLivesGoOn(t *testing.T) {
	disk := newSim()
	l, _, err := Open(disk, Options{New: Identity{Node: [20]byte{1}}, SegmentBytes: 1 << 16})
	require.NoError(t, err)
	require.NoError(t, l.Close("test"))
	require.NoError(t, Delete(disk))
	require.ErrorIs(t, Exists(disk), fs.ErrNotExist)
	l, rep, err := Open(disk, Options{New: Identity{Node: [20]byte{2}}, Lives: 7, SegmentBytes: 1 << 16})
	require.NoError(t, err)
	assert.Equal(t, uint32(8), l.Life())
	assert.True(t, rep.Fresh)
	require.NoError(t, l.Close("test"))
}

func TestAFileWithTheNameOfADirectoryIsNamed(t *testing.T) {
	for _, name := range []string{"log", "snap"} {
		disk := newSim()
		f, err := disk.Open(name, vfs.Create)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		_, _, err = Open(disk, Options{New: Identity{Node: [20]byte{1}}})
		assert.ErrorContains(t, err, "needs a directory named "+name+", but there is a file with this name: rename the file")
	}
}
