package raft

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAProposalIsOnlyAppendedInItsTerm(t *testing.T) {
	w := newWorld(t, plan{voters: 3, seed: 1})
	l := w.settled()
	propose := func(term Term, data string) Result {
		id := w.id(l, OfProposal)
		w.proposed[data] = id
		l.step(Input{Kind: InPropose, Propose: []Proposal{{ID: id, Data: []byte(data), Sum: crc32c([]byte(data)), Term: term}}})
		return w.wait(id).Result
	}
	require.Equal(t, NotExecuted, propose(l.m.term+1, "early"))
	require.Equal(t, Committed, propose(l.m.term, "in time"))
}

func TestALeaderMayAnnounceEachCommit(t *testing.T) {
	for _, announce := range []bool{false, true} {
		w := newWorld(t, plan{voters: 3, seed: 1, options: Options{Announce: announce}})
		w.latency = func(*node, *node, *Message) Time { return Millisecond }
		l, told := w.settled(), 0
		const entries = 10
		for i := range entries {
			w.commit(string(rune('a' + i)))
			w.run(2 * Millisecond)
			for _, f := range w.nodes {
				if f != l && f.m.commit == l.m.commit {
					told++
				}
			}
		}
		require.Equal(t, announce, told >= entries, "Announce is %v, and followers knew %d commits at once", announce, told)
	}
}
