package clusterjoin

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestOneOfSeveralLoneNodesHasNoSuperior(t *testing.T) {
	join := []string{"a", "b", "c"}
	for written := range 1 << len(join) {
		var all []Facts
		for i, address := range join {
			self := Process{Node: raft.NodeID{byte(i + 1)}, Repl: Cluster{byte(i + 1)}, Peer: address}
			all = append(all, Facts{Self: self, Members: 1, Listed: true, Written: written>>i&1 == 1})
		}
		var ready []Facts
		for _, f := range all {
			worst := NoRival
			for _, o := range all {
				c := Contact{Peer: o.Self.Peer, From: o.Self, Member: true, Led: true, Free: o.Free(),
					Members: []Address{{Node: o.Self.Node, Peer: o.Self.Peer}}, Deployment: &DeploymentInfo{Join: join}}
				worst = max(worst, f.Rivalry(join, &c))
			}
			assert.GreaterOrEqual(t, worst, Separate)
			if worst != Superior {
				ready = append(ready, f)
			}
		}
		if assert.Len(t, ready, 1, "written: %b", written) {
			assert.Equal(t, written != 0, ready[0].Written)
		}
	}
}

func TestAnUnrelatedNodeTakesNoKeysOutOfService(t *testing.T) {
	c := Contact{Peer: "b", From: Process{Repl: Cluster{2}}, Member: true, Led: true, Members: make([]Address, 3)}
	f := Facts{Self: Process{Repl: Cluster{1}, Peer: "a"}, Members: 1, Listed: true}
	assert.Equal(t, Superior, f.Rivalry([]string{"b"}, &c), "an empty node")
	f.Written = true
	assert.Equal(t, Separate, f.Rivalry([]string{"b"}, &c))
	f.Members = 3
	assert.Equal(t, Stranger, f.Rivalry([]string{"b"}, &c))
}

func TestALoneNodeWithoutJoinIsASeparateCluster(t *testing.T) {
	c := Contact{Peer: "b", From: Process{Repl: Cluster{2}}, Member: true, Led: true, Members: make([]Address, 1),
		Deployment: &DeploymentInfo{}}
	f := Facts{Self: Process{Repl: Cluster{1}, Peer: "a"}, Members: 2, Listed: true}
	assert.Equal(t, Separate, f.Rivalry([]string{"a", "b", "c"}, &c))
	c.Members = make([]Address, 3)
	assert.Equal(t, Stranger, f.Rivalry([]string{"a", "b", "c"}, &c))
}

func TestANodeYieldsToOneWhoseJoinNamesOnlyItself(t *testing.T) {
	join := []string{"b"}
	c := Contact{Peer: "b", From: Process{Node: raft.NodeID{2}, Repl: Cluster{2}, Peer: "b"}, Member: true, Led: true,
		Members: make([]Address, 1), Deployment: &DeploymentInfo{Join: join}}
	f := Facts{Self: Process{Node: raft.NodeID{1}, Repl: Cluster{1}, Peer: "a"}, Members: 1, Listed: true, Written: true}
	assert.Equal(t, Superior, f.Rivalry(join, &c))
	c.Free = true
	assert.Equal(t, Separate, f.Rivalry(join, &c), "only this node has keys")
	c.Free, c.From.Peer = false, "c"
	assert.Equal(t, Separate, f.Rivalry(join, &c), "the name in join may stand for all nodes")
}
