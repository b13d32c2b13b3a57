package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/vfs"
)

func TestADeletedUserIsRememberedUntilTheClusterHasDroppedIt(t *testing.T) {
	for name, disk := range map[string]vfs.Disk{"disk": vfs.OS(t.TempDir()), "memory": nil} {
		t.Run(name, func(t *testing.T) {
			var named namedUsers
			web, both := []string{"web"}, []string{"leased", "reports"}
			assert.Empty(t, named.deleted(disk, []string{"reports", "web"}, []string{"leased"}))
			assert.Empty(t, named.deleted(disk, web, nil), "the node has not learned the users of its cluster yet")
			named.current = true
			assert.Equal(t, []string{"reports"}, named.deleted(disk, web, both))
			assert.Empty(t, named.deleted(disk, web, []string{"leased"}), "after ACL DELUSER")
			assert.Empty(t, named.deleted(disk, web, both), "ACL SETUSER has created another user of that name")
		})
	}
}
