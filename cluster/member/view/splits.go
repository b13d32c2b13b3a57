package view

import (
	"fmt"
	"slices"
	"strings"

	"duva/resp"
)

// Split is a shard that is being replaced by its children.
type Split struct {
	Shard int
	State string // "preparing", "finishing", or "waiting: " followed by a reason
}

// addSplits merges the splits in progress into the list of shards whose membership is changing.
func (v *View) addSplits(all []move) []move {
	for _, s := range v.Splits {
		i := slices.IndexFunc(all, func(m move) bool { return m.shard == s.Shard })
		if i < 0 {
			i, all = len(all), append(all, move{shard: s.Shard})
		}
		all[i].split = s.State
	}
	return all
}

// splitFields returns the number of fields that appendSplit appends.
func (m *move) splitFields() int { return 2 * min(1, len(m.split)) }

// appendSplit appends the extra CLUSTER MOVES fields for a shard that is splitting.
func (v *View) appendSplit(m *move, out *resp.Reply) {
	if m.split == "" {
		return
	}
	children := v.Topology.Layout().Children(m.shard)
	out.BulkString("splits-into")
	out.Array(len(children))
	for _, child := range children {
		out.Int(int64(child))
	}
	out.BulkString("state")
	out.BulkString(m.split)
}

// splitting lists the shards that are splitting, in the form "0-3,7".
func (v *View) splitting() string {
	return List(len(v.Shards), func(shard int) bool {
		return slices.ContainsFunc(v.Splits, func(s Split) bool { return s.Shard == shard })
	})
}

// waitingSplit explains why the first blocked split is waiting. It returns "" if no split is blocked.
func (v *View) waitingSplit() string {
	for _, s := range v.Splits {
		if why, waits := strings.CutPrefix(s.State, "waiting: "); waits {
			return fmt.Sprintf("The split of shard %d is waiting because %s.", s.Shard, why)
		}
	}
	return ""
}

// unled reports whether a shard currently exists but has no leader.
func (v *View) unled(shard int) bool {
	return !v.Shards[shard].Led && (v.Topology == nil || v.Topology.Has(shard))
}
