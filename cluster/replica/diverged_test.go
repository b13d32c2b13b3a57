package replica

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestTheFileOfAnOutvotedReplicaAppearsWithItsLastPart(t *testing.T) {
	disk, h, a := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest), new(Host), &divergedDump{group: new(group)}
	h.opt.Ports.Disk = disk
	require.NoError(t, a.write(h, &Part{Data: []byte("first ")}))
	_, err := vfs.ReadFile(disk, a.name(), 100)
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.NoError(t, a.write(h, &Part{Data: []byte("last"), Last: true}))
	got, err := vfs.ReadFile(disk, a.name(), 100)
	require.NoError(t, err)
	assert.Equal(t, "first last", string(got))
}

func TestSettingAsideLeavesTheRoomThatTheLogNeeds(t *testing.T) { // cluster:I21
	disk, h := vfs.NewSim(nil, vfs.Faults{Capacity: 1 << 30}, vfs.Mildest), new(Host)
	h.opt.Ports.Disk = disk
	h.logNeeds.Store(1<<30 - 150_000)
	d := &divergedDump{group: new(group), aside: &asideOrder{name: asideDir + "/group-0.rdb"}}
	part := &Part{Data: make([]byte, 100_000)}
	require.NoError(t, d.write(h, part))
	assert.ErrorIs(t, d.write(h, part), errNoRoomForDump)
}
