package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/view"
	"duva/cluster/origin"
	"duva/cluster/origin/driver/lookups"
	"duva/cluster/topology"
	"duva/raft"
)

// hearingOrigin counts the results of other nodes.
type hearingOrigin struct {
	origin.Origin
	heard int
}

func (*hearingOrigin) ShareLookups(lookups.Peers)      {}
func (o *hearingOrigin) ReceiveLookup(*lookups.Result) { o.heard++ }

func TestOnlyMembersShareLookups(t *testing.T) {
	m, o, member := new(Member), new(hearingOrigin), raft.NodeID{1}
	m.ports.Node.Origins = []origin.Origin{o}
	m.linked.Store(true)
	v := new(view.View)
	v.Topology = &topology.Topology{Members: []topology.Member{{ID: member}}}
	m.view.Store(v)
	frame := new(lookups.Result).Frame()
	m.hearLookup(raft.NodeID{2}, frame)
	assert.Zero(t, o.heard)
	m.hearLookup(member, frame)
	assert.Equal(t, 1, o.heard)
}
