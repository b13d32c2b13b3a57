package cluster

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
