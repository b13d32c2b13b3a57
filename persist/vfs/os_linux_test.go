package vfs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// written returns the number of bytes that this process has passed to write calls.
func written(t *testing.T) (n int64) {
	text, err := os.ReadFile("/proc/self/io")
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(text), "wchar: ")
	_, err = fmt.Sscan(rest, &n)
	require.NoError(t, err)
	return n
}

// After a write to space that is only reserved, the next sync takes as long as for a growing file.
func TestAllocateWritesItsZeros(t *testing.T) {
	const size = 3<<20 + 5
	f, err := OS(t.TempDir()).Open("f", Create)
	require.NoError(t, err)
	before := written(t)
	require.NoError(t, f.Allocate(size))
	assert.GreaterOrEqual(t, written(t)-before, int64(size))
	require.NoError(t, f.Close())
}

func TestFilesAreSyncedAtTheSameTime(t *testing.T) {
	var s syncer
	f, err := os.Create(filepath.Join(t.TempDir(), "a"))
	require.NoError(t, err)
	defer f.Close()
	errno, ok := s.sync(f.Fd())
	assert.Zero(t, errno)
	if ok { // the system allows io_submit
		_, ok = s.sync(^uintptr(0))
		assert.False(t, ok, "fdatasync reports the error")
	}
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 10 {
				assert.NoError(t, datasync(f))
			}
		})
	}
	all.Wait()
}

// No read can show a sync. But the system refuses to sync a pipe, so the error shows that the call was made.
func TestFilesAreSyncedWithoutTheSyncer(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	defer w.Close()
	theSyncer.mu.Lock() // it declines as it does where io_submit is not allowed
	defer theSyncer.mu.Unlock()
	assert.ErrorIs(t, datasync(w), syscall.EINVAL)
}

func TestReserveWritesNoZeros(t *testing.T) {
	const size = 3 << 20
	f, err := OS(t.TempDir()).Open("f", Create)
	require.NoError(t, err)
	defer f.Close()
	if reserved, _ := reserve(f.(osFile).File, 0, 1); !reserved {
		t.Skip("this file system cannot reserve space")
	}
	before := written(t)
	require.NoError(t, Reserve(f, size))
	assert.Less(t, written(t)-before, int64(size/2))
	last := []byte{1}
	_, err = f.ReadAt(last, size-1)
	require.NoError(t, err)
	assert.Zero(t, last[0])
}
