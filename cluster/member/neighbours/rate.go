package neighbours

import (
	"slices"
	"time"

	"duva/cluster/level"
	"duva/cluster/member/groups"
	"duva/cluster/replica"
	"duva/raft"
)

// If every node sent every other node 20 pulses (node-level heartbeats) a second, the traffic would grow quadratically
// with the cluster. In a large cluster, a node therefore sends a pulse on every beat (timer tick) only to its leaders
// and followers, where the pulse shares a packet with Raft heartbeats. Other nodes get slow pulses, plus an immediate
// one when the node gains or loses leadership of a group. Each pulse says whether it is slow, so the sender and
// receiver need not agree on the topology.

const (
	slowPeriod   = 500 * time.Millisecond
	largeCluster = 10 // members
)

// beatsPerList is the number of beats between frequent pulses that list the groups' members. Pulses to the meta group's
// leader always list them.
const beatsPerList = 20

// round is the state of the latest round of pulses.
type round struct {
	number uint64
	led    []ledTerm      // the groups that this node leads
	offset int64          // see Pulse
	full   bool           // this round's frequent pulses list the groups' members
	claims []groups.Claim // reusable buffer for Pulse.Claims

	large bool
	// joining is set while this node has no topology yet, and keeps connections to more than level.FewMembers nodes. It
	// already sends fewer pulses, but doesn't mark them as slow, because it doesn't know the cluster's feature level.
	joining bool
	slow    slowRound
}

// slowRound is the part of a round that concerns slow pulses.
type slowRound struct {
	period time.Duration // the number of the current slowPeriod
	led    []ledTerm     // the leadership that the last slow pulses announced
	due    bool
	full   bool // this round's slow pulses list the groups' members
}

// ledTerm is a term in which this node leads a group.
type ledTerm struct {
	group raft.Group
	term  raft.Term
}

// rate decides how often one neighbour gets a pulse.
type rate struct {
	near     uint64 // the last round in which one of the two nodes was the other's follower
	shares   uint64 // the last round in which both nodes held the same shard
	slowLink uint64 // the connection (see Neighbour.links) that carried the last pulse, if that was slow; otherwise 0
}

// BeginRound prepares a round of pulses. ttl is the node's ttl setting, and beats is the number of beats since startup.
// sparse is true if some nodes get fewer pulses, in which case sharers lists the nodes that share a shard with this
// one.
func (t *Table) BeginRound(f groups.Facts, ttl time.Duration, beats int) (sharers []raft.NodeID, sparse bool) {
	r := &t.round
	r.number++
	r.full = beats%beatsPerList == 0
	r.noteReplicas(f.Reports)

	// Slow pulses are not used with a single shard, where all nodes work together, or with a short ttl, which requires
	// frequent heartbeats.
	maySlow := len(f.Topology.Shards) > 1 && ttl >= 3*slowPeriod
	r.large = maySlow && len(f.Topology.Members) >= largeCluster
	r.joining = f.Topology.Version == 0 && len(t.kept) > level.FewMembers
	if !r.sparse() {
		return nil, false
	}
	r.slow.begin(r.led, f.Now)
	return t.markPartners(f), true
}

func (r *round) sparse() bool { return r.large || r.joining }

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

// markPartners marks this node's leaders and followers for frequent pulses, and returns the nodes that share a shard
// with it.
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

// PulseFor returns this round's pulse for a node, if one is due. The caller fills in Cluster, Clock and Origins. The
// next call overwrites Claims.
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
		if to == planner || full { // the meta group's leader plans the moves, so it always gets the members
			c.Members = r.shownMembers(report)
		}
		r.claims = append(r.claims, c)
	}
	return Pulse{Version: f.Topology.Version, Offset: r.offset, Claims: r.claims, Slow: slow}, true
}

// claimFor returns a leader's claim for one receiver, without the members.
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

// dueFor reports whether a node gets a pulse in this round, whether the pulse is slow, and whether it lists the
// members.
func (r *round) dueFor(n *Neighbour) (due, slow, full bool) {
	if !r.sparse() || n.rate.near == r.number {
		n.rate.slowLink = 0
		return true, false, r.full
	}
	first := n.rate.slowLink != n.links
	n.rate.slowLink = n.links
	return r.slow.due || first, r.large, r.slow.full || first
}

// shownMembers returns the members to list in a pulse. It omits a large meta group's many learners, which nobody needs.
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
