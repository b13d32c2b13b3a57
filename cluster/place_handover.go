package cluster

import (
	"slices"
	"time"

	"duva/cluster/internal/lists"
	"duva/cluster/peer"
	"duva/cluster/placement"
	"duva/raft"
)

// Moving a leader or removing a replica would leave the clients with writes in flight without an outcome, so they would
// get UNKNOWN. This file prepares both steps: awaitsRelease precedes a removal, and transfer moves the lead.
//
// A replica that is removed never learns the outcome of its writes in flight. Therefore the leader first asks the node
// to release the replica: the node sends all further commands to the leader, and answers when those in flight have
// ended.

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

// storesTime limits the wait of a transfer for the writes that are on their way to origins. Then the transfer begins,
// and their clients may get UNKNOWN.
const storesTime = 5 * time.Second

// transfer passes the lead of a group to a replica; 0 means the one with the longest log. id is a result of await. If
// transfer returns false, no outcome follows.
func (a *memberActor) transfer(g raft.Group, to raft.ReplicaID, id uint64) bool {
	host, order := a.m.logs.host.Load(), raft.Transfer{ID: id, To: to}
	if g == metaGroup || !a.m.Node.WritesThrough() && a.m.Node.Handover() == nil {
		return host.Transfer(g, order)
	}
	begin := func(a *memberActor) {
		i := slices.Index(a.pausing, id)
		if i < 0 {
			return
		}
		a.pausing = slices.Delete(a.pausing, i, i+1)
		if host != a.m.logs.host.Load() || !host.Transfer(g, order) {
			a.m.certainly(ended{g, raft.Outcome{ID: id, Of: raft.OfTransfer, Result: raft.NotExecuted, Why: raft.Busy}})
		}
	}
	a.pausing = append(a.pausing, id)
	a.later(storesTime, begin)
	resume := func() {}
	a.proveFreshness(g, func() {
		if slices.Contains(a.pausing, id) {
			resume = a.m.Node.PauseOrigins(shardOf(g), func() { a.m.certainly(answered{begin}) })
		}
	})
	then := a.waiting[id]
	a.waiting[id] = func(o raft.Outcome) {
		if o.Result == raft.Committed || o.Why == raft.NotLeader { // the shard may not know yet that the lead has moved
			a.later(leadPeriod, func(*memberActor) { resume() })
		} else {
			resume()
		}
		then(o)
	}
	return true
}

// Before a transfer or a split, a leader shows the replicas that its followed keys are current, so that the next leader
// keeps them: see freshness.Handover. Nodes of earlier releases refuse both questions.
const (
	askRecord questionKind = "record" // record the notices for the Group under the Token
	askVouch  questionKind = "vouch"  // the lines with the patterns in Args have passed a barrier since then
)

// After these times a handover continues without the replicas or lines that are missing. Their keys are loaded again.
const (
	replicasTime = 500 * time.Millisecond
	proofTime    = 1500 * time.Millisecond
)

// proveFreshness prepares the replicas of a shard's group for its next leader. It calls then in any case, and at once
// if this node follows no origin.
func (a *memberActor) proveFreshness(g raft.Group, then func()) {
	h := a.m.Node.Handover()
	if h == nil {
		then()
		return
	}
	replicas := lists.Map(a.reports[g].Config.Members, func(m raft.Member) raft.NodeID { return m.Node })
	q := question{Kind: askRecord, Group: g, Token: a.m.sys.Uint64()}
	a.askReplicas(replicas, q, func(recording []raft.NodeID) {
		h.Prove(shardOf(g), proofTime, func(patterns []string) {
			q.Kind, q.Args = askVouch, patterns
			a.later(0, func(a *memberActor) { a.askReplicas(recording, q, func([]raft.NodeID) { then() }) })
		})
	})
}

// askReplicas takes a step of a handover on some nodes, and calls then with those that have taken it in time.
func (a *memberActor) askReplicas(nodes []raft.NodeID, q question, then func(agreed []raft.NodeID)) {
	var agreed []raft.NodeID
	left := len(nodes)
	for _, id := range nodes {
		ended := func(ok bool) {
			left--
			if ok {
				agreed = append(agreed, id)
			}
		}
		switch to := a.topo.Member(id); {
		case id == a.self():
			a.m.answerHandover(&q, ended)
		case to == nil:
			ended(false)
		default:
			a.ask(a.latest(to), q, func(from peer.Identity, r answer, err error) {
				ended(err == nil && from.Node == id && r.Member && r.Refusal == "")
			})
		}
	}
	a.when(func() bool { return left == 0 }, a.now()+replicasTime, func() { then(slices.Clone(agreed)) })
}

// answerHandover carries out askRecord or askVouch, and calls done in a turn of the member actor.
func (m *Member) answerHandover(q *question, done func(ok bool)) {
	h, shard := m.Node.Handover(), shardOf(q.Group)
	taken := func() { m.certainly(answered{func(*memberActor) { done(true) }}) }
	switch {
	case h == nil || !m.Node.Layout().Names(shard):
		done(false)
	case q.Kind == askRecord:
		h.Record(shard, q.Token, taken)
	default:
		h.Vouch(shard, q.Token, q.Args, taken)
	}
}
