package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

func TestARecoveryNamesEachDamagedFileOfAMember(t *testing.T) {
	disk, id := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest), persist.Identity{Repl: [20]byte{1}, Shards: 2}
	_, err := readMember(disk, id)
	require.NoError(t, err)
	files := []string{datadir.Users, datadir.Libraries, datadir.Schemas, datadir.Settings, datadir.Door}
	for _, name := range files {
		require.NoError(t, vfs.WriteFile(disk, name, append(id.Repl[:], "damage"...)))
	}
	_, err = readMember(disk, id)
	for _, name := range files {
		assert.ErrorContains(t, err, "the file "+name)
	}
}
