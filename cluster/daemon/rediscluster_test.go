package daemon

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

// Lines of a nodes.conf.
var (
	ownNode    = strings.Repeat("a", 40) + " 10.0.0.1:6379@16379,connected myself,master - 0 0 1 connected 0-5460\n"
	ownReplica = strings.Repeat("a", 40) + " 10.0.0.1:6379@16379 myself,slave " + strings.Repeat("b", 40) + " 0 0 1 connected\n"
	otherNode  = strings.Repeat("b", 40) + " 10.0.0.2:6379@16379,,tls-port=0 master - 0 17 2 connected 5461-16383\n"
	failedNode = strings.Repeat("c", 40) + " 10.0.0.3:6379@16379 master,fail - 15 17 3 disconnected\n"
	epochs     = "vars currentEpoch 3 lastVoteEpoch 0\n"
)

func TestANodeOfARedisClusterDoesNotCreateItsOwnCluster(t *testing.T) {
	for _, tt := range []struct {
		name, nodes string
		absolute    bool
	}{
		{"", ownNode + otherNode, false},
		{"my members.txt", failedNode + ownNode, false},
		{"7000", ownReplica + otherNode, true},
	} {
		d := newDirectory(t)
		args := []string{"--dir", d.path, "--port", "0", "--cluster-enabled", "yes"}
		switch {
		case tt.name == "":
			d.write("nodes.conf", tt.nodes+epochs)
		case tt.absolute:
			other := newDirectory(t)
			other.write(tt.name, tt.nodes+epochs)
			args = append(args, "--cluster-config-file", filepath.Join(other.path, tt.name))
		default:
			d.write(tt.name, tt.nodes+epochs)
			args = append(args, "--cluster-config-file", tt.name)
		}
		before := contents(t, d.path)
		status, out := runOnce(t, append(args, "--check")...)
		require.Equal(t, exitUsage, status, out)
		assert.Contains(t, out, `"From a Redis Cluster" in migrate.md`)
		status, out = runOnce(t, args...)
		assert.Equal(t, exitFailed, status)
		assert.Contains(t, out, "From a Redis Cluster")
		assert.Equal(t, before, contents(t, d.path))
	}
}

func TestOtherServersIgnoreTheFileOfARedisCluster(t *testing.T) {
	d := newDirectory(t)
	d.write("nodes.conf", ownNode+otherNode+epochs)
	d.write("alone.conf", ownNode+epochs)
	alone := []string{"--cluster", "--cluster-config-file", "alone.conf", "--shards", "1", "--shutdown-delay", "0"}
	joining := []string{"--cluster", "--join", porttest.Address(porttest.Free(t, 1)[0])}
	for _, flags := range [][]string{nil, alone, joining} {
		status, out := runOnce(t, append([]string{"--check", "--port", "0", "--dir", d.path}, flags...)...)
		assert.Zero(t, status, out)
	}
	d.serve("PING", alone...)
	status, out := runOnce(t, "--check", "--port", "0", "--dir", d.path, "--cluster")
	assert.Zero(t, status, "the directory has Duva's data: %s", out)
}
