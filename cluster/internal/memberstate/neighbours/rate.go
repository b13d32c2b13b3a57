package neighbours

import (
	"slices"
	"time"

	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/replica"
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

// beatsPerList is the number of beats between two pulses that name the members of the groups.
const beatsPerList = 20

// round is the state of the latest round of pulses.
type round struct {
	number uint64
	led    []ledTerm      // by this node
	offset int64          // see Pulse
	full   bool           // the frequent pulses name the members of the groups
	claims []groups.Claim // the memory for Pulse.Claims

	large bool
	joins bool // this node joins many others. It does not know their level, so it marks no pulse as slow
	slow  slowRound
}

// slowRound is the part of a round that concerns the slow pulses.
type slowRound struct {
	period time.Duration // the number of the present slowPeriod
	led    []ledTerm     // as these pulses have last told
	due    bool
	full   bool // they name the members of the groups
}

// ledTerm is a term in which this node leads a group.
type ledTerm struct {
	group raft.Group
	term  raft.Term
}

// rate decides how often one neighbour gets a pulse.
type rate struct {
	near   uint64 // the last round in which one of the two nodes followed the other
	shares uint64 // the last round in which they held the same shard
	slowOn uint64 // Neighbour.links when the last pulse left, if that was slow; otherwise 0
}

// BeginRound prepares a round of pulses. ttl is that setting, and beats counts the beats since the start. If some nodes
// get fewer pulses, sparse is true, and sharers has the nodes that share a shard with this one.
func (t *Table) BeginRound(f groups.Facts, ttl time.Duration, beats int) (sharers []raft.NodeID, sparse bool) {
	r := &t.round
	r.number++
	r.full = beats%beatsPerList == 0
	r.noteReplicas(f.Reports)

	// All nodes of a replicated cluster work together, and a short ttl needs frequent signs of life.
	maySlow := f.Topology.Level >= level.ManyMembers && len(f.Topology.Shards) > 1 && ttl >= 3*slowPeriod
	r.large = maySlow && len(f.Topology.Members) >= largeCluster
	r.joins = f.Topology.Version == 0 && len(t.kept) > level.FewMembers
	if !r.sparse() {
		return nil, false
	}
	r.slow.begin(r.led, f.Now)
	return t.markPartners(f), true
}

func (r *round) sparse() bool { return r.large || r.joins }

func (r *round) noteReplicas(reports groups.Reports) {
	r.led, r.offset = r.led[:0], 0
	for i := range reports {
		g, v := reports[i].Group, &reports[i].View
		if g != groups.Meta {
			r.offset += int64(v.Applied)
		}
		if groups.Leads(v) {
			r.led = append(r.led, ledTerm{g, v.Term})
		}
	}
}

func (s *slowRound) begin(led []ledTerm, now time.Duration) {
	period := now / slowPeriod
	s.due = period != s.period || !slices.Equal(led, s.led)
	s.full = period/2 != s.period/2
	s.period, s.led = period, append(s.led[:0], led...)
}

// markPartners marks the leaders and followers of this node as near, and returns the nodes that share a shard with it.
func (t *Table) markPartners(f groups.Facts) (sharers []raft.NodeID) {
	mark := func(g raft.Group, id raft.NodeID, near bool) {
		n := t.known[id]
		if n == nil {
			return
		}
		if near {
			n.rate.near = t.round.number
		}
		if g != groups.Meta && n.rate.shares != t.round.number && id != f.Self {
			n.rate.shares = t.round.number
			sharers = append(sharers, id)
		}
	}
	for i := range f.Reports {
		r := &f.Reports[i]
		leads := groups.Leads(&r.View)
		if !leads && r.View.Leader != 0 { // a new replica knows its leader before it knows the members
			mark(r.Group, r.View.Node, true)
		}
		if !leads && r.Group == groups.Meta {
			continue
		}
		for _, member := range r.Config.Members {
			mark(r.Group, member.Node, leads)
		}
	}
	return sharers
}

// PulseFor returns the pulse of this round for a node, if one is due. The caller adds Cluster, Clock and Origins. The
// next call overwrites the claims.
func (t *Table) PulseFor(f groups.Facts, to raft.NodeID) (p Pulse, due bool) {
	r := &t.round
	due, slow, full := r.dueFor(t.Of(to))
	if !due {
		return Pulse{}, false
	}
	planner, _ := f.Leader(groups.Meta)
	r.claims = r.claims[:0]
	for _, led := range r.led {
		report := &f.Reports[led.group]
		c := claimFor(report, to)
		if to == planner || full { // the other nodes need the members for CLUSTER MOVES only
			c.Members = r.shownMembers(report)
		}
		r.claims = append(r.claims, c)
	}
	return Pulse{Version: f.Topology.Version, Offset: r.offset, Claims: r.claims, Slow: slow}, true
}

// claimFor returns the claim of a leader for one node, without the members.
func claimFor(leader *replica.Report, to raft.NodeID) groups.Claim {
	c := groups.Claim{Group: leader.Group, Term: leader.View.Term}
	if leader.View.Version != leader.View.Committed {
		return c
	}
	c.Highest = leader.Config.Highest
	for _, m := range leader.Config.Members {
		if m.Node == to {
			c.Yours = m.Replica
		}
	}
	return c
}

// dueFor reports whether a node gets a pulse in this round, whether that is slow, and whether it names the members.
func (r *round) dueFor(n *Neighbour) (due, slow, full bool) {
	if !r.sparse() || n.rate.near == r.number {
		n.rate.slowOn = 0
		return true, false, r.full
	}
	first := n.rate.slowOn != n.links
	n.rate.slowOn = n.links
	return r.slow.due || first, r.large, r.slow.full || first
}

// shownMembers returns the members of a group for a pulse. Nobody needs the many learners of a large meta group.
func (r *round) shownMembers(leader *replica.Report) (shown []raft.Member) {
	if leader.Group != groups.Meta || !r.large {
		return leader.Config.Members
	}
	for _, m := range leader.Config.Members {
		if m.Voter {
			shown = append(shown, m)
		}
	}
	return shown
}
