package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

// benchWithReplay returns a leader that has a snapshot and a later entry, which have taken these times.
func benchWithReplay(t *testing.T, snapshot, entries time.Duration) (*bench, *group) {
	b := newBench(t, 1, 1)
	b.leads()
	b.host.Snapshot(0)
	b.w.RunFor(100 * time.Millisecond)
	b.propose(0, 1)
	b.w.RunFor(100 * time.Millisecond)
	g := b.host.driver.groups[0]
	g.replayCost.snapshot, g.replayCost.entries = snapshot, entries
	return b, g
}

func TestAStopTakesASnapshotOnlyIfThatSavesTime(t *testing.T) {
	for _, tt := range []struct {
		snapshot, entries time.Duration
		want              bool
	}{
		{time.Second, 2 * time.Second, true},
		{2 * time.Second, time.Second, false},
		{0, time.Millisecond, false},
		{6 * time.Second, 20 * time.Second, false},
	} {
		b, g := benchWithReplay(t, tt.snapshot, tt.entries)
		last, ended := g.view.Commit, false
		b.host.PrepareRestart(5*time.Second, func() { b.host.End("test", func(error) { ended = true }) })
		require.True(t, b.w.RunUntil(func() bool { return ended }, time.Second), tt)
		b.again(1, 1)
		b.leads()
		b.w.RunFor(100 * time.Millisecond)
		assert.Equal(t, tt.want, b.host.driver.groups[0].view.Floor == last, tt)
		assert.Equal(t, []string{"command 1"}, b.states[0].all)
	}
}

// endlessState never ends a cut.
type endlessState struct{ StateMachine }

func (endlessState) Cut(to func(Part, func())) { to(Part{Data: []byte("[")}, func() {}) }

func TestAStopAbandonsASnapshotThatTakesTooLong(t *testing.T) {
	b, g := benchWithReplay(t, 0, time.Second)
	g.state = endlessState{g.state}
	ended := false
	b.host.PrepareRestart(5*time.Second, func() { b.host.End("test", func(error) { ended = true }) })
	require.False(t, b.w.RunUntil(func() bool { return ended }, 4900*time.Millisecond))
	running, _ := b.host.Rewriting()
	assert.True(t, running, "INFO also shows a snapshot that no client has asked for")
	require.True(t, b.w.RunUntil(func() bool { return ended }, 200*time.Millisecond))
	b.again(1, 1)
	b.w.RunFor(time.Second)
	assert.Equal(t, []string{"command 1"}, b.states[0].all)
}

func (b *bench) addLearner(g *group) {
	b.host.Change(g.id, raft.Change{ID: 99, Base: g.view.Version, Kind: raft.AddLearner, Node: raft.NodeID{2}})
	b.w.RunFor(100 * time.Millisecond)
	require.True(b.t, slices.ContainsFunc(b.sent, func(m raft.Message) bool { return m.Kind == raft.MsgAppend }))
}

func TestASnapshotPrecedesANewReplicaOnlyIfThatSavesTime(t *testing.T) {
	for entries, want := range map[time.Duration]bool{time.Second / 4: false, time.Second / 2: true} {
		b, g := benchWithReplay(t, time.Second, entries)
		last := g.view.Commit
		b.addLearner(g)
		assert.Equal(t, want, g.view.Floor >= last, entries)
	}
}

func TestALeaderKeepsALongLogOnlyForAPeerThatLags(t *testing.T) {
	b, g := benchWithReplay(t, 0, 0)
	b.w.RunFor(time.Second)
	b.host.logUsage()
	now := g.driver.stepped
	for member, want := range map[raft.MemberStatus]bool{
		{Match: 8, Caught: true, Heard: now}: false,
		{Match: 8, Caught: true}:             true,
		{Match: 8, Heard: now}:               true,
		{Match: 8, Lost: true}:               false,
	} {
		b.host.noteLaggards(&Report{View: raft.View{Commit: 9}, Members: []raft.MemberStatus{member}})
		assert.Equal(t, want, b.host.logUsage().PeerLags, "%+v", member)
	}
	b.addLearner(g)
	g.driver.reports()
	assert.True(t, b.host.logUsage().PeerLags)
}
