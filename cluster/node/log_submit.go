package node

import (
	"duva/cluster/commit"
	"duva/cluster/commit/entry"
)

// With --replicated, there is one shard, and every node accepts writes. Unless there are origins, a follower does not
// forward individual commands to the leader. Instead, it batches its clients' writes into an entry, submits that entry
// to the leader, and replies when it applies the entry itself (see commit.Ports.Submits).

// Submitter is the port that a replicated server has in addition to Cluster. Shard actors call it during their turns,
// and Node.Submitted may call Decline from any goroutine.
type Submitter interface {
	// Submit is like Cluster.Propose, but works on any node. leads indicates whether this node leads the shard. The
	// entry can only be appended in the term that Submit returns. Its outcome arrives like a proposal's, or through
	// Node.Declined, or not at all.
	Submit(id uint64, entry []byte, leads bool) (term uint64, ok bool)

	// Append is like Cluster.Propose, for an entry that another node submitted in the given term.
	Append(term, id uint64, entry []byte) bool

	// Decline tells the submitting node that its entry will never be applied. end is Busy or DiskFull.
	Decline(to [20]byte, id uint64, end End)

	// Committed returns the highest commit index known to this node. It is safe for concurrent use.
	Committed() uint64
}

// submission is an entry that another node has submitted.
type submission commit.Submission

// declined is the leader's rejection of one of this node's entries.
type declined proposalEnded

func (submission) toShard() {}
func (declined) toShard()   {}

// Replicated reports whether the node is part of a replicated server, which keeps all keys in one shard and looks like
// a standalone server. It becomes false once that shard has split in this node's keyspace.
func (n *Node) Replicated() bool { return n.beganReplicated() && n.layout.Numbers() == 1 }

// beganReplicated reports whether the cluster was created with --replicated. It may be sharded by now.
func (n *Node) beganReplicated() bool { return n.ports.Submitter != nil }

// Submitted delivers an entry that another node passed to Submitter.Submit. It takes ownership of data and modifies it.
// It is safe for concurrent use.
func (n *Node) Submitted(from [20]byte, term uint64, data []byte) {
	if len(data) >= entry.PrefixBytes && !n.tellFromPeer(submission{From: from, Term: term, Data: data}) {
		n.ports.Submitter.Decline(from, entry.ID(data), Busy)
	}
}

// Declined delivers the leader's call to Submitter.Decline. It is safe for concurrent use.
func (n *Node) Declined(id uint64, end End) { n.tellFromPeer(declined{id: id, end: end}) }

// tellFromPeer sends m to the actor of shard 0. It returns false if commit.MostGuests such messages are already queued,
// or if the actor's mailbox rejects m.
func (n *Node) tellFromPeer(m shardMessage) bool {
	if n.fromPeers.Add(1) > commit.MostGuests || !n.shardRefs[0].Tell(m) {
		n.fromPeers.Add(-1)
		return false
	}
	return true
}

// sharded reports whether the node is a member of a cluster whose keys are divided by slot.
func (n *Node) sharded() bool { return n.Clustered() && !n.Replicated() }

// returnIfReplicaLost hands back the batches that are waiting on the log of a follower that has lost its replica. Their
// sessions then forward them to the leader.
func (a *shardActor) returnIfReplicaLost(s *logState) {
	if a.lostReplica(s) {
		s.ReturnWaiting()
	}
}

// lostReplica reports whether this node is a follower that submits its own entries, but no longer has a replica that
// its clients may use.
func (a *shardActor) lostReplica(s *logState) bool {
	routes := a.node.shared.Routes()
	return s.Submits && !s.Leads() && routes != nil && !routes.Shards[0].Held
}

// AfterWrites calls done once this node's clients have no writes in flight in the shard's log. It is safe for
// concurrent use.
func (n *Node) AfterWrites(shard int, done func()) {
	s := n.logOf(shard)
	if s == nil {
		n.shards[0].schedule(done)
		return
	}
	s.after(0, func() {
		s.quiet = append(s.quiet, done)
		s.settled()
	})
}
