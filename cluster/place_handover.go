package cluster

import (
	"time"

	"duva/cluster/peer"
	"duva/cluster/placement"
	"duva/raft"
)

// A replica that is removed never learns the outcome of its writes in flight, so their clients would get UNKNOWN.
// Therefore the leader first asks the node to release the replica: the node sends all further commands to the leader,
// and answers when those in flight have ended.

const (
	askRelease questionKind = "release" // stop using the replica of Group for clients

	// releaseTime is the time after which a node uses a released replica again, if that still exists. The leader
	// relies on an answer for half of this time.
	releaseTime = 6 * time.Second
)

// release is the state of a group's releases at one node.
type release struct {
	own      raft.ReplicaID // this node has released its replica
	ownUntil time.Duration
	other    raft.ReplicaID // this node leads, and has asked for the release of that replica
	until    time.Duration
}

// awaitsRelease reports whether a step has to wait for the release of a replica, and asks for it if so. The step
// proceeds after any end of the question, because a node that is slow or has an older release must not prevent it.
func (a *memberActor) awaitsRelease(g raft.Group, s placement.Step) bool {
	n, r := a.known[s.Node], &a.releases[g]
	switch {
	case s.Kind != placement.Remove || g == metaGroup:
		return false
	case n == nil || !n.linked || n.silence(a.now()) > silentAfter:
		return false
	case r.other == s.Replica && a.now() < r.until:
		return false
	}
	r.other, r.until = s.Replica, a.now()+releaseTime/2
	a.steps[g] = a.now() + askTime
	a.ask(n.address, question{Kind: askRelease, Group: g}, func(peer.Identity, answer, error) { a.steps[g] = 0 })
	return true
}

// release answers askRelease. Any goroutine may call done.
func (a *memberActor) release(g raft.Group, done func()) {
	r := &a.releases[g]
	r.own, r.ownUntil = a.reports[g].View.Self, a.now()+releaseTime
	a.publish()
	a.m.Node.AfterWrites(shardOf(g), done)
}

// usable reports whether clients may use this node's replica of a shard. They do not use a new one until it has caught
// up: they would have to wait for it, and a snapshot would hide the outcome of their writes.
func (a *memberActor) usable(shard int) bool {
	report, r := &a.reports[group(shard)], &a.releases[group(shard)]
	switch v := &report.View; {
	case v.Self == 0 || v.Installing || v.Role == raft.Halted || v.Odd:
		return false
	case v.Self == r.own && a.now() < r.ownUntil:
		return false
	}
	return votes(report) || a.catchUps[shard].current
}
