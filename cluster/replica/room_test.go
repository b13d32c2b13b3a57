package replica

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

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
	long := strings.Repeat("x", 2*shortCommands)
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
	} {
		var m raft.Message
		for _, command := range tt.commands {
			m.Entries = append(m.Entries, raft.Entry{Kind: raft.Command, Data: []byte(command)})
		}
		d.room = tt.room
		assert.Equal(t, tt.want, d.hasRoomFor(&m), "case %d", i)
	}
}
