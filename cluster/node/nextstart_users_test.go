package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

func TestADeletedUserIsRememberedUntilTheClusterHasDroppedIt(t *testing.T) {
	for name, disk := range map[string]vfs.Disk{"disk": vfs.OS(t.TempDir()), "memory": nil} {
		t.Run(name, func(t *testing.T) {
			named := namedUsers{known: true}
			web, leased, both := []string{"web"}, []string{"leased"}, []string{"leased", "reports"}
			assert.Empty(t, named.deleted(disk, []string{"reports", "web"}, leased, false))
			assert.Empty(t, named.deleted(disk, web, nil, true), "the node has yet to learn the users of its cluster")
			assert.Equal(t, []string{"reports"}, named.deleted(disk, web, both, true))
			assert.Empty(t, named.deleted(disk, web, leased, true), "after ACL DELUSER")
			assert.Empty(t, named.deleted(disk, web, both, true), "ACL SETUSER has created another user of that name")
		})
	}
}

func TestARevokedUserIsReportedIfTheEarlierNamesAreUnknown(t *testing.T) {
	upgraded := vfs.OS(t.TempDir())
	require.NoError(t, vfs.WriteFile(upgraded, datadir.HadUsers, nil))
	for name, disk := range map[string]vfs.Disk{"after an upgrade": upgraded, "after a restart in memory": nil} {
		t.Run(name, func(t *testing.T) {
			var named namedUsers
			web, revoked := []string{"web"}, []string{"revoked"}
			assert.Empty(t, named.deleted(disk, web, nil, false))
			named.add(disk, web)
			assert.Equal(t, revoked, named.deleted(disk, web, revoked, true))
			assert.Equal(t, revoked, named.deleted(disk, web, []string{"leased", "revoked"}, true))
			assert.Empty(t, named.deleted(disk, web, []string{"leased"}, true))
		})
	}
}
