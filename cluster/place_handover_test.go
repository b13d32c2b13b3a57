package cluster

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
	"duva/raft"
)

// answeringLinks has the outcome of any question, by address.
type answeringLinks struct {
	peer.Links
	at map[string]response
}

func (l answeringLinks) Ask(address string, _ []byte, _ time.Duration, reply func(peer.Identity, []byte, error)) {
	r := l.at[address]
	reply(r.from, encode(r.answer), r.err)
}

func TestOnlyReplicasThatHaveAgreedTakePartInAHandover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := idleActor(t)
		links := answeringLinks{at: map[string]response{}}
		a.m.links, a.m.ref = &countedLinks{Links: links}, actor.Spawn[memberMessage](a.m.sys, "member", 16, a)
		var asked []raft.NodeID
		add := func(id, answering byte, ans answer, err error) {
			m := topology.Member{ID: raft.NodeID{id}, Peer: fmt.Sprint("node", id)}
			a.topo.Members, asked = append(a.topo.Members, m), append(asked, m.ID)
			links.at[m.Peer] = response{answer: ans, from: peer.Identity{Node: raft.NodeID{answering}}, err: err}
		}
		add(2, 2, answer{Member: true}, nil)
		add(3, 3, answer{Member: true, Refusal: "unknown question"}, nil)
		add(4, 4, answer{}, nil)
		add(5, 9, answer{Member: true}, nil)
		add(6, 6, answer{}, io.EOF)
		agreed := make(chan []raft.NodeID, 1)
		a.later(0, func(a *memberActor) {
			a.askReplicas(asked, question{Kind: askRecord}, func(nodes []raft.NodeID) { agreed <- nodes })
		})
		assert.Equal(t, []raft.NodeID{{2}}, <-agreed)
	})
}

// idleActor returns the actor of a node with one shard. It receives no messages.
func idleActor(t *testing.T) *memberActor {
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	m := &Member{sys: sys, cfg: &config.Config{Shards: 1}}
	m.self.Store(&peer.Identity{Node: raft.NodeID{1}})
	return newMemberActor(m)
}
