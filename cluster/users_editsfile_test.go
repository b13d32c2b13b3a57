package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
	"duva/cluster/member/shareddefs"
	"duva/cluster/member/useredits"
	"duva/cluster/node"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

func TestCheckNamesTheUsersThatARestartLeavesAsTheyAre(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Seeded(1))
	id := persist.Identity{Repl: [20]byte{1}, Node: [20]byte{2}, Shards: 1}
	log, _, err := replica.Open(disk, persist.Options{New: id, SegmentBytes: 256 << 10})
	require.NoError(t, err)
	log.Close("the test only needs its identity")
	notes := func(flags ...string) string {
		cfg, users := configWithUsers(t, flags...)
		NoteUserChanges(cfg, users, disk, nil)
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

	startWith := func(line string) {
		cfg, users := configWithUsers(t, "--user", line, "--user", "old on nopass")
		f := useredits.Facts{Cluster: id.Repl, Self: idText(id.Node)}
		record := f.Adopt("", configuredUsers(cfg, users))
		require.NoError(t, vfs.WriteFile(disk, datadir.UserEdits, append(id.Repl[:], record...)))
	}
	startWith("app on nopass")
	assert.Empty(t, notes("--user", "app on >edited"), "the edits are newer than the record, so they take effect")
	startWith("app on >edited")
	assert.Contains(t, notes("--user", "app on >edited"), `version: "app". Apply`)
}

func TestCheckComparesAnInMemoryNodeWithTheRunningServer(t *testing.T) {
	notes := func(list string) string {
		cfg, users := configWithUsers(t, "--storage", "memory", "--join", "a:1,b:1,c:1", "--user", "app on nopass")
		NoteUserChanges(cfg, users, nil, func() string { return list })
		return strings.Join(cfg.Notes, "\n")
	}
	assert.NotContains(t, notes("user app on nopass\n"), "differ")
	assert.Contains(t, notes("user app on >old\nuser gone on\n"), `version: "app", "gone". Apply`)
	assert.Contains(t, notes(""), "not compared")
}

func configWithUsers(t *testing.T, flags ...string) (*config.Config, *acl.Users) {
	cfg, err := config.Load(append(flags, "--cluster", "yes"), nil, nil)
	require.NoError(t, err)
	users, err := node.LoadUsers(cfg, nil)
	require.NoError(t, err)
	cfg.Notes = nil
	return cfg, users
}
