//go:build processes

package release

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/internal/tests/releasetest"
	"duva/cluster/netio/porttest"
	"duva/resp/proctest"
)

// The node that a client writes to states the budget. Replicas of both releases must draw the same result from it.
func TestProcessesOfTwoReleasesStayEqualAtTheirCeiling(t *testing.T) {
	const refusesProducers = "b877204d"
	all := newServers(t, t.TempDir(), replicated.servers)
	start := func(s *server, program string) {
		s.run(proctest.Boot(t, tinyMachineBytes).Command(program), replicated.flags(all))
	}
	for _, s := range all {
		start(s, releasetest.Program(t, refusesProducers))
	}
	awaitReady(all...)
	upgraded, old := all[0], all[1]
	upgraded.stop(syscall.SIGTERM)
	start(upgraded, porttest.Program(t))
	awaitReady(all...)

	write := func(through *server, workers string) {
		through.attempt(atCeiling.writes)
		want := through.answers(atCeiling.questions)
		require.Contains(t, want, "ZCARD workers: :"+workers)
		for _, s := range all {
			require.Equal(t, want, s.answers(atCeiling.questions)) // each node reads its own replica
		}
	}
	write(old, "0")
	write(upgraded, "1")
}
