package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/member/neighbours"
	"duva/raft"
)

var nodeB, nodeC = groupstest.B, groupstest.C

// observer is node A, in a cluster whose shards B leads at first.
type observer struct {
	*groupstest.Node
	announcer Announcer
	nodes     neighbours.Table
	alive     []raft.NodeID // the nodes that send pulses
	leaders   []raft.NodeID // by shard; zero: nobody claims it
	term      raft.Term
}

func newObserver(shards int) *observer {
	o := &observer{Node: groupstest.NewNode(shards), alive: []raft.NodeID{nodeB, nodeC}}
	o.nodes.Connected(nodeB)
	o.nodes.Connected(nodeC)
	o.leaders = make([]raft.NodeID, shards)
	for shard := range shards {
		o.Reports[groups.Of(shard)].View = raft.View{Self: 1, Role: raft.Follower}
	}
	return o
}

// elect makes a node the leader of all shards.
func (o *observer) elect(id raft.NodeID) {
	o.term++
	for shard := range o.leaders {
		o.leaders[shard] = id
	}
}

// run lets time pass in beats, and returns the changes.
func (o *observer) run(d time.Duration) (all []Change) {
	for end := o.Now + d; o.Now < end; {
		o.Now += 50 * time.Millisecond
		for _, id := range o.alive {
			o.nodes.Hear(o.Facts(), id, new(neighbours.Pulse))
		}
		for shard, id := range o.leaders {
			if id != (raft.NodeID{}) {
				o.Table.Hear(id, &groups.Claim{Group: groups.Of(shard), Term: o.term}, 1, 0, o.Now)
			}
		}
		for _, c := range o.announcer.Observe(o.Facts(), &o.nodes) {
			c.since = 0
			all = append(all, c)
		}
	}
	return all
}

func ledByB(t *testing.T, shards int) *observer {
	o := newObserver(shards)
	o.elect(nodeB)
	assert.Equal(t, []ChangeKind{Elected}, kinds(o.run(time.Minute)))
	return o
}

func kinds(changes []Change) (all []ChangeKind) {
	for _, c := range changes {
		all = append(all, c.Kind)
	}
	return all
}

func TestAFailoverIsAnnouncedOnceAndWithoutDelay(t *testing.T) {
	for _, killed := range []bool{true, false} { // a frozen leader keeps its connections
		o := ledByB(t, 3)
		o.alive = []raft.NodeID{nodeC}
		o.elect(raft.NodeID{})
		if killed {
			o.nodes.Disconnected(nodeB)
		}
		assert.Empty(t, o.run(500*time.Millisecond))
		o.elect(nodeC)
		want := Change{Kind: FailedOver, Shards: []int{0, 1, 2}, Leader: nodeC, Previous: nodeB,
			Duration: 550 * time.Millisecond}
		assert.Equal(t, []Change{want}, o.run(time.Millisecond))
		assert.Empty(t, o.run(time.Minute))
	}
}

// An election can end before the claims of a frozen leader have expired, so that the shard never looks leaderless.
func TestAFastElectionIsAFailoverToo(t *testing.T) {
	o := ledByB(t, 1)
	o.alive = []raft.NodeID{nodeC}
	o.elect(raft.NodeID{})
	assert.Empty(t, o.run(electionTime))
	o.elect(nodeC)
	assert.Equal(t, []ChangeKind{FailedOver}, kinds(o.run(time.Minute)))
}

func TestTransfersAreNotFailoversAndShareALine(t *testing.T) {
	o := ledByB(t, 3)
	o.term++
	o.leaders[0] = nodeC
	assert.Empty(t, o.run(100*time.Millisecond))
	o.leaders[2] = nodeC
	want := Change{Kind: Transferred, Shards: []int{0, 2}, Leader: nodeC, Previous: nodeB}
	assert.Equal(t, []Change{want}, o.run(time.Minute))
}

func TestALostQuorumIsAnnouncedOnceAndNamesTheSilentNodes(t *testing.T) {
	o := ledByB(t, 2)
	o.alive = nil
	o.elect(raft.NodeID{})
	assert.Equal(t, []Change{
		{Kind: LeaderLost, Shards: []int{0, 1}, Previous: nodeB, Duration: longGap},
		{Kind: QuorumLost, Shards: []int{0, 1}, Unreachable: []raft.NodeID{nodeB, nodeC}, Duration: quorumTime},
	}, o.run(time.Minute))

	o.alive = []raft.NodeID{nodeB}
	o.elect(nodeB)
	assert.Equal(t, []ChangeKind{QuorumRestored, Elected}, kinds(o.run(time.Minute)))
}

func TestALongElectionAmongAMajorityIsNoLostQuorum(t *testing.T) {
	o := ledByB(t, 1)
	o.alive = []raft.NodeID{nodeC}
	o.elect(raft.NodeID{})
	assert.Equal(t, []ChangeKind{LeaderLost}, kinds(o.run(time.Minute)))
}

func TestANodeThatStartsFirstWaitsBeforeItReportsALostQuorum(t *testing.T) {
	o := newObserver(1)
	o.alive = nil
	assert.Empty(t, o.run(startupTime))
	assert.Equal(t, []ChangeKind{QuorumLost}, kinds(o.run(time.Minute)))
}

func TestAPausedNodeDoesNotBlameTheOthers(t *testing.T) {
	o := ledByB(t, 1)
	o.Now += time.Minute
	o.alive = []raft.NodeID{nodeC}
	o.elect(nodeC)
	assert.Equal(t, []ChangeKind{Paused, Elected}, kinds(o.run(time.Minute)))
}

func TestAFullSyncIsAnnouncedOnceEvenIfItRestarts(t *testing.T) {
	o := ledByB(t, 1)
	r := &o.Reports[groups.Of(0)]
	r.FullSync = 100
	assert.Equal(t, []Change{{Kind: FullSyncStarted, Shards: []int{0}, Leader: nodeB}}, o.run(time.Second))
	r.FullSync = 200
	assert.Empty(t, o.run(time.Second))
	r.View.Applied, r.View.Installing = 200, true
	assert.Empty(t, o.run(time.Second))
	r.View.Installing = false
	want := Change{Kind: FullSyncFinished, Shards: []int{0}, Leader: nodeB, Duration: 3 * time.Second}
	assert.Equal(t, []Change{want}, o.run(time.Minute))
}
