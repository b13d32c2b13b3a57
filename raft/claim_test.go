package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyTheWitnessConfirmsAClaimAndOnlyInItsTerm(t *testing.T) {
	w := newThriftyWorld(t, false)
	claim, node, ok := w.l.m.Claim()
	require.True(t, ok)
	assert.Equal(t, w.first.m.node, node)
	assert.True(t, w.first.m.Confirms(claim))
	assert.False(t, w.spare.m.Confirms(claim))
	_, _, ok = w.first.m.Claim()
	assert.False(t, ok, "a follower makes a claim")

	w.isolate(w.l.i)
	w.run(2000 * Millisecond)
	require.Greater(t, w.first.m.term, claim.Term)
	assert.False(t, w.first.m.Confirms(claim))
}

func TestALeaderOfFourVotersMakesNoClaim(t *testing.T) {
	for voters, want := range map[int]bool{1: false, 2: true, 3: true, 4: false, 5: false} {
		w := newWorld(t, plan{voters: voters, seed: 1})
		leader := w.settled()
		w.run(2 * lateFor)
		_, _, ok := leader.m.Claim()
		assert.Equal(t, want, ok, "%d voters", voters)
	}
}
