package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// withEntries returns a machine whose log has the commands a, c and d, and a configuration b, all durable.
func withEntries(opt Options, applied Index) *Machine {
	m := New(opt, Boot{})
	for i, kind := range []EntryKind{Command, ConfigEntry, Command, Command} {
		m.log.append(Entry{Index: Index(i + 1), Term: 1, Kind: kind, Data: []byte{'a' + byte(i)}})
	}
	m.out, m.applied, m.disk.tail = new(Output), applied, m.log.last
	return m
}

func TestOnlyAppliedCommandsThatLeaveTheMemoryAreUnused(t *testing.T) {
	m := withEntries(Options{}, 3)
	m.trim(4, m.Bytes()-1)
	assert.Equal(t, [][]byte{{'a'}}, m.out.Unused)
	m.trim(4, 0)
	assert.Equal(t, [][]byte{{'a'}, {'c'}}, m.out.Unused, "the state machine may be reading d")
	assert.Zero(t, m.Bytes())
}

func TestAHeartbeatLeavesTheNextBatchInMemory(t *testing.T) {
	for applied, want := range map[Index]bool{3: true, 4: false} {
		m := withEntries(Options{Lag: testLag}, applied)
		m.relax()
		_, kept := m.Entries(Span{From: 3, To: 4})
		assert.Equal(t, want, kept)
	}
}
