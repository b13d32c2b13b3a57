package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAGroupSurvivesIfAReplicaCanBeElected(t *testing.T) {
	voter := func(self ReplicaID, last Index, voters ...ReplicaID) Standing {
		return Standing{Self: self, Campaigns: true, LastTerm: 1, Last: last, Voters: voters}
	}
	learner := Standing{Self: 9, LastTerm: 1, Last: 7, Voters: []ReplicaID{1, 2, 3}}
	for _, tt := range []struct {
		name string
		all  []Standing
		want bool
	}{
		{"no replica", []Standing{{}, {}}, false},
		{"the only voter", []Standing{voter(1, 5, 1)}, true},
		{"two of three", []Standing{voter(1, 5, 1, 2, 3), {}, voter(3, 6, 1, 2, 3)}, true},
		{"one of three, and a learner", []Standing{voter(1, 5, 1, 2, 3), learner}, false},
		{"two of three, behind a learner", []Standing{voter(1, 5, 1, 2, 3), voter(2, 5, 1, 2, 3), learner}, true},
		{"a majority only for the older log", []Standing{voter(1, 5, 1, 2, 3), voter(2, 6, 1, 2, 3, 4)}, false},
		{"a majority only for the newer log", []Standing{voter(1, 5, 1, 2, 3, 4), voter(2, 6, 1, 2, 3)}, true},
	} {
		assert.Equal(t, tt.want, CanElect(tt.all), tt.name)
	}
}

func TestARestartDropsTheReplicaAndRaisesTheTerm(t *testing.T) {
	node := NodeID{1}
	m := New(Options{Volatile: true}, Boot{Node: node, Life: 1})
	var out Output
	restart := func(branch uint32, founders ...NodeID) {
		m.Step(0, &Input{Kind: InRestart, Restart: &Restart{branch, founders}}, &out)
	}
	restart(1, node)
	m.Step(1000*Millisecond, &Input{}, &out)
	m.Step(0, &Input{Kind: InPropose, Propose: []Proposal{{ID: 7, Data: []byte("x")}}}, &out)
	assert.Nil(t, out.Save, "a volatile replica saves no entry")
	assert.Equal(t, Index(2), out.Apply.To, "the entry is committed in the same step")
	first := out.View.Term

	restart(1, node)
	assert.Equal(t, Leader, out.View.Role, "a repeated restart does nothing")
	restart(2)
	assert.True(t, out.Save.Drop)
	assert.Equal(t, []Outcome{{ID: 7, Of: OfProposal, Result: Unknown, Leader: 1, Node: node}}, out.Done)
	assert.Equal(t, Standing{Branch: 2}, m.Standing())

	restart(3, NodeID{2}, node, NodeID{3})
	assert.Equal(t, Standing{Branch: 3, Self: 2, Campaigns: true, Voters: []ReplicaID{1, 2, 3}}, m.Standing())
	assert.Greater(t, out.View.Term, first)
	assert.Equal(t, uint32(3), BranchOf(out.View.Term))
}
