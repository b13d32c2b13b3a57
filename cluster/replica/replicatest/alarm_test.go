package replicatest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/cluster/replica/replicatest"
	"duva/persist"
)

// sabotaged returns a plan with power cuts, three voters and a fault that no group can survive.
func sabotaged(seed uint64, s replicatest.Sabotage) replicatest.Plan {
	p := replicatest.DrawPlan(seed)
	p.Nodes, p.Voters, p.Groups = 4, 3, 1
	p.Keys, p.Rate, p.Padding = 2, 200, 0
	p.Fsync = persist.FsyncAlways
	p.Duration = 2 * time.Second
	p.Sabotage = s
	switch s {
	case replicatest.SabotageLease:
		p.Raft.Lease = true
	case replicatest.SabotageTail:
		p.Raft.TailBytes = 100
	case replicatest.SabotageLag:
		p.Fsync = persist.FsyncEverySec
	case replicatest.SabotageStep:
		p.Groups = 3
	}
	p.Faults.Events = slices.DeleteFunc(p.Faults.Events, func(f replicatest.Fault) bool { return f.At > p.Duration })
	return p
}

func TestEachSabotageFailsItsCheck(t *testing.T) {
	simtest.Slow(t)
	for _, tt := range []struct {
		sabotage replicatest.Sabotage
		kinds    []string // the failure must have one of these
	}{
		{replicatest.SabotageDisk, []string{"fails raft:I28"}},
		{replicatest.SabotageState, []string{"fails raft:I16", "fails "}}, // or the replicas notice the difference and halt
		{replicatest.SabotageRead, []string{"fails "}},                    // the check of histories
		{replicatest.SabotageAnswer, []string{"fails raft:I18"}},
		{replicatest.SabotageLease, []string{"fails raft:I13"}},
		{replicatest.SabotageSnapshot, []string{"fails raft:I17"}},
		{replicatest.SabotageTail, []string{"fails raft:I20"}},
		{replicatest.SabotageLog, []string{"fails raft:I30"}},
		{replicatest.SabotageReuse, []string{"fails raft:I29"}},
		{replicatest.SabotageDead, []string{"fails raft:I29"}},
		{replicatest.SabotageStep, []string{"fails raft:I27"}},
		{replicatest.SabotageLag, []string{"fails raft:I9"}},
		{replicatest.SabotageTwin, []string{"fails raft:I1", "fails raft:I3", "fails raft:I4", "fails raft:I5", "fails raft:I8", "fails raft:I10", "fails "}},
	} {
		kind := ""
		for seed := uint64(1); seed <= 60 && !slices.Contains(tt.kinds, kind); seed++ { // another check may notice the fault first
			kind = replicatest.RunPlan(sabotaged(seed, tt.sabotage), false).Kind()
		}
		assert.Contains(t, tt.kinds, kind, "sabotage %d", tt.sabotage)
	}
}

func TestShrinkFindsTheFewestFaults(t *testing.T) {
	simtest.Slow(t)
	for seed := uint64(1); seed <= 60; seed++ {
		w := replicatest.RunPlan(sabotaged(seed, replicatest.SabotageDisk), false)
		if w.Kind() == "" || len(w.Plan.Faults.Events) < 12 {
			continue
		}
		small := replicatest.Shrink(w)
		assert.Equal(t, w.Kind(), small.Kind())
		assert.LessOrEqual(t, len(small.Plan.Faults.Events), len(w.Plan.Faults.Events)/3, "of %d faults; two power cuts of one node suffice: %v", len(w.Plan.Faults.Events), small.Plan)
		return
	}
	assert.Fail(t, "no seed failed")
}
