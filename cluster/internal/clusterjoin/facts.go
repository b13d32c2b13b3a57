package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

// Facts describe this node at one moment.
type Facts struct {
	Self Process
	Now  time.Duration // since the start of the process

	Version raft.Index // of its topology; 0: it has none
	Members int        // in that topology
	Listed  bool       // it is one of them

	Led      bool // it knows a leader of the meta group
	Leads    bool // it is that leader
	Votes    bool // in the meta group
	Promised bool // its replica of the meta group has had an entry

	Created   bool // this process has created its cluster
	TakesOver bool // that cluster is taking over a dump
	Restoring bool // its cluster is restoring a backup
	Written   bool // a client has written keys

	Forgotten bool // the cluster has removed it
	Abandoned bool // it is leaving its cluster
	Stopping  bool // the process is about to end
}

// Unjoined reports whether the node belongs to no cluster, and looks for one.
func (f Facts) Unjoined() bool { return f.Self.Repl == Cluster{} }

// Creating reports whether the node is creating an empty cluster, whose topology does not exist yet. A node that has
// been removed from the cluster that it created has no topology either.
func (f Facts) Creating() bool { return f.Created && !f.TakesOver && f.Version == 0 && !f.Forgotten }

// Alone reports whether the node is an empty cluster of its own, which it may leave.
func (f Facts) Alone() bool {
	return f.Members == 1 && f.Listed && !f.TakesOver && !f.Restoring && !f.Written
}

// Free reports whether the node may join another cluster.
func (f Facts) Free() bool { return f.Unjoined() || f.Alone() }

// Order is the next step of CLUSTER MEET or CLUSTER RESET.
type Order uint8

// The orders.
const (
	Refuse        Order = iota // reply with the error
	AwaitCreation              // decide again when the node is no longer Creating
	Move                       // MEET: join the cluster of the other node
	Invite                     // MEET: ask the other node to join this cluster
	Readmit                    // MEET: the common cluster may have removed either node, which only its leader knows
	Resign                     // RESET: have the cluster forget this node, and decide again
	AwaitRelease               // RESET: decide again when no group needs the vote of this node
	Renew                      // RESET: become an empty cluster of one
)

// Meet decides CLUSTER MEET from the answer of the other node. A node that is Free joins the cluster of the other.
func (f Facts) Meet(c *Contact) (_ Order, refusal string) {
	switch {
	case c.Err == nil && otherMode(c.From.Shards, f.Self.Shards):
		return Refuse, otherLayout(c.Target, c.From.Shards, f.Self.Shards)
	case f.Unjoined():
		return Move, ""
	case c.Err != nil:
		return Refuse, c.Err.Error()
	case c.From.isCloneOf(f.Self):
		return Refuse, "the two nodes run on copies of one data directory. " + CopyAdvice
	case c.From.Repl == f.Self.Repl:
		return Readmit, ""
	case f.Creating():
		return AwaitCreation, ""
	case f.Alone():
		return Move, ""
	case c.Free:
		return Invite, ""
	}
	return Refuse, "both nodes hold data or belong to larger clusters: " +
		"start the one that should join with an empty directory"
}

// Duties are the reasons for which CLUSTER RESET may have to wait.
type Duties struct {
	Holds   bool // the node has a replica of a shard
	Votes   bool // in some group
	Awaited bool // an earlier command waits until the node is a member
}

// Reset decides CLUSTER RESET.
func (f Facts) Reset(d Duties) (_ Order, refusal string) {
	switch {
	case f.Creating() && !d.Awaited:
		return AwaitCreation, ""
	case f.Free():
		return Renew, ""
	case !f.Forgotten && d.Holds:
		return Refuse, "CLUSTER RESET can't be called with master nodes containing keys"
	case !f.Forgotten:
		return Resign, ""
	case d.Votes:
		return AwaitRelease, ""
	}
	return Renew, ""
}

// RemovedBy reports whether some answers prove that the cluster has removed this node. Only a member that knows a
// leader of the meta group has a recent topology. If those disagree, one of them lags, so nothing is proved yet.
func (f Facts) RemovedBy(contacts []Contact) (removed bool) {
	isSelf := func(m Address) bool { return m.Node == f.Self.Node }
	for _, c := range contacts {
		if !c.inCluster() || c.From.Repl != f.Self.Repl || !c.Led || c.Removed || len(c.Members) == 0 {
			continue
		}
		if slices.ContainsFunc(c.Members, isSelf) {
			return false
		}
		removed = true
	}
	return removed
}
