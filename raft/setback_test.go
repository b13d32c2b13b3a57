package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPeerThatRefusesWhatItAcknowledgedBeforeItsRestartIsLost(t *testing.T) {
	for restarts, want := range []bool{false, true} { // without a restart the refusal is only late
		w := newThriftyWorld(t, false)
		w.write(3)
		m := w.l.m
		p := m.peer(w.first.m.self)
		m.Step(m.now, &Input{Kind: InReceive, Receive: Message{
			Kind: MsgAppendResp, Fence: m.fence, From: p.id, To: m.self, Node: p.node, Term: m.term,
			Life: p.life + uint64(restarts), Prev: p.match, Match: p.match, Runs: []Run{{Term: m.term - 1}},
		}}, new(Output))
		assert.Equal(t, want, p.lost)
	}
}
