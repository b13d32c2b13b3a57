package groups

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/placement"
	"duva/cluster/member/view"
	"duva/cluster/replica"
	"duva/raft"
)

// Meta is the group whose state is the topology.
const Meta raft.Group = 0

// Of returns a shard's Raft group.
func Of(shard int) raft.Group { return raft.Group(shard + 1) }

// Shard returns the shard of a Raft group other than the meta group.
func Shard(g raft.Group) int { return int(g) - 1 }

// Leads reports whether a replica leads its group and may make decisions for it.
func Leads(v *raft.View) bool { return v.Role == raft.Leader && v.Settled }

// Votes reports whether the replica is a voter in its group, as far as it knows.
func Votes(r *replica.Report) bool {
	ownVote := func(m raft.Member) bool { return m.Replica == r.View.Self && m.Voter }
	return slices.ContainsFunc(r.Config.Members, ownVote)
}

// Names formats a list of groups, such as "the meta group, shards 0-3,7".
func Names(groups []raft.Group, shards int) string {
	var names []string
	if slices.Contains(groups, Meta) {
		names = append(names, placement.Name(Meta))
	}
	if list := view.List(shards, func(s int) bool { return slices.Contains(groups, Of(s)) }); list != "" {
		names = append(names, "shards "+list)
	}
	return strings.Join(names, ", ")
}

// Voters returns the number of voting members.
func Voters(members []raft.Member) int {
	return sliceutil.Count(members, func(m raft.Member) bool { return m.Voter })
}

// ShardList formats a list of shards, such as "0-3,7".
func ShardList(shards []int) string {
	if len(shards) == 0 {
		return ""
	}
	return view.List(slices.Max(shards)+1, func(s int) bool { return slices.Contains(shards, s) })
}

// ShardPhrase formats shards for use in a sentence, such as "shard 3" or "shards 0-3,7".
func ShardPhrase(shards []int) string {
	if len(shards) == 1 {
		return fmt.Sprint("shard ", shards[0])
	}
	return "shards " + ShardList(shards)
}
