package vfs

import (
	"bytes"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// allocatedFile returns a file with size bytes of allocated space, and the number of its calls of Sync. direct reports whether this system
// allows direct writes to it.
func allocatedFile(t *testing.T, size int64) (f osFile, synced *int, direct bool) {
	synced = new(int)
	count := func(f *os.File) error { *synced++; return datasync(f) }
	file, err := osDisk{top: t.TempDir(), syncs: syncs{file: count}}.Open("f", Create)
	require.NoError(t, err)
	t.Cleanup(func() { _ = file.Close() })
	require.NoError(t, file.Allocate(size))
	require.NoError(t, file.Sync())
	f, *synced = file.(osFile), 0
	slow.Store(0)
	_, direct = f.writeDirectly(make([]byte, directBlock), 0)
	return f, synced, direct
}

func TestSyncedWritesAreDirectOrElseSynced(t *testing.T) {
	const size = 256 << 10
	f, synced, direct := allocatedFile(t, size+100)
	want, memory := make([]byte, size+directBlock), aligned(make([]byte, size))
	for i, c := range []struct {
		name            string
		from, bytes, at int // from is the offset in aligned memory
		direct          bool
	}{
		{"one block", 0, directBlock, directBlock, true},
		{"many blocks", 0, 2 * stagedBytes, 0, true},
		{"a copy aligns the bytes", 1, stagedBytes, directBlock, true},
		{"too long for a copy", 1, 2 * stagedBytes, 0, false},
		{"a part of a block", 0, 512, 0, false},
		{"between blocks", 0, directBlock, 512, false},
		{"after a write to the page cache", 0, directBlock, directBlock, true},
		{"beyond the allocated space", 0, directBlock, size, false},
	} {
		p := memory[c.from : c.from+c.bytes]
		copy(p, bytes.Repeat([]byte{byte(i + 1), 'x', 'y'}, len(p)))
		copy(want[c.at:], p)
		*synced = 0
		slow.Store(0)
		require.NoError(t, WriteSynced(f, p, int64(c.at)), c.name)
		assert.Equal(t, c.direct && direct, *synced == 0, c.name)
		got, err := os.ReadFile(f.Name()) // it also fills the page cache, which the next write must not leave as it is
		require.NoError(t, err)
		require.True(t, bytes.Equal(want[:len(got)], got), c.name)
	}
}

// No read can show that a write is durable, so this test looks at the flags of the descriptor.
func TestDirectWritesAreDurableAndEndWithTheirFile(t *testing.T) {
	f, _, direct := allocatedFile(t, directBlock)
	if !direct {
		t.Skip("this system does not allow direct writes")
	}
	flags, _, errno := syscall.Syscall(syscall.SYS_FCNTL, f.direct.file.Fd(), syscall.F_GETFL, 0)
	require.Zero(t, errno)
	assert.EqualValues(t, syscall.O_DSYNC, flags&syscall.O_DSYNC)

	require.NoError(t, f.Close())
	assert.ErrorIs(t, f.direct.file.Close(), os.ErrClosed)
	assert.ErrorIs(t, WriteSynced(f, make([]byte, directBlock), 0), os.ErrClosed)
}

func TestASyncThatIsWokenEarlyGoesOnWaiting(t *testing.T) {
	f, _, _ := allocatedFile(t, directBlock)
	var over atomic.Bool
	var waker sync.WaitGroup
	waker.Go(func() {
		for !over.Load() {
			WakeSync()
			runtime.Gosched()
		}
	})
	defer waker.Wait()
	defer over.Store(true)
	for range 20 {
		require.NoError(t, WriteSynced(f, make([]byte, directBlock), 0))
		_, pending := PendingSync()
		require.False(t, pending)
	}
}
