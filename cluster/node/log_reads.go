package node

import (
	"fmt"

	"duva/cluster/internal/commit"
	"duva/config"
)

// readLocally runs a batch without a confirmation if the setting reads allows that, and reports whether it has.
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

// readLeased runs a batch without writes under the lease of this node. It returns false if there is no lease, or if it
// has ended before the batch was complete: another leader may have changed the values then.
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

// readAtFollower runs a batch without writes under the lease of a follower, and reports whether it could.
func (a *shardActor) readAtFollower(s *logState, r *request) bool {
	lease := a.node.ports.FollowerLease
	if lease == nil || s.Leads() {
		return false
	}
	// The keys do not change during this turn, so the read takes effect at the check, however long it runs. Its time
	// must not be later, or a key could seem expired whose TTL has been extended since.
	now, turn := s.Time(), r.ordered()
	if keys := lease(s.Number); keys == nil || !turn.Unaffected(keys) || s.origins.MayReadStale(turn) {
		return false
	}
	s.Read(turn, now)
	return true
}

// resetReads is a part of CONFIG RESETSTAT.
func (n *Node) resetReads() {
	for _, a := range n.shards {
		if x := a.commits; x != nil {
			x.Reads.Remote.Store(0)
			x.Reads.Local.Store(0)
			x.Reads.AtFollower.Store(0)
		}
	}
}

// infoReads is a part of INFO duva in a cluster.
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
