package replicatest_test

import (
	"testing"
	"time"

	"duva/cluster/replica/replicatest"
)

// labels are events that random runs must reach, each with some seed.
var labels = []string{
	"leader elected", "leadership handed over", "log truncated", "log begun anew", "replica dropped", "floor moved", "snapshot taken", "snapshot installed",
	"a follower has a lease",
	"membership changed", "change committed", "informed by the topology", "state shown under a lease", "unknown outcome", "client gone", "message doubled",
	"old messages again", "killed", "power cut", "power cut under a weak policy", "blackout", "power cut in the middle of an operation", "torn flush", "disk error", "disk full", "empty disk",
	"scan compared", "history judged", "entries deleted", "step of another group", "ambush: leader", "ambush: vote", "ambush: first commit",
	"ambush: snapshot", "ambush: truncation", "bit flipped", "damage found", "end of the log damaged",
	"message lost with its connection", "narrow link full", "actor paused", "early timer", "late timer", "disk error: read", "read gone astray", "write gone astray",
	"late answers: log", "late answers: snapshotter", "late answers: state", "two faults at a time",
	"roll call",
}

// TestSimulatedGroupsKeepTheirPromises runs a world for each of -sim.seeds seeds. The worlds check most invariants of
// raft/README.md.
func TestSimulatedGroupsKeepTheirPromises(t *testing.T) { // seed:V1, seed:X16
	began := time.Now()
	tally := replicatest.Run(t, replicatest.DrawPlan, labels)
	d := time.Since(began).Seconds()
	t.Logf("%+v; %.0f events/s, %.0f simulated s per s, %.0f operations/s", tally, float64(tally.Events)/d, tally.Virtual.Seconds()/d, float64(tally.Operations)/d)
}
