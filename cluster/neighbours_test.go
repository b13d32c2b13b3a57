package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cache"
	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/peer"
	"duva/config"
	"duva/raft"
)

// keptLinks remembers the nodes to which connections are kept.
type keptLinks struct {
	peer.Links
	kept []peer.Address
}

// Keep implements peer.Links.
func (l *keptLinks) Keep(all []peer.Address) { l.kept = all }

// A node without a topology knows the others by the addresses at which it has joined. If one of them returns with a new address, it
// connects there, and not to the old address for ever.
func TestANodeWithoutTopologyFollowsNewAddresses(t *testing.T) { // cluster:N8
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	links := &keptLinks{}
	m := &Member{sys: sys, cfg: new(config.Config), links: &countedLinks{Links: links}}
	m.linked.Store(true)
	m.self.Store(&peer.Identity{Node: raft.NodeID{1}, Repl: [20]byte{9}})
	a := newMemberActor(m)
	other := raft.NodeID{2}
	a.connect([]peer.Address{{Node: other, Peer: "10.0.0.2:17000"}})
	a.greet(&peer.Identity{Node: other, Repl: [20]byte{9}, Life: 2, Peer: "10.0.1.2:17000"})
	a.keep()
	assert.Equal(t, []peer.Address{{Node: other, Peer: "10.0.1.2:17000"}}, links.kept)
}

func TestANodeMayBeGreetedWhileItsLinksOpen(t *testing.T) {
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	m := &Member{sys: sys, cfg: new(config.Config)}
	m.self.Store(&peer.Identity{Node: raft.NodeID{1}, Repl: [20]byte{9}})
	a, other, links := newMemberActor(m), raft.NodeID{2}, &keptLinks{}
	a.greet(&peer.Identity{Node: other, Repl: [20]byte{9}, Life: 2, Peer: "10.0.0.2:17000"})
	m.links = &countedLinks{Links: links}
	m.linked.Store(true)
	a.keep()
	assert.Equal(t, []peer.Address{{Node: other, Peer: "10.0.0.2:17000"}}, links.kept)
}

func TestAPulseCannotNameAGroupThatDoesNotExist(t *testing.T) {
	a, g := idleActor(t), groups.Of(cache.ShardNumbers)
	a.Receive(pulsed{raft.NodeID{2}, neighbours.Pulse{Claims: []groups.Claim{{Group: g, Term: 1, Highest: 1}}}})
	assert.False(t, a.groups.Has(g))
}
