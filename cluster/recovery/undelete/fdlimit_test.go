//go:build unix

package undelete

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

var fourFiles = []string{"super", "log/1.seg", "snap/1/1-1.rdb", "snap/2/1-1.rdb"}

// exhaust takes all free descriptors of the process, as clients do, until the test ends or calls free.
func exhaust(t *testing.T, d *Disk) (free func()) {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	var usual syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 200, Max: usual.Max}))
	var taken []*os.File
	for f, err := os.Open(os.DevNull); err == nil; f, err = os.Open(os.DevNull) {
		taken = append(taken, f)
	}
	free = func() {
		for _, f := range taken {
			_ = f.Close() // it may be closed already
		}
		require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &usual))
	}
	t.Cleanup(free)
	return free
}

func TestTheLogGetsTheDescriptorsOfTheTethers(t *testing.T) {
	read := func(d *Disk, name string) error {
		_, err := vfs.ReadFile(d, name, 100)
		return err
	}
	for name, operation := range map[string]func(*Disk) error{
		"sync":          func(d *Disk) error { return d.SyncDir("log") },
		"list":          func(d *Disk) error { _, err := d.List("log"); return err },
		"read the log":  func(d *Disk) error { return read(d, "super") },
		"read the dump": func(d *Disk) error { return read(d, "dump.rdb") },
		"rename":        func(d *Disk) error { return d.Rename("dump.rdb", "users") },
		"write": func(d *Disk) (err error) {
			for n := '2'; n <= '9' && err == nil; n++ {
				err = vfs.WriteFile(d, "log/"+string(n)+".seg", nil)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, _, _ := locked(t, append(fourFiles, "dump.rdb")...)
			exhaust(t, d)
			assert.NoError(t, operation(d))
			assert.NoError(t, d.Remove("log/1.seg"))
		})
	}
}

func TestClientsGetTheDescriptorsOfTheTethersForATime(t *testing.T) {
	d, plain, _ := locked(t, fourFiles...)
	free := exhaust(t, d)
	d.reviewShortage(time.Now())
	assert.Equal(t, "super", contentOf(plain, "super"))
	free()
	d.reviewShortage(time.Now().Add(2 * shortageDuration))
	wipe(t, d)
	assert.Equal(t, "log/1.seg", contentOf(d, "log/1.seg"))
}

func TestADeletionDuringAShortageIsReported(t *testing.T) {
	d, plain, _ := locked(t, fourFiles...)
	require.NoError(t, plain.Remove("log/1.seg"))
	d.beginShortage()
	assert.Equal(t, "log/1.seg", contentOf(d, "log/1.seg"), "the last descriptor of a deleted file must stay")
	require.NoError(t, plain.Remove("snap/1/1-1.rdb"))
	d.restore()
	_, err := d.Loss()
	assert.ErrorIs(t, err, errContentNotKept)
}
