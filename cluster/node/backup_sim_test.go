package node_test

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

func TestSavedUsersReplaceThoseOfABackup(t *testing.T) {
	disk := vfs.NewSim(imageOf("users.acl", ""), vfs.Faults{}, vfs.Mildest)
	options := nodetest.Options{Node: withUsers(disk), Settings: []string{"--aclfile", "/etc/users.acl"}, Seeds: 1}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		restored := w.Config.DBFilename + datadir.UsersSuffix
		for _, command := range []string{"ACL SAVE", "ACL LOAD"} {
			require.NoError(t, vfs.WriteFile(w.Disk, restored, []byte("[]")))
			require.Equal(t, "+OK", inOnePipeline(w, command))
			_, err := vfs.ReadFile(w.Disk, restored, 1<<10)
			assert.ErrorIs(t, err, fs.ErrNotExist, command)
		}
	})
}
