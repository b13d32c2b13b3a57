package node

import (
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
)

// With --replicated there is one shard, and any node takes writes. Unless it has origins, a follower does not forward
// each command to the leader. It batches the writes of its own clients into an entry, submits that to the leader, and
// replies when it applies the entry itself: see commit.Ports.Submits.

// Submitter is the port of a replicated server, beside Cluster. Shard actors call it in their turns.
type Submitter interface {
	// Submit is Cluster.Propose on any node. leads reports whether this node leads the shard. The entry may only be appended in the term
	// that Submit returns. It ends as a proposal does, by Node.Declined, or without any notice.
	Submit(id uint64, entry []byte, leads bool) (term uint64, ok bool)

	// Append is Cluster.Propose for the entry that another node has submitted in a term.
	Append(term, id uint64, entry []byte) bool

	// Decline tells that node that its entry will never be applied. end is Busy or DiskFull.
	Decline(to [20]byte, id uint64, end End)

	// Committed returns the commit index as far as this node knows it. Any goroutine may call it.
	Committed() uint64
}

// submission is an entry that another node has submitted.
type submission commit.Submission

// declined is the leader's refusal of an entry of this node.
type declined proposalEnded

func (submission) toShard() {}
func (declined) toShard()   {}

// Replicated reports whether the node is part of a replicated server, which has all keys in one shard and looks like a server alone.
// That ends when the shard splits in the keyspace.
func (n *Node) Replicated() bool { return n.beganReplicated() && n.layout.Numbers() == 1 }

// beganReplicated reports whether the cluster was created with --replicated. It may be sharded by now.
func (n *Node) beganReplicated() bool { return n.ports.Submitter != nil }

// Submitted passes on an entry that another node has given to Submitter.Submit. The node keeps the entry, and changes it. Any goroutine may
// call Submitted.
func (n *Node) Submitted(from [20]byte, term uint64, data []byte) {
	if len(data) >= entry.PrefixBytes && !n.tellFromPeer(submission{From: from, Term: term, Data: data}) {
		n.ports.Submitter.Decline(from, entry.ID(data), Busy)
	}
}

// Declined passes on a call of Submitter.Decline on the leader. Any goroutine may call it.
func (n *Node) Declined(id uint64, end End) { n.tellFromPeer(declined{id: id, end: end}) }

// tellFromPeer sends a message to the only shard actor, unless commit.MostGuests wait for it.
func (n *Node) tellFromPeer(m shardMessage) bool {
	if n.fromPeers.Add(1) > commit.MostGuests || !n.shardRefs[0].Tell(m) {
		n.fromPeers.Add(-1)
		return false
	}
	return true
}

// sharded reports whether the node is a member of a cluster whose keys are divided by slot.
func (n *Node) sharded() bool { return n.Clustered() && !n.Replicated() }

// returnIfReplicaLost returns the batches that wait for the log of a follower which has lost its copy. Their sessions
// forward them to the leader.
func (a *shardActor) returnIfReplicaLost(s *logState) {
	if a.lostReplica(s) {
		s.ReturnWaiting()
	}
}

// lostReplica reports whether this node is a follower whose clients must not use its replica.
func (a *shardActor) lostReplica(s *logState) bool {
	routes := a.node.shared.Routes()
	return s.Submits && !s.Leads() && routes != nil && !routes.Shards[0].Held
}

// AfterWrites calls done as soon as no write of this node's clients is in flight in the log of a shard. Any goroutine
// may call it.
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
