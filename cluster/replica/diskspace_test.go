package replica

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// flushable is a state machine that the command "flush" empties.
type flushable struct{ discard }

func (flushable) Effect(data []byte) Effect {
	if string(data) == "flush" {
		return Empties
	}
	return Deletes
}

func TestAFollowerKeepsItsLastBlocksForAnEntryThatEmptiesTheState(t *testing.T) { // raft:D9
	d := newBenchWith(t, 1, 3, func(opt *benchOptions) { opt.Ports.State = func(raft.Group) StateMachine { return flushable{} } }).host.driver
	long := strings.Repeat("x", 2*shortCommandBytes)
	for i, tt := range []struct {
		room     allowance
		commands []string
		want     bool
	}{
		{allowance{follow: 4000, last: 8000}, []string{"del"}, true},
		{allowance{follow: 4000, last: 8000}, []string{long}, false},
		{allowance{last: 4000}, []string{"del"}, false},
		{allowance{last: 4000}, []string{"flush"}, true},
		{allowance{last: 4000}, []string{long, "flush"}, true},
		{allowance{}, []string{"flush"}, false},
		{allowance{last: 4000}, []string{"del", "noop"}, true},
		{allowance{last: 4000}, []string{long, "noop"}, true},
		{allowance{last: 1000}, []string{long, "noop"}, false},
	} {
		var m raft.Message
		for _, command := range tt.commands {
			e := raft.Entry{Kind: raft.Command, Data: []byte(command)}
			if command == "noop" {
				e = raft.Entry{Kind: raft.Noop}
			}
			m.Entries = append(m.Entries, e)
		}
		d.room = tt.room
		assert.Equal(t, tt.want, d.hasRoomFor(&m), "case %d", i)
	}
}

// A batch that needs a sync, such as that of a new group, moves to a worker. A tick may come before its flush.
func TestABatchThatWaitsForAWorkerIsNoFullDisk(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	log, _, err := Open(disk, persist.Options{New: persist.Identity{Node: raft.NodeID{1}}, SegmentBytes: 64 << 10})
	require.NoError(t, err)
	a := &logActor{host: newBench(t, 1, 1).host, log: log, batch: new(batch)}
	assert.False(t, a.allow().full)
	a.noSpace = true
	assert.True(t, a.allow().full)
}
