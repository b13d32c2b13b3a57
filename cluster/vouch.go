package cluster

import (
	"slices"
	"time"

	"duva/cluster/peer"
	"duva/raft"
)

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

// vouch prepares the replicas of a shard's group for its next leader. It calls then in any case, and at once if this
// node follows no origin.
func (a *memberActor) vouch(g raft.Group, then func()) {
	h := a.m.Node.Handover()
	if h == nil {
		then()
		return
	}
	var replicas []raft.NodeID
	for _, m := range a.reports[g].Config.Members {
		replicas = append(replicas, m.Node)
	}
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
			a.answerHandover(&q, ended)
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

// answerHandover carries out askRecord or askVouch, and calls done in a turn of the actor.
func (a *memberActor) answerHandover(q *question, done func(ok bool)) {
	h, shard := a.m.Node.Handover(), shardOf(q.Group)
	taken := func() { a.later(0, func(*memberActor) { done(true) }) }
	switch {
	case h == nil || !a.m.Node.Layout().Names(shard):
		done(false)
	case q.Kind == askRecord:
		h.Record(shard, q.Token, taken)
	default:
		h.Vouch(shard, q.Token, q.Args, taken)
	}
}
