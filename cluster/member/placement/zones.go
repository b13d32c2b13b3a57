package placement

import (
	"math"

	"duva/cluster/topology"
)

// zonesOf returns, for each member, the other members in the same zone. The set is empty for a member without a zone.
func zonesOf(members []topology.Member) []nodes {
	near := make([]nodes, len(members))
	zones := map[string]nodes{}
	for i := range members {
		if members[i].Zone != "" {
			zones[members[i].Zone] = zones[members[i].Zone].with(i)
		}
	}
	for i := range members {
		near[i] = zones[members[i].Zone].without(i)
	}
	return near
}

// crowd returns the number of other nodes in set that are in the same zone as node.
func (p *plan) crowd(node int, set nodes) int { return p.near[node].and(set).len() }

// within returns the candidates that share their zone with at most limit nodes in set. candidates and set must be
// disjoint.
func (p *plan) within(candidates, set nodes, limit int) nodes {
	for i := range set.all {
		if p.crowd(i, set) >= limit {
			candidates = candidates.except(p.near[i])
		}
	}
	return candidates
}

// apart returns the candidates whose zones contain the fewest nodes from set, along with that count.
func (p *plan) apart(candidates, set nodes) (best nodes, crowd int) {
	if candidates.empty() {
		return candidates, math.MaxInt
	}
	for p.within(candidates, set, crowd).empty() {
		crowd++
	}
	return p.within(candidates, set, crowd), crowd
}

// newcomer returns the best node for a new replica of shard, given the set of nodes that hold the other replicas. It
// returns -1 if no node can take one. The result crowd is the number of those replicas in the chosen node's zone.
func (p *plan) newcomer(shard int, beside nodes) (node, crowd int) {
	best, crowd := p.apart(p.candidates(shard), beside)
	return p.emptiest(best), crowd
}

// separate moves a shard's replicas to zones that have fewer of them, for as long as that is possible. It terminates
// because each move makes the distribution more even. The preferred leader is moved last.
func (p *plan) separate(shard int) {
	for i := len(p.shards[shard]) - 1; i >= 0; i-- {
		from := p.shards[shard][i].node
		others := p.holders(shard).without(from)
		if p.crowd(from, others) == 0 {
			continue
		}
		if to, crowd := p.newcomer(shard, others); crowd < p.crowd(from, others) {
			p.remove(shard, i)
			p.add(shard, to)
			i = len(p.shards[shard])
		}
	}
}

// separateVoters swaps the roles of a learner and a voter if that spreads the voters more evenly across zones. The
// demoted voter has to be removed and added again, which costs a copy of the data.
func (p *plan) separateVoters(shard int) {
	seats := p.shards[shard]
	for i := range seats {
		if seats[i].voter || !p.take.has(seats[i].node) {
			continue
		}
		old := p.mostCrowdedVoter(shard, p.voters(shard))
		if others := p.voters(shard).without(seats[old].node); p.crowd(seats[i].node, others) < p.crowd(seats[old].node, others) {
			seats[i].voter, seats[old].voter = true, false
		}
	}
}

// mostCrowdedVoter returns the index of the shard's voter that shares its zone with the most nodes in set. Ties go to
// the last one.
func (p *plan) mostCrowdedVoter(shard int, set nodes) (best int) {
	maxCrowd := -1
	for i, w := range p.shards[shard] {
		if crowd := p.crowd(w.node, set); w.voter && crowd >= maxCrowd {
			best, maxCrowd = i, crowd
		}
	}
	return best
}
