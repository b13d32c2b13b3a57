package placement

import (
	"math"

	"duva/cluster/topology"
)

// zonesOf returns for each member the other members of its zone. A member without a zone has none.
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

// crowd returns how many nodes of a set share the zone of a node, without that node itself.
func (p *plan) crowd(node int, set nodes) int { return p.near[node].and(set).len() }

// within returns those candidates that share their zone with at most the given number of nodes of a set.
// No candidate may be in the set.
func (p *plan) within(candidates, set nodes, most int) nodes {
	for i := range set.all {
		if p.crowd(i, set) >= most {
			candidates = candidates.except(p.near[i])
		}
	}
	return candidates
}

// apart returns those candidates whose zones have the fewest nodes of a set, and this number.
func (p *plan) apart(candidates, set nodes) (best nodes, crowd int) {
	if candidates.empty() {
		return candidates, math.MaxInt
	}
	for p.within(candidates, set, crowd).empty() {
		crowd++
	}
	return p.within(candidates, set, crowd), crowd
}

// newcomer returns the best node for a further replica of a shard beside those on the nodes of a set, or -1 if no node can take one.
// crowd is the number of these replicas in its zone.
func (p *plan) newcomer(shard int, beside nodes) (node, crowd int) {
	best, crowd := p.apart(p.takers(shard), beside)
	return p.emptiest(best), crowd
}

// separate moves replicas of a shard to other zones, as long as those have fewer of them. Each move makes the zones more even, so it
// ends. The preferred leader moves last.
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

// separateVoters lets a learner vote in place of a voter, if the zone of the learner has fewer votes. That costs a copy of the data.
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

// mostCrowdedVoter returns the last of those voting replicas of a shard that share their zone with the most nodes of a set.
func (p *plan) mostCrowdedVoter(shard int, set nodes) (best int) {
	most := -1
	for i, w := range p.shards[shard] {
		if crowd := p.crowd(w.node, set); w.voter && crowd >= most {
			best, most = i, crowd
		}
	}
	return best
}
