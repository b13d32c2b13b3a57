//go:build unix

package undelete

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// fillable is a disk that a test can declare full.
type fillable struct {
	vfs.Disk
	full atomic.Bool
}

func (f *fillable) Free() (int64, bool) { return 0, f.full.Load() }

// locked returns a Disk with an open log. Its files contain their names.
func locked(t *testing.T, names ...string) (d *Disk, plain *fillable, unlock func() error) {
	top := t.TempDir()
	plain = &fillable{Disk: vfs.OS(top)}
	for _, name := range names {
		require.NoError(t, plain.MakeDir(filepath.Dir(name)))
		require.NoError(t, vfs.WriteFile(plain, name, []byte(name)))
	}
	d = New(func(string) vfs.Disk { return plain }, top, slog.New(slog.DiscardHandler))
	unlock, err := d.Lock(lockName)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, unlock()) })
	return d, plain, unlock
}

// wipe deletes the directory between two looks of the Disk.
func wipe(t *testing.T, d *Disk) {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	require.NoError(t, os.RemoveAll(d.top))
}

func contentOf(disk vfs.Disk, name string) string {
	content, _ := vfs.ReadFile(disk, name, 1<<20)
	return string(content)
}

func TestAClosingLogGetsBackOnlyTheFilesThatItNeeds(t *testing.T) {
	d, plain, unlock := locked(t, "super", "users", "dump.rdb", "log/1.seg", "log/2.seg", "log/3.seg", "snap/1/1-1.rdb")
	require.NoError(t, vfs.WriteFile(d, "users", []byte("newer")))
	require.NoError(t, vfs.WriteFile(d, "snap/1/2-1.rdb", []byte("keys")))
	require.NoError(t, d.Remove("snap/1/1-1.rdb"))
	require.NoError(t, d.Rename("log/2.seg", "log/2.seg.kept"))
	wipe(t, d)
	require.NoError(t, d.Remove("log/1.seg"))
	require.NoError(t, unlock())
	for name, want := range map[string]string{
		"super": "super", "users": "newer", "log/3.seg": "log/3.seg", "snap/1/2-1.rdb": "keys",
		"dump.rdb": "", "log/1.seg": "", "log/2.seg": "", "snap/1/1-1.rdb": "",
	} {
		assert.Equal(t, want, contentOf(plain, name), name)
	}
	users, err := os.Stat(filepath.Join(d.top, "users"))
	require.NoError(t, err)
	assert.EqualValues(t, 0o600, users.Mode(), "the copy is private, too")
}

func TestOperationsDoNotNoticeADeletion(t *testing.T) {
	d, _, _ := locked(t, "log/1.seg", "snap/1/1-1.rdb")
	wipe(t, d)
	assert.Equal(t, "snap/1/1-1.rdb", contentOf(d, "snap/1/1-1.rdb"))
	wipe(t, d)
	assert.NoError(t, d.SyncDir("log"))
	wipe(t, d)
	assert.NoError(t, d.Rename("log/1.seg", "log/1.seg.kept"))
	wipe(t, d)
	f, err := d.Open("log/2.seg", vfs.Create)
	require.NoError(t, err)
	assert.NoError(t, f.Close())
}

func TestNoWriteIsLostBetweenCopies(t *testing.T) {
	d, plain, _ := locked(t, "log/1.seg")
	f, err := d.Open("log/2.seg", vfs.Create)
	require.NoError(t, err)
	defer f.Close()
	var writer sync.WaitGroup
	var over atomic.Bool
	written := 0
	write := func() {
		_, err := f.WriteAt([]byte("x"), int64(written))
		assert.NoError(t, err)
		written++
	}
	writer.Go(func() {
		for written < 500_000 && !over.Load() {
			write()
		}
	})
	for range 3 {
		wipe(t, d)
		d.restore()
	}
	over.Store(true)
	writer.Wait()
	write()
	assert.Equal(t, written, bytes.Count([]byte(contentOf(plain, "log/2.seg")), []byte("x")))
}

func TestASingleMarkMayBeDeleted(t *testing.T) {
	d, plain, _ := locked(t, "super", "had-password")
	require.NoError(t, plain.Remove("had-password"))
	d.restore()
	deleted, _ := d.Loss()
	assert.False(t, deleted)
	assert.True(t, isMissing(plain, "had-password"))
}

func TestFilesWaitForTheLockAndForRoom(t *testing.T) {
	d, plain, _ := locked(t, "super")
	outcome := func() error {
		d.restore()
		deleted, err := d.Loss()
		assert.True(t, deleted)
		assert.Equal(t, err != nil, isMissing(plain, "super"))
		return err
	}
	d.restoring.Lock()
	assert.NoError(t, plain.Remove("super"))
	assert.NoError(t, plain.Remove(lockName))
	endOtherServer, err := plain.Lock(lockName)
	d.restoring.Unlock()
	require.NoError(t, err)
	assert.ErrorIs(t, outcome(), vfs.ErrLocked)
	plain.full.Store(true)
	require.NoError(t, endOtherServer())
	assert.ErrorIs(t, outcome(), vfs.ErrNoSpace)
	plain.full.Store(false)
	assert.NoError(t, outcome())
}
