package cluster

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// hiccupDisk fails the first sync of a directory.
type hiccupDisk struct {
	vfs.Disk
	failed bool
}

func (d *hiccupDisk) SyncDir(name string) error {
	if d.failed {
		return d.Disk.SyncDir(name)
	}
	d.failed = true
	return assert.AnError
}

func TestALogThatCannotBeMarkedAsVoidStaysValid(t *testing.T) {
	disk := &hiccupDisk{Disk: vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)}
	p := journalPort{&Journal{ports: &JournalPorts{Disk: disk}}}
	require.ErrorIs(t, p.Void(), assert.AnError)
	_, err := vfs.ReadFile(disk, handOverMark, 1)
	assert.ErrorIs(t, err, fs.ErrNotExist, "the next start would delete the log")
}
