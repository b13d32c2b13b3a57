package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyShortMessagesFillAWideWindow(t *testing.T) {
	for bytes, want := range map[int]int{100: 8, 200 << 10: 2} {
		s := leaderOf(t, 2).commitAll()
		s.m.cfg.Window = 8
		var sent []Outgoing
		for id := range uint64(10) {
			proposal := Proposal{ID: id, Data: make([]byte, bytes)}
			sent = append(sent, s.keep(Input{Kind: InPropose, Propose: []Proposal{proposal}})...)
		}
		assert.Len(t, only(sent, MsgAppend), want, "entries of %d bytes", bytes)
	}
}
