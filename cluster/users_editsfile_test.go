package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/memberstate/shareddefs"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/node"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

func TestCheckNamesTheUsersThatDifferBeforeAnUpgrade(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Seeded(1))
	id := persist.Identity{Repl: [20]byte{1}, Node: [20]byte{2}, Shards: 1}
	log, _, err := replica.Open(disk, persist.Options{New: id, SegmentBytes: 256 << 10})
	require.NoError(t, err)
	log.Close("the test only needs its identity")
	notes := func(flags ...string) string {
		cfg, err := config.Load(append(flags, "--cluster", "yes"), nil, nil)
		require.NoError(t, err)
		users, err := node.LoadUsers(cfg, nil)
		require.NoError(t, err)
		cfg.Notes = nil
		NoteUserChanges(cfg, users, disk)
		return strings.Join(cfg.Notes, "\n")
	}
	assert.Empty(t, notes("--user", "app on nopass"), "the cluster has no users")

	const rules = "on nopass resetchannels -@all"
	stored := topology.Texts{Version: 5, List: []topology.Text{{Name: "app", Body: rules}, {Name: "old", Body: rules}}}
	require.NoError(t, vfs.WriteFile(disk, datadir.Users, shareddefs.EncodeFile(id.Repl, &stored)))
	assert.Empty(t, notes("--user", "app on nopass", "--requirepass", "own"))
	assert.Contains(t, notes("--user", "app on >edited", "--user", "new on"), `version: "app", "new". Apply`)
	require.NoError(t, vfs.WriteFile(disk, datadir.HadUsers, []byte("app\nold")))
	assert.Contains(t, notes("--user", "app on nopass"), `version: "old". Apply`)

	require.NoError(t, vfs.WriteFile(disk, datadir.UserEdits, append(id.Repl[:], "{}"...)))
	assert.Empty(t, notes("--user", "app on >edited"), "this release has run here, so the edit takes effect")
}
