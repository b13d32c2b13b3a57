package placement

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/topology"
)

// orderLeaders assigns a new cluster's slot ranges to leaders in address order, as redis-cli does when it creates a
// cluster. Predis assumes this order until it is redirected.
//
// It only acts while all shards still have the same replicas and leader. At that point, shards can swap their planned
// placements without copying any extra data, and each node's share stays the same.
func (p *plan) orderLeaders(in *Input) {
	t := in.Topology
	if p.count == 0 || len(p.shards)%p.count != 0 {
		return // Predis also assumes that the ranges have equal sizes
	}
	first := t.Shards[0]
	for s, shard := range t.Shards {
		differs := func(w topology.Want) bool { return !slices.Contains(first.Want, w) }
		alike := len(shard.Want) == len(first.Want) && !slices.ContainsFunc(shard.Want, differs)
		fits := in.Sizes[s] == in.Sizes[0] || p.holders(s) == p.holders(0)
		if !alike || !fits || shard.Preferred() != first.Preferred() {
			return
		}
	}
	address := func(seats []seat) string {
		leader := max(0, slices.IndexFunc(seats, func(w seat) bool { return w.voter }))
		return sortable(t.Members[seats[leader].node].Client)
	}
	slices.SortStableFunc(p.shards, func(a, b []seat) int { return strings.Compare(address(a), address(b)) })
}

var number = regexp.MustCompile(`[0-9]+`)

// sortable zero-pads the numbers in an address, so that 10.0.0.9 sorts before 10.0.0.10.
func sortable(address string) string {
	const width = 10
	return number.ReplaceAllStringFunc(address, func(digits string) string {
		return strings.Repeat("0", max(0, width-len(digits))) + digits
	})
}
