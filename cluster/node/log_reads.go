package node

import (
	"fmt"

	"duva/cluster/commit"
	"duva/config"
)

// readLocally runs a batch without confirming leadership, if the reads setting allows that, and reports whether it did.
func (a *shardActor) readLocally(s *logState, r *request, reads config.Reads) bool {
	if r.strict || commit.HasWrite(r.batch) || r.turn.Exclusive || r.blocks() {
		return false
	}
	count, before := &a.commits.Reads.Local, r.batch.Ran
	switch {
	case reads == config.ReadsLocal && !s.origins.MayReadStale(r.ordered()):
		s.Read(r.ordered(), s.Time())
	case reads == config.ReadsLeaseAll && a.readAtFollower(s, r):
		count = &a.commits.Reads.AtFollower
	case !a.readLeased(s, r):
		return false
	}
	if r.client != nil && r.client.sess.Relays() {
		count = &a.commits.Reads.Remote
	}
	count.Add(int64(r.batch.Ran - before))
	return true
}

// readLeased runs a read-only batch under this node's leader lease. It returns false if there is no lease, or if a new
// leader may still hold old values of an origin's keys. If the lease expires before the batch completes, another leader
// may have changed the values, so it discards the replies and also returns false.
func (a *shardActor) readLeased(s *logState, r *request) bool {
	cluster, b := a.node.ports.Cluster, r.batch
	if !cluster.Leased(s.Number, s.Index()) || s.origins.CleansUp() {
		return false
	}
	first, ran, timed, mark := b.First, b.Ran, b.Timing.Calls, b.Reply.Mark()
	s.Read(r.ordered(), s.Time())
	if cluster.Leased(s.Number, s.Index()) {
		return true
	}
	b.First, b.Ran = first, ran
	b.Timing.Calls = timed
	b.Reply.Truncate(mark)
	if s.Hook != nil {
		s.Hook.Forget()
	}
	return false
}

// readAtFollower runs a read-only batch under a follower lease, and reports whether it could.
func (a *shardActor) readAtFollower(s *logState, r *request) bool {
	lease := a.node.ports.FollowerLease
	if lease == nil || s.Leads() {
		return false
	}
	// Keys cannot change during this turn, so the read takes effect at the lease check, however long it runs. We take
	// its timestamp before the check. With a later one, a key whose TTL has since been extended could appear expired.
	now, turn := s.Time(), r.ordered()
	keys := lease(s.Number)
	if keys == nil || !turn.Unaffected(keys) || s.origins.MayReadStale(turn) {
		return false
	}
	if a.space.ReadsLinked(r.batch, keys.Has) { // a write to a source also changes its destinations, and vice versa
		return false
	}
	s.Read(turn, now)
	return true
}

// resetReads resets the read counters for CONFIG RESETSTAT.
func (n *Node) resetReads() {
	for _, a := range n.shards {
		if x := a.commits; x != nil {
			x.Reads.Remote.Store(0)
			x.Reads.Local.Store(0)
			x.Reads.AtFollower.Store(0)
		}
	}
}

// infoReads adds the read counters to INFO duva in a cluster.
func (n *Node) infoReads(w *facts) {
	var remote, local, atFollower int64
	for _, a := range n.shards {
		counts := &a.commits.Reads
		remote += counts.Remote.Load()
		local += counts.Local.Load()
		atFollower += counts.AtFollower.Load()
	}
	local += atFollower
	w.add("remote_reads", remote)
	w.add("local_reads", local)
	w.add("follower_lease_reads", atFollower)
	w.add("local_read_ratio", fmt.Sprintf("%.3f", float64(local)/float64(max(local+remote, 1))))
}
