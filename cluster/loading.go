package cluster

import (
	"slices"
	"time"

	"duva/cluster/session"
)

// ownShardsTime limits awaitsOwnShards. The start then counts as complete, and commands wait for their shards.
const ownShardsTime = 3 * time.Second

// awaitsOwnShards reports whether the only member of a cluster puts off the end of its start, because it is about to
// serve its shards. So a client that connects at once is not told to wait.
func (a *memberActor) awaitsOwnShards(r *session.Routes) bool {
	unserved := func(shard int) bool { return !r.Shards[shard].Led }
	if !a.restarted || len(a.topo.Members) > 1 || a.vacancy.Vacated ||
		!r.Loading && !slices.ContainsFunc(a.shown.Present(), unserved) {
		return false
	}
	if a.ready.startEnds == 0 {
		a.ready.startEnds = a.now() + ownShardsTime
	}
	return a.now() < a.ready.startEnds
}

// loading reports whether this node has yet to load a snapshot, or to apply the log after it. Once the start is over,
// two kinds of replicas do not count: the learner of a shard that moves here, and a child, which has its parent's keys.
func (a *memberActor) loading() bool {
	if a.inquiry != nil && a.reports[metaGroup].View.Self == 0 { // the replicas have not reported yet
		return true
	}
	starts := a.restarted && !a.ready.loaded
	for i := range a.reports {
		r := &a.reports[i]
		if !r.View.Loading || r.Group == metaGroup || a.shown.HasSplit(shardOf(r.Group)) {
			continue
		}
		if starts || !r.View.Leans && (votes(r) || a.m.servesAll(shardOf(r.Group))) {
			return true
		}
	}
	a.ready.loaded = true
	return false
}
