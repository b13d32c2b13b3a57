//go:build processes

package processes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The backup of a cluster has the version that any shard needs, whichever server leads it, and the format that the asked server has in
// its settings. A new cluster takes it over.
func TestProcessesBackUpDeadlinesOfFields(t *testing.T) {
	s := startServers(t, 3)
	c := newClient(s, 0)
	defer c.close()
	require.Equal(t, "REDIS0010", string(s.get(0, "/api/backup")[:9]))
	s.await(func() bool {
		return c.follow("HSETEX", "h", "PXAT", "4102444800000", "FIELDS", "1", "f", "v") == ":1"
	}, "the field is not set")
	var file []byte
	for i, address := range s.addresses {
		assert.Equal(t, "REDIS0012", string(s.get(i, "/api/backup")[:9]))
		s.order(address, "CONFIG", "SET", "dump-format", "valkey")
		file = s.get(i, "/api/backup")
		assert.Equal(t, "VALKEY080", string(file[:9]))
		s.order(address, "CONFIG", "SET", "dump-format", "redis")
	}

	restored := newServers(t, 1)
	require.NoError(t, os.WriteFile(filepath.Join(restored.home(0), "dump.rdb"), file, 0o600))
	restored.join(1)
	reader := newClient(restored, 0)
	defer reader.close()
	v, _, err := reader.ask(restored.addresses[0], "HPEXPIRETIME", "h", "FIELDS", "1", "f")
	require.NoError(t, err)
	require.Len(t, v.List, 1, v.String())
	assert.EqualValues(t, 4102444800000, v.List[0].Int)
}
