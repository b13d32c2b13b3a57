//go:build processes

package processes

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// Nobody reads the backup while the last shard splits, so it stands still in an earlier one.
func TestProcessesBackUpAShardThatSplitsMeanwhile(t *testing.T) {
	s := startServers(t, 1)
	s.order(s.addresses[0], "CONFIG", "SET", "rdbcompression", "no")
	s.fill(24)
	want := keysOf(t, s.get(0, "/api/backup"))
	reply, err := http.Get("http://" + s.web[0] + "/api/backup")
	require.NoError(t, err)
	defer reply.Body.Close()
	s.order(s.addresses[0], "CLUSTER", "SPLIT", "11", "FORCE")
	s.awaitInfo("cluster_shards:13")
	file, err := io.ReadAll(reply.Body)
	require.NoError(t, err)
	require.Greater(t, len(file), 20<<20, "the backup must not fit into the buffers of its connection")
	require.Equal(t, want, keysOf(t, file))
	require.Equal(t, 13, bytes.Count(file, []byte("duva-shard")))
}
