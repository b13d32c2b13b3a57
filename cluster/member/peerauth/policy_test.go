package peerauth

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/peer"
	"duva/cluster/topology"
)

func TestADemandIsProposedOnlyIfItShutsOutNoMember(t *testing.T) {
	p := &Policy{TLS: true}
	proposed := func(links ...peer.Connection) []string {
		c := Cluster{groupstest.A, groupstest.NewNode(1).Topology, func() []peer.Connection { return links }}
		return sliceutil.Map(p.Changes(c, new(topology.Texts)), func(c topology.TextChange) string { return c.Name })
	}
	b := peer.Connection{To: true, Node: groupstest.B, Encrypted: true}
	c := peer.Connection{To: true, Node: groupstest.C}
	assert.Empty(t, proposed(b))
	assert.Equal(t, []string{keyText}, proposed(b, c))
	c.Encrypted = true
	assert.Equal(t, []string{keyText, tlsText}, proposed(b, c))
}
