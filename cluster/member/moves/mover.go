package moves

import (
	"fmt"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/placement"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

const (
	// TransferPeriod is the minimum interval between a Mover's leadership transfers. Transfers that run at the same
	// time each take much longer.
	TransferPeriod = 100 * time.Millisecond

	outcomeTimeout = 2 * time.Second        // how long to wait for the outcome of a step
	retryPause     = 100 * time.Millisecond // the delay after a failed step
	answerTimeout  = time.Second            // how long to wait for a node to release a replica

	// releaseTime is how long a node stops using a replica that it has released in preparation for its removal. If the
	// replica still exists after that, the node uses it again. The leader relies on a release for only half this time.
	releaseTime = 6 * time.Second
)

// Mover moves the groups that this node leads toward their desired membership, one step at a time per group. The zero
// value is ready to use.
type Mover struct {
	groups       []group
	nextTransfer time.Duration // the earliest time for the next leadership transfer
	stop         stop          // the most recent stop of another node
}

// group is the move state of one group.
type group struct {
	seen      placement.Group // the members, if this node leads the group
	busyUntil time.Duration   // a step or release may be in progress until this time
	requested release         // the release that this node requested as leader
	granted   release         // the release of this node's own replica
}

// release identifies a replica that clients must temporarily not use.
type release struct {
	replica raft.ReplicaID
	until   time.Duration
}

func (r release) covers(id raft.ReplicaID, now time.Duration) bool {
	return r.replica == id && now < r.until
}

func (m *Mover) group(g raft.Group) *group {
	m.groups = sliceutil.Padded(m.groups, int(g)+1)
	return &m.groups[g]
}

// Order is a step for a group's leader. Unless its Kind is placement.None or ReleaseFirst is set, the leader must take
// the step now, and then call Mover.Ended with the outcome, or Mover.Resume if there won't be one.
type Order struct {
	placement.Step
	Group raft.Group
	Base  raft.Index // the membership version that the step applies to

	// ReleaseFirst means that the leader must not take the step yet. It must first ask the node to release its replica,
	// and call Mover.Resume when that request has ended.
	ReleaseFirst bool
}

// Change returns the Raft request for an order that changes membership.
func (o *Order) Change(id uint64) raft.Change {
	switch o.Kind {
	case placement.AddLearner:
		return raft.Change{ID: id, Base: o.Base, Kind: raft.AddLearner, Node: o.Node}
	case placement.Promote:
		return raft.Change{ID: id, Base: o.Base, Kind: raft.Promote, Replica: o.Replica}
	case placement.Remove:
		return raft.Change{ID: id, Base: o.Base, Kind: raft.Remove, Replica: o.Replica}
	}
	panic(fmt.Sprintf("moves: the step %v changes no members", o.Kind))
}

// Next observes a group, and returns its next order.
func (m *Mover) Next(f Facts, g raft.Group) Order {
	if f.Topology.Version == 0 && !f.Outsider() {
		return Order{}
	}
	r, state := &f.Reports[g], m.group(g)
	if !f.mayChange(r) {
		state.seen = placement.Group{}
		return Order{}
	}
	state.observe(f, r)
	m.stop.hurry(&state.seen, f.Now)
	if f.Now < state.busyUntil || r.View.Version != r.View.Committed {
		return Order{}
	}
	next := placement.NextStep
	if f.Outsider() {
		next = placement.HandOver
	}
	return m.begin(f, Order{Step: next(&state.seen), Group: g, Base: r.View.Version})
}

// mayChange reports whether a replica may change its group's membership. It must be the leader, and must not be sealed
// for a split. A child shard's leader must also wait until the topology shows that the split has finished. A removed
// node skips that wait, because its topology would never be updated.
func (f Facts) mayChange(r *replica.Report) bool {
	if !groups.Leads(&r.View) || r.View.Sealed {
		return false
	}
	return r.Group == groups.Meta || f.Topology.Has(groups.Shard(r.Group)) || f.Outsider()
}

// observe records the current and desired members of a group that this node leads.
func (g *group) observe(f Facts, r *replica.Report) {
	var want []topology.Want
	switch {
	case f.Outsider(): // this node was removed, so any member may take over
		for _, m := range f.Topology.Members {
			want = append(want, topology.Want{Node: m.ID})
		}
	case r.Group == groups.Meta:
		want = placement.Meta(f.Input(), f.Self, r.Config.Members)
	default:
		want = f.Topology.Shards[groups.Shard(r.Group)].Want
	}
	g.seen.Observe(raft.Time(f.Now), r.View.Self, want, r.Members)
	g.seen.Pairs = placement.Pairs(f.Topology, f.InMemory)
	for i := range g.seen.Members {
		m := &g.seen.Members[i]
		m.MayReturn = f.InMemory && f.Topology.Member(m.Node) != nil
	}
}

// begin records that an order is in progress, and returns it. If the order has to wait, it returns the zero Order.
func (m *Mover) begin(f Facts, o Order) Order {
	state := m.group(o.Group)
	switch {
	case o.Kind == placement.None, o.Kind == placement.Transfer && f.Now < m.nextTransfer:
		return Order{}
	case o.Kind == placement.Transfer:
		m.nextTransfer = f.Now + TransferPeriod
	case state.needsRelease(f, &o):
		state.requested = release{o.Replica, f.Now + releaseTime/2}
		state.busyUntil = f.Now + answerTimeout
		o.ReleaseFirst = true
		return o
	}
	state.busyUntil = f.Now + outcomeTimeout
	return o
}

// needsRelease reports whether the leader must ask for a release before it carries out an order. That is the case if
// the order removes a shard's replica from a responsive node that has not been asked recently.
func (g *group) needsRelease(f Facts, o *Order) bool {
	if o.Kind != placement.Remove || o.Group == groups.Meta {
		return false
	}
	answers := f.Neighbours.Linked(o.Node) && f.Neighbours.Of(o.Node).Silence(f.Now) <= SilentAfter
	return answers && !g.requested.covers(o.Replica, f.Now)
}

// Ended records the outcome of a step.
func (m *Mover) Ended(g raft.Group, result raft.Result, now time.Duration) {
	if result == raft.Committed {
		m.Resume(g)
	} else {
		m.group(g).busyUntil = now + retryPause
	}
}

// Resume allows the next order for a group.
func (m *Mover) Resume(g raft.Group) { m.group(g).busyUntil = 0 }

// Release records that a group's leader is about to remove this node's replica.
func (m *Mover) Release(f groups.Facts, g raft.Group) {
	m.group(g).granted = release{f.Reports[g].View.Self, f.Now + releaseTime}
}

// Released reports whether clients must not use this node's replica of a group because of Release.
func (m *Mover) Released(f groups.Facts, g raft.Group) bool {
	return m.group(g).granted.covers(f.Reports[g].View.Self, f.Now)
}
