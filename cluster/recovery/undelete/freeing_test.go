//go:build unix

package undelete

import (
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// slowFile is a large file whose Close waits for the test.
type slowFile struct {
	vfs.File
	proceed chan struct{}
}

func (slowFile) Size() (int64, error) { return 10 << 30, nil }

func (f slowFile) Close() error {
	<-f.proceed
	return nil
}

// fixedRoom is a disk whose free space never changes.
type fixedRoom struct {
	vfs.Disk
	bytes int64
}

func (d fixedRoom) Free() (int64, bool) { return d.bytes, true }

func TestADeletionWaitsForItsBlocksOnlyOnATightDisk(t *testing.T) {
	for room, waits := range map[int64]bool{ampleRoom: false, ampleRoom - 1: true} {
		synctest.Test(t, func(t *testing.T) {
			const name = "snap/1/1-1.rdb"
			top, content := t.TempDir(), slowFile{proceed: make(chan struct{})}
			d := New(func(string) vfs.Disk { return fixedRoom{vfs.OS(top), room} }, top, slog.New(slog.DiscardHandler))
			d.files = map[string]*file{name: {name: name, content: content}}

			removed := make(chan error, 1)
			go func() { removed <- d.Remove(name) }()
			synctest.Wait()
			assert.Equal(t, waits, len(removed) == 0)
			if !waits {
				free, _ := d.Free()
				assert.Equal(t, room+10<<30, free, "the log must not take the disk for full meanwhile")
			}

			close(content.proceed)
			require.NoError(t, <-removed)
			synctest.Wait()
			free, _ := d.Free()
			assert.Equal(t, room, free)
		})
	}
}
