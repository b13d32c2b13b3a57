package moves

import (
	"fmt"
	"time"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/placement"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

const (
	// TransferPeriod is the time between two transfers of a lead, so that each of them ends quickly.
	TransferPeriod = 100 * time.Millisecond

	outcomeTime = 2 * time.Second        // the longest wait for the outcome of a step
	retryPause  = 100 * time.Millisecond // after a step that has failed
	answerTime  = time.Second            // the longest wait for the release of a replica

	// releaseTime is the time after which a node uses a released replica again, if that still exists. The leader
	// relies on an answer for half of this time.
	releaseTime = 6 * time.Second
)

// Mover takes the groups that this node leads to their wanted members, with one step at a time in each. The zero value
// is ready for use.
type Mover struct {
	groups       []group
	nextTransfer time.Duration // its earliest time
	stop         stop          // the last one of another node
}

// group is the state of the moves of one group.
type group struct {
	seen      placement.Group // the members, if this node leads the group
	busyUntil time.Duration   // a step or a release may be under way until then
	requested release         // by this node as the leader
	granted   release         // of this node's own replica
}

// release names a replica that clients do not use for some time.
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

// Order is a step that the leader of a group must take now, unless its Kind is placement.None. Mover.Ended must follow
// with the outcome, or Mover.Resume if there will be none.
type Order struct {
	placement.Step
	Group raft.Group
	Base  raft.Index // the version of the members to which the step applies

	// ReleaseFirst says that the leader must not take the step yet, but ask the node to release its replica.
	ReleaseFirst bool
}

// Change returns the request for an order that changes the members.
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

// mayChange reports whether a replica may change the members of its group. Those of a child wait for the end of the
// split, of which the topology of a removed node does not tell.
func (f Facts) mayChange(r *replica.Report) bool {
	if !groups.Leads(&r.View) || r.View.Sealed {
		return false
	}
	return r.Group == groups.Meta || f.Topology.Has(groups.Shard(r.Group)) || f.Outsider()
}

// observe records the present and the wanted members of a group that this node leads.
func (g *group) observe(f Facts, r *replica.Report) {
	var want []topology.Want
	switch {
	case f.Outsider(): // any member may take over
		for _, m := range f.Topology.Members {
			want = append(want, topology.Want{Node: m.ID})
		}
	case r.Group == groups.Meta:
		want = placement.Meta(f.Input(), f.Self, r.Config.Members)
	default:
		want = f.Topology.Shards[groups.Shard(r.Group)].Want
	}
	g.seen.Observe(raft.Time(f.Now), r.View.Self, want, r.Members)
	for i := range g.seen.Members {
		m := &g.seen.Members[i]
		m.MayReturn = f.InMemory && f.Topology.Member(m.Node) != nil
	}
}

// begin records that an order is under way, and returns it. It returns none if the order has to wait.
func (m *Mover) begin(f Facts, o Order) Order {
	state := m.group(o.Group)
	switch {
	case o.Kind == placement.None, o.Kind == placement.Transfer && f.Now < m.nextTransfer:
		return Order{}
	case o.Kind == placement.Transfer:
		m.nextTransfer = f.Now + TransferPeriod
	case state.needsRelease(f, &o):
		state.requested = release{o.Replica, f.Now + releaseTime/2}
		state.busyUntil = f.Now + answerTime
		o.ReleaseFirst = true
		return o
	}
	state.busyUntil = f.Now + outcomeTime
	return o
}

// needsRelease reports whether an order removes a replica that clients may still use.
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

// Release records that the leader of a group is about to remove this node's replica.
func (m *Mover) Release(f groups.Facts, g raft.Group) {
	m.group(g).granted = release{f.Reports[g].View.Self, f.Now + releaseTime}
}

// Released reports whether clients must not use this node's replica of a group because of Release.
func (m *Mover) Released(f groups.Facts, g raft.Group) bool {
	return m.group(g).granted.covers(f.Reports[g].View.Self, f.Now)
}
