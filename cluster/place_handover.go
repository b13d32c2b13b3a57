package cluster

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/peer"
	"duva/raft"
)

// Abruptly moving a leader or removing a replica would leave in-flight writes without an outcome, and their clients
// would get UNKNOWN. This file makes both steps graceful: release runs before a replica is removed (see package moves),
// and transfer hands over leadership.

const askRelease questionKind = "release" // stop serving clients from the replica of Group

// release handles askRelease. done may be called on any goroutine.
func (a *memberActor) release(g raft.Group, done func()) {
	a.mover.Release(a.known(), g)
	a.publish()
	a.m.Node.AfterWrites(groups.Shard(g), done)
}

// usable reports whether clients may use this node's replica of a shard.
func (a *memberActor) usable(f groups.Facts, shard int) bool {
	return a.readiness.Usable(f, shard) && !a.mover.Released(f, groups.Of(shard))
}

// storesTime is how long a transfer waits, in total, for proveFreshness and for in-flight writes to origins. After that
// the transfer starts anyway, and the clients of those writes may get UNKNOWN.
const storesTime = 5 * time.Second

// transfer hands the leadership of g to the replica "to", or to the voter with the longest log if "to" is 0. id must
// come from memberActor.await. If transfer returns false, no outcome will be delivered for id.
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
		// Delay resuming the writes to origins, because the shard may not know yet that leadership has moved.
		if o.Result == raft.Committed || o.Why == raft.NotLeader {
			a.later(moves.TransferPeriod, func(*memberActor) { resume() })
		} else {
			resume()
		}
		then(o)
	}
	return true
}

// Before a transfer or a split, the leader proves to the replicas that the keys it tracks through an origin's change
// feed are up to date, so that the next leader can keep them (see origin.Handover). The proof takes two requests,
// both of which earlier releases reject.
const (
	askRecord questionKind = "record" // start recording the change notices for Group under Token
	askVouch  questionKind = "vouch"  // the origins whose patterns are in Args have caught up since askRecord
)

// After these timeouts, a handover continues without the replicas or origins that have not responded. The affected keys
// are reloaded.
const (
	replicasTimeout = 500 * time.Millisecond
	proofTimeout    = 1500 * time.Millisecond
)

// proveFreshness prepares a shard's replicas to keep their cached origin keys under the next leader. It always runs the
// callback, and does so immediately if this node follows no origin.
func (a *memberActor) proveFreshness(g raft.Group, then func()) {
	h := a.m.Node.Handover()
	if h == nil {
		then()
		return
	}
	replicas := sliceutil.Map(a.groups.Report(g).Config.Members, func(m raft.Member) raft.NodeID { return m.Node })
	q := question{Kind: askRecord, Group: g, Token: a.m.sys.Uint64()}
	a.askReplicas(replicas, q, func(recording []raft.NodeID) {
		h.Prove(groups.Shard(g), proofTimeout, func(patterns []string) {
			q.Kind, q.Args = askVouch, patterns
			a.later(0, func(a *memberActor) { a.askReplicas(recording, q, func([]raft.NodeID) { then() }) })
		})
	})
}

// askReplicas sends one step of a handover to the given nodes, and passes those that completed it in time to the
// callback.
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
	a.when(func() bool { return left == 0 }, a.now()+replicasTimeout, func() { then(slices.Clone(agreed)) })
}

// answerHandover handles askRecord or askVouch, and calls done on the member actor.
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
