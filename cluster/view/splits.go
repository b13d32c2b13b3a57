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
	State string // "preparing", "finishing", or "waiting: " and a reason
}

// addSplits adds the shards that split to those whose members change.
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

// appendSplit appends the fields of CLUSTER MOVES that only a shard has which splits.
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

// splitting returns the shards that split, such as "0-3,7".
func (v *View) splitting() string {
	return List(len(v.Shards), func(shard int) bool {
		return slices.ContainsFunc(v.Splits, func(s Split) bool { return s.Shard == shard })
	})
}

// waitingSplit describes the first split that waits, or returns "".
func (v *View) waitingSplit() string {
	for _, s := range v.Splits {
		if why, waits := strings.CutPrefix(s.State, "waiting: "); waits {
			return fmt.Sprintf("The split of shard %d is waiting because %s.", s.Shard, why)
		}
	}
	return ""
}

// unled reports whether a shard is present and has no leader.
func (v *View) unled(shard int) bool {
	return !v.Shards[shard].Led && (v.Topology == nil || v.Topology.Has(shard))
}
