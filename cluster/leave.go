package cluster

import (
	"slices"
	"sync"
	"time"

	"duva/actor"
	"duva/cluster/placement"
	"duva/raft"
)

// leaveTime is the longest time for which a stopping process waits until other nodes lead its groups.
const leaveTime = time.Second

// passPeriod is the time between the transfers of two groups. Most transfers are complete by then.
const passPeriod = 20 * time.Millisecond

// leave asks the member actor to transfer the leadership of all groups. done is called when clients know the next leaders,
// but no later than storesTime, leaveTime and the setting shutdown-delay allow.
type leave struct{ done func() }

func (leave) toMember() {}

// Leave transfers the leadership of all groups to other nodes, so that clients notice no more than a redirect when the
// process ends. The node stays a member. Leave must not be called in a turn of an actor.
func (m *Member) Leave() { m.await(m.BeginLeave) }

// BeginLeave is Leave for a caller that cannot block. done is called in a turn of an actor.
func (m *Member) BeginLeave(done func()) { m.certainly(leave{done}) }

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

// leaveAll begins to transfer the leadership of all groups.
func (a *memberActor) leaveAll(done func()) {
	a.leaving = true
	a.publish() // the node is no longer ready
	a.passLeads(a.passable(), 0, done)
}

// passable returns the groups that this node leads, and that have other voters.
func (a *memberActor) passable() (led []raft.Group) {
	for i := range a.reports {
		r := &a.reports[i]
		others := slices.ContainsFunc(r.Config.Members, func(m raft.Member) bool { return m.Voter && m.Node != a.self() })
		if others && r.View.Role == raft.Leader && !a.shown.HasSplit(shardOf(r.Group)) {
			led = append(led, r.Group)
		}
	}
	return led
}

// keepLeaving runs at each beat of a stopping node. It keeps other leaders from handing their groups to this node. It
// also passes on one group that is still here, because its transfer has failed or this node has won an election.
func (a *memberActor) keepLeaving() {
	host, led := a.m.logs.host.Load(), a.passable()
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

// passOn transfers the leadership of a group. One of several shards goes to its placement.Heir. Any other group, and a
// shard without an heir, goes to the voter with the longest log. After a failure, keepLeaving tries again.
func (a *memberActor) passOn(g raft.Group) {
	var heir raft.ReplicaID
	if present := a.shown.Present(); g != metaGroup && len(present) > 1 {
		shares := map[raft.NodeID]int{}
		for _, s := range present {
			leader, _ := a.leaders.of(group(s), a.now())
			shares[leader]++
		}
		seen, r := &a.groups[g], &a.reports[g]
		seen.Observe(raft.Time(a.now()), r.View.Self, seen.Want, r.Members) // a restarted node may just have caught up
		heir = placement.Heir(seen, shares).Replica
	}
	a.transfer(g, heir, a.await(func(raft.Outcome) {}))
}

// whenLeft calls done when other nodes lead the groups and this node has redirected its clients for some time. It does not
// wait for the other nodes after the time until.
func (a *memberActor) whenLeft(passed []raft.Group, until time.Duration, done func()) {
	for _, g := range passed {
		if next, known := a.leaders.of(g, a.now()); (!known || next == a.self()) && a.now() < until {
			a.later(10*time.Millisecond, func(a *memberActor) { a.whenLeft(passed, until, done) })
			return
		}
	}
	if len(a.topo.Members) < 2 {
		done()
		return
	}
	a.later(a.m.Node.Config().ShutdownDelay, func(*memberActor) { done() })
}
