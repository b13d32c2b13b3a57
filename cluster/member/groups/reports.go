package groups

import (
	"slices"

	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/placement"
	"duva/cluster/replica"
	"duva/raft"
)

// Reports holds the latest report from each of this node's replicas, indexed by group. View.Self is 0 for a group with
// no local replica.
type Reports []replica.Report

// HoldShard reports whether this node has a replica of any shard.
func (reports Reports) HoldShard() bool {
	return slices.ContainsFunc(reports[Of(0):], func(r replica.Report) bool { return r.View.Self != 0 })
}

// VoterIn returns the name of a group in which this node is a voter, or "".
func (reports Reports) VoterIn() string {
	for g := range reports {
		if Votes(&reports[g]) {
			return placement.Name(raft.Group(g))
		}
	}
	return ""
}

// HoldAncestor reports whether this node still has a replica of any ancestor of g.
func (reports Reports) HoldAncestor(l Lineage, g raft.Group) bool {
	parent, ok := l.Parent(g)
	return ok && (reports[parent].View.Self != 0 || reports.HoldAncestor(l, parent))
}

// SealedParents returns how many of this node's replicas are sealed (closed to writes) for a split, and whether it
// leads any of them.
func (reports Reports) SealedParents() (n int, led bool) {
	for i := range reports {
		if v := &reports[i].View; v.Sealed {
			n, led = n+1, led || v.Role == raft.Leader
		}
	}
	return n, led
}

// States returns this node's answer to a quorum loss poll. version is its topology version.
func (reports Reports) States(version raft.Index) *clusterjoin.ReplicaStates {
	s := &clusterjoin.ReplicaStates{Version: version, Groups: make([]raft.Standing, len(reports))}
	for g := range s.Groups {
		s.Groups[g] = reports[g].Standing
	}
	return s
}
