package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

// Facts describes this node at one moment.
type Facts struct {
	Self Process
	Now  time.Duration // time since the process started

	Version raft.Index // its topology version; 0 if it has no topology
	Members int        // the number of members in that topology
	Listed  bool       // this node is one of those members

	Led        bool // it knows the meta group's leader
	Leads      bool // it is the meta group's leader
	Votes      bool // it is a voter in the meta group
	HasEntries bool // its meta group replica has ever held an entry

	Created   bool // this process created its cluster
	TakesOver bool // that cluster is loading an existing RDB file, or starting to restore a backup
	Restoring bool // its cluster is restoring a backup
	Written   bool // its shards have applied a command or installed a snapshot

	Forgotten bool // the cluster has removed it
	Abandoned bool // it is leaving its cluster
	Stopping  bool // the process is about to exit
}

// Unjoined reports whether the node belongs to no cluster and is looking for one.
func (f Facts) Unjoined() bool { return f.Self.Repl == Cluster{} }

// Creating reports whether the node is creating an empty cluster whose topology doesn't exist yet. It excludes a node
// that was removed from the cluster that it created, which has no topology either.
func (f Facts) Creating() bool { return f.Created && !f.TakesOver && f.Version == 0 && !f.Forgotten }

// Alone reports whether the node is an empty single-node cluster, which it is free to leave.
func (f Facts) Alone() bool {
	return f.Members == 1 && f.Listed && !f.TakesOver && !f.Restoring && !f.Written
}

// Free reports whether the node may join another cluster.
func (f Facts) Free() bool { return f.Unjoined() || f.Alone() }

// Order is the next step of CLUSTER MEET or CLUSTER RESET.
type Order uint8

// The possible orders.
const (
	Refuse        Order = iota // reply with an error
	AwaitCreation              // decide again when the node is no longer Creating
	Move                       // MEET: join the cluster of the other node
	Invite                     // MEET: ask the other node to join this cluster
	Readmit                    // MEET within one cluster: ask the leader to add back either node if it was removed
	Resign                     // RESET: have the cluster forget this node, and decide again
	AwaitRelease               // RESET: decide again when no group needs this node's vote
	Renew                      // RESET: become an empty single-node cluster
)

// Meet decides how to handle CLUSTER MEET, given the other node's answer. A Free node joins the other's cluster.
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

// Duties holds what Reset needs to know in addition to the Facts.
type Duties struct {
	Holds   bool // the node has a replica of a shard
	Votes   bool // the node is a voter in some group
	Awaited bool // an earlier command is waiting for the node to become a member
}

// Reset decides how to handle CLUSTER RESET.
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

// RemovedBy reports whether the answers prove that the cluster has removed this node. Only members that know the meta
// group's leader have a recent topology. If they disagree, one of them is lagging, so nothing is proved yet.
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
