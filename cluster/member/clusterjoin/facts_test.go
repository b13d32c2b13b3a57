package clusterjoin

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestMeetNeverMovesANodeWithKeys(t *testing.T) {
	for written, want := range map[bool]Order{false: Move, true: Refuse} {
		f := Facts{Self: Process{Repl: Cluster{1}}, Members: 1, Listed: true, Written: written}
		order, _ := f.Meet(&Contact{From: Process{Repl: Cluster{2}}})
		assert.Equal(t, want, order)
	}
}

func TestOnlyAMemberWithARecentTopologyProvesARemoval(t *testing.T) {
	self, other := Address{Node: raft.NodeID{1}}, Address{Node: raft.NodeID{2}}
	f := Facts{Self: Process{Node: self.Node, Repl: Cluster{1}}}
	witness := Contact{From: Process{Repl: Cluster{1}}, Member: true, Led: true, Members: []Address{other}}
	assert.False(t, f.RemovedBy(nil))
	assert.True(t, f.RemovedBy([]Contact{witness}))

	for name, spoil := range map[string]func(*Contact){
		"silent":           func(c *Contact) { c.Err = io.EOF },
		"foreign":          func(c *Contact) { c.From.Repl = Cluster{2} },
		"without a leader": func(c *Contact) { c.Led = false },
		"removed itself":   func(c *Contact) { c.Removed = true },
		"without topology": func(c *Contact) { c.Members = nil },
	} {
		c := witness
		spoil(&c)
		assert.False(t, f.RemovedBy([]Contact{c}), name)
		assert.True(t, f.RemovedBy([]Contact{c, witness}), name)
	}

	lister := witness
	lister.Members = []Address{other, self}
	assert.False(t, f.RemovedBy([]Contact{witness, lister}))
	lister.Led = false
	assert.True(t, f.RemovedBy([]Contact{witness, lister}))
}
