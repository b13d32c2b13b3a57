package cluster

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/peer"
	"duva/raft"
)

func TestGatherHasAResponseForEachNode(t *testing.T) {
	nodes := []peer.Address{
		{Node: raft.NodeID{1}, Peer: "well"},
		{Node: raft.NodeID{2}},
		{Node: raft.NodeID{3}, Peer: "broken"},
		{Node: raft.NodeID{4}, Peer: "replaced"},
		{Peer: "anybody"},
	}
	asked := map[string]func(peer.Identity, answer, error){}
	ask := func(address string, _ question, then func(peer.Identity, answer, error)) { asked[address] = then }
	var got []response
	gather(ask, nodes, question{}, func(all []response) { got = append(got, all...) })
	assert.Len(t, asked, 4)

	first, stranger := peer.Identity{Node: raft.NodeID{1}}, peer.Identity{Node: raft.NodeID{9}}
	asked["anybody"](stranger, answer{Free: true}, nil)
	asked["replaced"](stranger, answer{}, nil)
	asked["broken"](peer.Identity{}, answer{}, io.EOF)
	assert.Empty(t, got, "one answer is missing")
	asked["well"](first, answer{Member: true}, nil)
	assert.Equal(t, []response{
		{to: nodes[0], from: first, Member: true},
		{to: nodes[1], err: errAbsent},
		{to: nodes[2], err: io.EOF},
		{to: nodes[3], from: stranger, err: errOtherNode},
		{to: nodes[4], from: stranger, Free: true},
	}, got)
}

func TestGatherEndsAtOnceIfNobodyIsAsked(t *testing.T) {
	for _, nodes := range [][]peer.Address{nil, {{Node: raft.NodeID{1}}}} {
		calls := 0
		gather(nil, nodes, question{}, func([]response) { calls++ })
		assert.Equal(t, 1, calls)
	}
}
