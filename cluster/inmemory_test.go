package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
	"duva/persist/vfs"
)

func TestANodeInMemoryRefusesADirectoryWithKeys(t *testing.T) {
	cfg, err := config.Load([]string{"--storage", "memory", "--cluster", "--join", "a:1"}, nil, nil)
	require.NoError(t, err)
	for name, fault := range map[string]string{"super": "contains a write-ahead log", "dump.rdb": "contains dump.rdb", "appendonly.aof": "contains appendonly.aof"} {
		disk := vfs.OS(t.TempDir())
		require.NoError(t, vfs.WriteFile(disk, "duva.conf", nil))
		assert.NoError(t, CheckStorage(cfg, disk))
		require.NoError(t, vfs.WriteFile(disk, name, []byte("keys")))
		assert.ErrorContains(t, CheckStorage(cfg, disk), fault)
	}
}
