package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestSlowEntriesCauseASnapshotThatCostsATenthOfTheirTime(t *testing.T) {
	for _, tt := range []struct {
		groups         int
		snapshot, want time.Duration
	}{
		{1, time.Millisecond, 5 * time.Second},
		{10, time.Millisecond, 500 * time.Millisecond},
		{1000, time.Millisecond, 250 * time.Millisecond},
		{1, 3 * time.Second, 30 * time.Second},
	} {
		e := replayCost{entries: time.Second}
		e.begin(7)
		e.hear(&raft.SnapEvent{Kind: raft.SnapTaken}, 7+raft.Time(tt.snapshot))
		for range 2 { // the snapshot may fail to begin
			assert.False(t, e.add(tt.want-1, tt.groups), tt)
			assert.True(t, e.add(1, tt.groups), tt)
		}
	}
}

// slowState takes a second for each span, and counts its snapshots.
type slowState struct {
	StateMachine
	cuts int
}

func (*slowState) Spent() time.Duration { return time.Second }

func (s *slowState) Cut(to func(Part, func())) {
	s.cuts++
	s.StateMachine.Cut(to)
}

func TestAGroupWithFewSlowEntriesTakesSnapshots(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	g := b.host.driver.groups[0]
	state := &slowState{StateMachine: g.state}
	g.state = state
	for i := range uint64(12) {
		b.propose(0, i)
		b.w.RunFor(200 * time.Millisecond)
	}
	assert.Equal(t, 2, state.cuts)
}
