package placement

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/topology"
)

// orderLeaders lets the nodes of a new cluster lead ranges of slots in the order of their addresses, as redis-cli
// creates a cluster. Predis assumes that order until it is redirected.
//
// It acts only while all shards have the same replicas and leader. They can then exchange their planned seats without
// a further copy, and each node keeps its share.
func (p *plan) orderLeaders(in *Input) {
	t := in.Topology
	if p.count == 0 || len(p.shards)%p.count != 0 {
		return // Predis also assumes equal ranges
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

// sortable pads the numbers in an address, so that 10.0.0.9 precedes 10.0.0.10.
func sortable(address string) string {
	const width = 10
	return number.ReplaceAllStringFunc(address, func(digits string) string {
		return strings.Repeat("0", max(0, width-len(digits))) + digits
	})
}
