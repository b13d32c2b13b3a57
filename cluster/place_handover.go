package cluster

import (
	"slices"
	"time"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/memberstate/moves"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/peer"
	"duva/raft"
)

// Moving a leader or removing a replica would leave the clients with writes in flight without an outcome, so they would
// get UNKNOWN. This file prepares both steps: release precedes a removal (see package moves), and transfer moves the
// lead.

const askRelease questionKind = "release" // stop using the replica of Group for clients

// release answers askRelease. Any goroutine may call done.
func (a *memberActor) release(g raft.Group, done func()) {
	a.mover.Release(a.known(), g)
	a.publish()
	a.m.Node.AfterWrites(groups.Shard(g), done)
}

// usable reports whether clients may use this node's replica of a shard.
func (a *memberActor) usable(f groups.Facts, shard int) bool {
	return a.readiness.Usable(f, shard) && !a.mover.Released(f, groups.Of(shard))
}

// storesTime limits the wait of a transfer for the writes that are on their way to origins. Then the transfer begins,
// and their clients may get UNKNOWN.
const storesTime = 5 * time.Second

// transfer passes the lead of a group to a replica; 0 means the one with the longest log. id is a result of await. If
// transfer returns false, no outcome follows.
func (a *memberActor) transfer(g raft.Group, to raft.ReplicaID, id uint64) bool {
	host, order := a.m.logs.host.Load(), raft.Transfer{ID: id, To: to}
	if g == groups.Meta || !a.m.Node.WritesThrough() && a.m.Node.Handover() == nil {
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
			resume = a.m.Node.PauseOrigins(groups.Shard(g), func() { a.m.certainly(answered{begin}) })
		}
	})
	then := a.waiting[id]
	a.waiting[id] = func(o raft.Outcome) {
		if o.Result == raft.Committed || o.Why == raft.NotLeader { // the shard may not know yet that the lead has moved
			a.later(moves.TransferPeriod, func(*memberActor) { resume() })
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
	replicas := sliceutil.Map(a.groups.Report(g).Config.Members, func(m raft.Member) raft.NodeID { return m.Node })
	q := question{Kind: askRecord, Group: g, Token: a.m.sys.Uint64()}
	a.askReplicas(replicas, q, func(recording []raft.NodeID) {
		h.Prove(groups.Shard(g), proofTime, func(patterns []string) {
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
			a.ask(a.neighbours.Address(to), q, func(from peer.Identity, r answer, err error) {
				ended(err == nil && from.Node == id && r.Member && r.Refusal == "")
			})
		}
	}
	a.when(func() bool { return left == 0 }, a.now()+replicasTime, func() { then(slices.Clone(agreed)) })
}

// answerHandover carries out askRecord or askVouch, and calls done in a turn of the member actor.
func (m *Member) answerHandover(q *question, done func(ok bool)) {
	h, shard := m.Node.Handover(), groups.Shard(q.Group)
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
