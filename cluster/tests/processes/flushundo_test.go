//go:build processes

package processes

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProcessesLogAnEarlyReleaseOfTheFilesFromBeforeAFlush(t *testing.T) {
	t.Parallel()
	const line = "deleted the files from before a flush early"
	// The log replaces its snapshot after the flush only if it has seen the size of the ballast. With maxmemory, that
	// size is published after every write, instead of periodically.
	s := startStandalone(t, "--appendonly", "yes", "--rdbcompression", "no", "--maxmemory", "100mb")
	s.snapshotBallast()
	s.order(s.addresses[0], "SET", "barrier", "1") // acknowledged only after the log has recorded the snapshot
	s.order(s.addresses[0], "FLUSHALL")
	s.await(func() bool { return s.keptSnapshots() > 0 }, "no snapshot is kept")
	assert.Equal(t, []int{0}, s.timesLogged(line))

	s.order(s.addresses[0], "CONFIG", "SET", "maxdisk", "8mb")
	s.await(func() bool { return s.timesLogged(line)[0] == 1 }, "the release is not logged")
	assert.Zero(t, s.keptSnapshots())
}
