package cache

import (
	"bytes"
	"sort"

	"duva/cache/types"
)

// lexRangeLevel is the first level on which a range of members in a sorted set with unequal scores follows from the
// content of the set. Before, it depended on the borders of the leaves, which differ after a snapshot.
const lexRangeLevel = 7

// memberSearch finds the end of a range of members: see types.SortedSet.BelowMember.
type memberSearch struct {
	set      *types.SortedSet
	usesTree bool // otherwise it bisects the ranks, which is slower
}

func newMemberSearch(c *Call, z *types.SortedSet) memberSearch {
	return memberSearch{z, !z.Large() || c.Below(lexRangeLevel) || scoreAt(z, 0) == scoreAt(z, z.Len()-1)}
}

// below returns the number of members before a text, or with through set, of those that are not after it.
func (m memberSearch) below(text []byte, through bool) int {
	if m.usesTree {
		return m.set.BelowMember(text, through)
	}
	return sort.Search(m.set.Len(), func(rank int) (after bool) {
		m.set.Each(rank, 1, false, func(member []byte, _ float64) bool {
			order := bytes.Compare(member, text)
			after = order > 0 || order == 0 && !through
			return false
		})
		return after
	})
}

func scoreAt(z *types.SortedSet, rank int) (found float64) {
	z.Each(rank, 1, false, func(_ []byte, score float64) bool {
		found = score
		return false
	})
	return found
}
