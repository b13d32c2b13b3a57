package vfs_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestStreamsCarryFilesOfAnySize(t *testing.T) {
	dirs := []string{t.TempDir()}
	if inMemory, err := os.MkdirTemp("/dev/shm", "duva"); err == nil { // we use no direct I/O on tmpfs
		t.Cleanup(func() { os.RemoveAll(inMemory) })
		dirs = append(dirs, inMemory)
	}
	content := make([]byte, 6<<20+17)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for _, dir := range dirs {
		for _, size := range []int{0, 4097, 1 << 20, len(content)} {
			disk := vfs.OS(dir)
			r, err := vfs.Replace(disk, "file")
			require.NoError(t, err)
			r.Stream()
			for part := range slices.Chunk(content[:size], 300_001) {
				_, err := r.Write(part)
				require.NoError(t, err)
			}
			require.NoError(t, r.Commit())

			file, err := disk.Open("file", vfs.Read)
			require.NoError(t, err)
			in := vfs.ReadStream(file, int64(size))
			got, err := io.ReadAll(in)
			require.NoError(t, err)
			assert.True(t, bytes.Equal(content[:size], got), "%d bytes in %s", size, dir)
			assert.NoError(t, in.Close())
			assert.NoError(t, file.Close())
		}
	}
}

func TestAnAbortedStreamLeavesNoFile(t *testing.T) {
	disk := vfs.OS(t.TempDir())
	r, err := vfs.Replace(disk, "file")
	require.NoError(t, err)
	r.Stream()
	_, err = r.Write(make([]byte, 3<<20))
	require.NoError(t, err)
	require.NoError(t, r.Abort())
	files, err := disk.List(".")
	require.NoError(t, err)
	assert.Empty(t, files)
}
