package cluster

import (
	"sync"
	"time"

	"duva/actor"
	"duva/cluster/member/moves"
	"duva/cluster/peer"
	"duva/raft"
)

// leaveTime is the longest time for which a stopping process waits until other nodes lead its groups.
const leaveTime = time.Second

// passPeriod is the time between the transfers of two groups. Most transfers are complete by then.
const passPeriod = 20 * time.Millisecond

// askStops tells that the asking node has begun to stop: see "Stops" in package moves. Nodes of earlier releases refuse it.
const askStops questionKind = "stops"

// leave asks the member actor to transfer the leadership of all groups. done is called when clients know the next leaders,
// but no later than storesTime, leaveTime and the setting shutdown-delay allow.
type leave struct{ done func() }

func (leave) toMember() {}

// Leave transfers the leadership of all groups to other nodes, so that clients notice no more than a redirect when the
// process ends. The node stays a member. Leave must not be called in a turn of an actor.
func (m *Member) Leave() { m.await(m.BeginLeave) }

// BeginLeave is Leave for a caller that cannot block. done is called in a turn of an actor.
func (m *Member) BeginLeave(done func()) { m.certainly(leave{done}) }

// prepareRestart is node.Ports.PrepareRestart. The node hands over its groups first, because the syncs of its snapshots
// can stall the log of a slow disk, and with it the writes of each group that it leads.
func (m *Member) prepareRestart(limit time.Duration, done func()) {
	snapshot := func() { m.logs.prepareRestart(limit, done) }
	m.certainly(answered{func(a *memberActor) {
		if a.belowFloor() { // with a new snapshot, a node that was upgraded by mistake could not go back
			a.handOver(done)
			return
		}
		a.handOver(snapshot)
	}})
}

// await begins some work, and blocks until that has called done.
func (m *Member) await(begin func(done func())) {
	var join actor.Join
	join.Bind(m.sys)
	join.Add(1)
	begin(join.Done)
	join.Wait()
}

// flushMessages calls done when the other nodes have the messages of this node's clients. It gives up after leaveTime,
// because a script may keep the node actor waiting.
func (m *Member) flushMessages(done func()) {
	done = sync.OnceFunc(done)
	m.Node.FlushMessages(done)
	actor.After(m.sys, leaveTime, m.ref, memberMessage(answered{func(*memberActor) { done() }}))
}

// leaveAll calls done when other nodes lead all groups and this node has redirected its clients for the shutdown-delay.
// The delay counts from the handover, so it overlaps with the last snapshots.
func (a *memberActor) leaveAll(done func()) {
	a.handOver(func() {
		if len(a.topo.Members) < 2 {
			done()
			return
		}
		left := a.life.handedOverAt + a.m.Node.Config().ShutdownDelay - a.now()
		a.later(max(0, left), func(*memberActor) { done() })
	})
}

// handOver transfers the leadership of all groups, unless that has happened already, and then calls done.
func (a *memberActor) handOver(done func()) {
	if a.life.handedOver {
		done()
		return
	}
	a.life.leaving = true
	a.publish() // the node is no longer ready
	if len(a.topo.Present()) > 1 {
		for _, address := range a.routes.Peers {
			a.ask(address, question{Kind: askStops}, func(peer.Identity, answer, error) {})
		}
	}
	a.passLeads(moves.Transferable(a.known()), 0, done)
}

// keepLeaving runs at each beat of a stopping node. It keeps other leaders from handing their groups to this node. It
// also passes on one group that is still here, because its transfer has failed or this node has won an election.
func (a *memberActor) keepLeaving() {
	host, led := a.m.logs.host.Load(), moves.Transferable(a.known())
	host.Peer(raft.PeerEvent{Kind: raft.PeerStops, Node: a.self()})
	if len(led) > 0 && len(a.pausing) == 0 {
		a.passOn(led[a.beats%len(led)])
	}
}

// passLeads transfers the leadership of the groups one after the other, beginning with number i. If all transfers began
// together, each of them would take much longer.
func (a *memberActor) passLeads(led []raft.Group, i int, done func()) {
	host := a.m.logs.host.Load()
	if host == nil || i == len(led) {
		begun := func() bool { return len(a.pausing) == 0 }
		a.when(begun, a.now()+storesTime, func() { a.whenLeft(led, a.now()+leaveTime/2, done) })
		return
	}
	a.passOn(led[i])
	a.later(min(passPeriod, leaveTime/2/time.Duration(len(led))), func(a *memberActor) { a.passLeads(led, i+1, done) })
}

// passOn transfers the leadership of a group. After a failure, keepLeaving tries again.
func (a *memberActor) passOn(g raft.Group) {
	a.transfer(g, a.mover.Successor(a.known(), g), a.await(func(raft.Outcome) {}))
}

// whenLeft calls done when other nodes lead the groups. It does not wait for them after the time until.
func (a *memberActor) whenLeft(passed []raft.Group, until time.Duration, done func()) {
	for _, g := range passed {
		if next, known := a.known().Leader(g); (!known || next == a.self()) && a.now() < until {
			a.later(10*time.Millisecond, func(a *memberActor) { a.whenLeft(passed, until, done) })
			return
		}
	}
	a.life.handedOver = true
	a.life.handedOverAt = a.now()
	done()
}
