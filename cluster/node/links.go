package node

import (
	"duva/cache"
	"duva/cluster/session"
	"duva/cluster/session/splitcheck"
)

// Compaction rules link time series, so a command may use keys that it does not name. See cache/links.go.
//
// In a cluster, linked keys share a shard, and with a write-ahead log, every write holds all shard actors anyway.
// Otherwise, a batch that may follow a link goes back to its client, and runs with all shard actors held.

// needsAllShards reports whether a batch must run with all shard actors held. The result only changes while they are.
func (n *Node) needsAllShards(b *cache.Batch) bool { return n.followsLinks(b) || n.concerns(b) }

// followsLinks reports whether a batch may use keys of shard actors that its arguments don't lead to.
func (n *Node) followsLinks(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Has(cache.LinkTraits) && !n.Clustered() && n.all.FollowsLinks(c) {
			return true
		}
	}
	return false
}

// roundFollowsLinks is like followsLinks, for all batches of a Spread round.
func (n *Node) roundFollowsLinks(r *session.Round) bool {
	for i := range r.Targets() {
		if n.followsLinks(r.Batch(i)) {
			return true
		}
	}
	return false
}

// disturbsSharing reports whether a command would probably make a shared round return to its clients, so that each of
// them would have to run its command alone.
func (n *Node) disturbsSharing(one *session.Single) bool {
	cmd := one.Cmd
	if !cmd.Has(cache.FollowsLinks) || n.Clustered() || n.journaled() && cmd.Flags&cache.Write != 0 {
		return false
	}
	return cmd.Has(cache.AddsLinks) || n.all.MayHaveLinks(one.Keys()) ||
		cmd.Has(cache.CreatesLinked) && len(n.Config().Types.Series.Compactions) > 0
}

// noteRulesForSplit records a hazard if a compaction rule links two slots of a cluster's only shard. The rule would not
// survive the first split. Every replica checks, so the hazard is known after a restart or a change of leader too.
func (a *shardActor) noteRulesForSplit(now cache.Millis) {
	n := a.node
	if !n.Clustered() || n.layout.Numbers() > 1 {
		return
	}
	if source, destination, found := a.rules.Step(a.space, now); found {
		n.shared.Hazard(splitcheck.Rules, 0)
		n.shared.HazardKeys(0, source, destination)
	}
}
