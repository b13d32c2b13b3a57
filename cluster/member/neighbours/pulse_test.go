package neighbours

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/member/groups"
	"duva/raft"
)

var examples = []Pulse{{}, {Clock: 5, Version: 1 << 40, Slow: true, Claims: []groups.Claim{
	{Group: 1, Term: 2, Highest: 3, Yours: 4},
	{Group: 257, Term: 1 << 50, Highest: 1 << 60, Members: []raft.Member{
		{Replica: 7, Node: raft.NodeID{1}, Voter: true}, {Replica: 8},
	}},
}}}

func TestPulsesAreReadAsWritten(t *testing.T) {
	for _, p := range examples {
		b := p.Encode()
		got, err := ParsePulse(b)
		require.NoError(t, err)
		assert.Equal(t, p, got)
		_, err = ParsePulse(append(b, 0))
		assert.Error(t, err)
		_, err = ParsePulse(b[:len(b)-1])
		assert.Error(t, err)
	}
}

// Nodes of earlier releases read the same bytes.
func TestThePulseKeepsItsFormat(t *testing.T) {
	p := Pulse{Cluster: [20]byte{1}, Clock: 2, Version: 3, Slow: true, Offset: 4, Origins: 5, Claims: []groups.Claim{{
		Group: 6, Term: 7, Highest: 8, Yours: 9,
		Members: []raft.Member{{Replica: 10, Node: raft.NodeID{11}, Voter: true}},
	}}}
	want := []byte{
		0: 1, 20: 2, 28: 3, 35: 0x80, 36: 4, 44: 5,
		48: 6, 52: 7, 60: 8, 68: 9, 76: 1,
		77: 10, 85: 11, 105: 1,
	}
	assert.Equal(t, want, p.Encode())
}
