package cluster

import (
	"slices"
	"time"

	"duva/cluster/internal/level"
	"duva/cluster/topology"
	"duva/raft"
)

// If each node sent every other one 20 pulses a second, their number would grow with the square of the nodes. So in a
// large cluster, a node sends a pulse at each beat only to its leaders and followers, where the pulse shares a packet
// with heartbeats. The others get slow pulses, and one at once when the node begins or ceases to lead a group. Each
// pulse says whether it is slow, so sender and receiver need not agree on the topology.

const (
	slowPeriod   = 500 * time.Millisecond
	largeCluster = 10 // members
)

// pulseRate decides which nodes get a pulse. Each call of memberActor.pulse is a round.
type pulseRate struct {
	round  uint64
	large  bool
	waits  bool          // this node joins many others. It does not know their level, so it marks no pulse as slow
	period time.Duration // the number of the present slowPeriod
	led    []ledTerm     // by this node
	due    bool          // this round has slow pulses
	full   bool          // ... with the members of the groups
}

// ledTerm is a term in which this node leads a group.
type ledTerm struct {
	group raft.Group
	term  raft.Term
}

// neighbourRate is the rate of the pulses between this node and a neighbour.
type neighbourRate struct {
	near   uint64        // the last round in which one of them followed the other
	shares uint64        // the last round in which they held the same shard
	slowOn uint64        // neighbour.links when the last pulse left, if that was slow; otherwise 0
	slack  time.Duration // by which the next pulse of the neighbour may be later than a beat
}

// silence returns the time since the last pulse of the node, without the pause that this pulse has announced.
func (n *neighbour) silence(now time.Duration) time.Duration { return max(0, now-n.heard-n.slack) }

// beginRound prepares a round of pulses. All nodes of a replicated cluster work together, and a short ttl needs
// frequent signs of life, so neither has slow pulses.
func (p *pulseRate) beginRound(m *Member, t *topology.Topology, others *neighbours, reports replicaReports) {
	p.round++
	p.large = len(t.Members) >= largeCluster && t.Level >= level.ManyMembers && len(t.Shards) > 1 &&
		m.cfg.TTL >= 3*slowPeriod
	p.waits = t.Version == 0 && len(others.kept) > level.FewMembers
	if !p.large && !p.waits {
		m.sharers.Store(nil)
		return
	}
	led := make([]ledTerm, 0, 16)
	var sharers []raft.NodeID
	mark := func(g raft.Group, id raft.NodeID, near bool) {
		n := others.known[id]
		if n == nil {
			return
		}
		if near {
			n.near = p.round
		}
		if g != metaGroup && n.shares != p.round && id != m.self.Load().Node {
			n.shares, sharers = p.round, append(sharers, id)
		}
	}
	for i := range reports {
		r := &reports[i]
		if leads(&r.View) {
			led = append(led, ledTerm{r.Group, r.View.Term})
		} else if r.View.Leader != 0 { // a new replica knows its leader before it knows the members
			mark(r.Group, r.View.Node, true)
		}
		if r.Group == metaGroup && !leads(&r.View) {
			continue
		}
		for _, member := range r.Config.Members {
			mark(r.Group, member.Node, leads(&r.View))
		}
	}
	m.sharers.Store(&sharers)
	period := m.sys.Elapsed() / slowPeriod
	p.due, p.full = period != p.period || !slices.Equal(led, p.led), period/2 != p.period/2
	p.period, p.led = period, append(p.led[:0], led...)
}

// dueFor reports whether a node gets a pulse in this round, whether that is slow, and whether it names the members.
// beats is the number of beats since the start.
func (p *pulseRate) dueFor(n *neighbour, beats int) (due, slow, full bool) {
	if !p.large && !p.waits || n.near == p.round {
		n.slowOn = 0
		return true, false, beats%20 == 0
	}
	first := n.slowOn != n.links
	n.slowOn = n.links
	return p.due || first, p.large, p.full || first
}

// shownMembers returns the members of a group for a pulse. Nobody needs the many learners of a large meta group.
func (p *pulseRate) shownMembers(g raft.Group, members []raft.Member) (shown []raft.Member) {
	if g != metaGroup || !p.large {
		return members
	}
	for _, m := range members {
		if m.Voter {
			shown = append(shown, m)
		}
	}
	return shown
}
