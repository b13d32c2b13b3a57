package replica

import (
	"cmp"
	"slices"

	"duva/persist"
	"duva/raft"
)

// A group splits independently on each of its nodes, so no keys cross the network:
//
//	the seal is committed       the children's replicas are created, and can vote
//	the seal is applied         the state splits; the children serve requests, and take their first snapshots
//	Host.Retire                 a quorum has the children, so the parent is dropped once no child needs its files
//
// The seal is the parent's last log entry. After a restart, these steps are repeated from the contents of the log. Two
// rules keep a parent and its children apart:
//
//   - Until the parent's state has split, no message can create a child's replica, and the child's state is never
//     called.
//   - Once the children have started, no message can create a replica of the parent.

// Lineage describes how groups split. A child has a higher number than its parent.
type Lineage interface {
	Children(g raft.Group) []raft.Group
	Parent(g raft.Group) (parent raft.Group, ok bool)
}

// Splitter is the StateMachine of a group that has children.
type Splitter interface {
	// Split hands the state, which may be empty, over to the children's state machines. No other call follows it.
	Split(done func())
}

// SplitsAtOnce is the number of concurrent splits that HasRoomToSplit allows for.
const SplitsAtOnce = 3

const (
	// maxGroups is the number of groups that the mailboxes of a Host with a Lineage are sized for.
	maxGroups = 4096

	// retireAfter is how long to wait for Host.Retire before dropping a parent whose children are committing entries.
	// Otherwise the parent's entries would prevent the log from deleting any segment.
	retireAfter = 10_000 * raft.Millisecond

	// snapshotRetryPause is the retry interval for a child's first snapshot.
	snapshotRetryPause = 1000 * raft.Millisecond
)

// splitState holds a group's state for splits.
type splitState struct {
	// As a parent:
	children      []*group  // nil if this node has not heard of a split
	childrenBegun bool      // the children have started, on this node or another
	retired       bool      // see Host.Retire
	bornAt        raft.Time // when this process created or found the children, or 0
	ended         bool      // Split has been called on the state
	passedState   bool      // the state had applied the seal when Split was called

	// As a child:
	awaits       bool          // the parent's state has not split yet
	earlyVote    *raft.Message // the last vote request that arrived before the replica existed
	lastFileSave raft.Seq      // the last Save that replaced the child's files
	cutAt        raft.Time     // when to retry the first snapshot, while the child needs its parent's files
}

type (
	retirement struct{ id raft.Group }
	stateSplit struct{ parent *group }
)

func (retirement) toDriver() {}
func (stateSplit) toDriver() {}

// Retire tells the Host that a group has split, and that a majority of its voters have replicas of the children. It
// must be called on every node, whether or not the node has a replica. Report.Retired shows when it has taken effect.
// Retire returns false if too many calls are queued.
func (h *Host) Retire(id raft.Group) bool { return h.call(retirement{id}) }

// HasRoomToSplit reports whether the disk can hold the children's snapshots in addition to their parents'.
func (h *Host) HasRoomToSplit() bool { return !h.full.Load() && !h.tight.Load() }

// mostGroups returns the maximum number of groups that the Host can ever have.
func (h *Host) mostGroups() int {
	if h.opt.Lineage == nil {
		return len(h.opt.Groups)
	}
	return maxGroups
}

// addGroup adds a group that has no replica yet. It must not be called while iterating over the groups.
func (d *driver) addGroup(id raft.Group) *group {
	h := d.host
	g := &group{driver: d, id: id, state: h.opt.Ports.State(id), epoch: 1}
	g.spanDone = g.span.tell
	g.m = raft.New(h.optionsOf(id), h.located(id, raft.Boot{}))

	i, _ := slices.BinarySearchFunc(d.groups, id, compareGroup)
	all := slices.Concat(d.groups[:i], []*group{g}, d.groups[i:])
	for place, other := range all {
		other.place = place
	}
	d.groups, d.due = all, slices.Insert(d.due, i, 0)
	h.groups.Store(&all)
	return g
}

// optionsOf returns a group's Raft options. A child doesn't announce commits, because no clients wait on its followers.
func (h *Host) optionsOf(id raft.Group) raft.Options {
	opt := h.opt.Raft
	opt.Announce = h.announces(id)
	return opt
}

func (h *Host) announces(id raft.Group) bool {
	return h.opt.Raft.Announce && slices.Contains(h.opt.Groups, id)
}

func compareGroup(g *group, id raft.Group) int { return cmp.Compare(g.id, id) }

// descend returns the group with the given ID, which the caller knows to have started. Its ancestors must therefore
// have split, so descend records that and adds any missing groups. It returns nil if there is no such group.
func (d *driver) descend(id raft.Group) *group {
	if d.host.opt.Lineage == nil {
		return d.host.find(id)
	}
	if number, ok := d.host.opt.Lineage.Parent(id); ok {
		parent := d.descend(number)
		parent.childrenBegun = true
		parent.addChildren()
		parent.watchSplit()
	}
	return d.host.find(id)
}

// findDescendants adds the groups from earlier splits that are stored in the log.
func (d *driver) findDescendants(log *persist.Log) {
	for _, id := range log.Groups() {
		if s := log.State(id); s.Replica != 0 || s.Tombstone != 0 {
			d.descend(raft.Group(id))
		}
	}
}

// bootAfterSplit adds to b what can be inferred from the other replicas in the log. If a child exists, the seal must
// have been committed, although the stored commit index may not show it, because a new commit index alone doesn't cause
// a Save.
func (g *group) bootAfterSplit(b *raft.Boot) {
	b.Leans = g.awaits && b.Snap == nil && b.Floor.Index > 0
	if n := len(b.Configs); g.childrenBegun && n > 0 && b.Configs[n-1].Sealed {
		b.Hard.Commit = max(b.Hard.Commit, b.Configs[n-1].Version)
	}
}

func (d *driver) retire(id raft.Group) {
	d.calls.Add(-1)
	if g := d.descend(id); g != nil {
		g.childrenBegun, g.retired, d.changed = true, true, true
		g.watchSplit()
	}
}

func (g *group) addChildren() {
	if g.children != nil {
		return
	}
	for _, id := range g.driver.host.opt.Lineage.Children(g.id) {
		child := g.driver.addGroup(id)
		child.awaits = true
		g.children = append(g.children, child)
	}
}

// watchSplit makes every drain call advanceSplit for the group.
func (g *group) watchSplit() {
	if d := g.driver; !slices.Contains(d.parents, g) {
		d.parents = append(d.parents, g)
	}
}

// advanceSplits advances all splits in progress.
func (d *driver) advanceSplits() {
	for _, g := range d.parents {
		g.advanceSplit()
	}
	d.parents = slices.DeleteFunc(d.parents, func(g *group) bool {
		return !g.childrenBegun && !g.view.Sealed || g.ended && g.view.Self == 0
	})
}

func (g *group) advanceSplit() {
	g.addChildren()
	legacy, sealed := g.m.ChildStart()
	switch {
	case sealed && g.bornAt == 0:
		// Only create children from a durable, committed seal. If the seal were truncated, the parent would reopen
		// alongside them.
		g.createChildren(&legacy)
	case sealed && g.dispensable(legacy.Index):
		// Dropping the parent any earlier could delete a child's only files, or a seal that another node still needs.
		g.drop()
	case sealed:
		// Without their own snapshots, the children would need the parent's files forever.
		g.retrySnapshots()
	case g.childrenBegun && legacy.Self != 0:
		// The group split without this replica, so there may be no leader left to send it the seal.
		g.dropUnsealed(raft.Message{})
	}

	applied := sealed && g.view.Applied >= legacy.Index
	// If the state split before reaching the seal, the children would miss the last writes.
	if g.childrenBegun && !g.ended && !g.awaits && (applied || g.view.Self == 0) {
		g.ended, g.passedState = true, applied
		g.state.(Splitter).Split(func() { g.driver.tell(stateSplit{g}) })
	}
}

// createChildren creates the children's replicas.
func (g *group) createChildren(b *raft.Birth) {
	d := g.driver
	g.childrenBegun, g.bornAt = true, max(1, d.stepped)
	for _, child := range g.children {
		d.input(raft.InBirth).Birth = b
		child.step(&d.in)
		if m := child.earlyVote; m != nil && b.Index != 0 {
			d.input(raft.InReceive).Receive = *m
			child.step(&d.in)
		}
		child.earlyVote = nil
	}
}

// dropUnsealed drops a replica that missed its seal or is damaged. Empty replicas of the children take over its votes,
// so that the group can still survive the loss of one more node. If the parent is damaged, they halt instead, because
// the damage may have hidden votes that they cast earlier.
//
// Unless the children on this node have the parent's state, the replica is kept until a message from a descendant
// proves that the split included its entries.
func (g *group) dropUnsealed(ofDescendant raft.Message) {
	empty, sealed := g.m.ChildStart()
	damaged := g.view.Role == raft.Halted
	born := g.bornAt != 0 || slices.ContainsFunc(g.children, func(child *group) bool { return child.view.Self != 0 })
	switch {
	case sealed:
	case born && !slices.ContainsFunc(g.children, (*group).leans):
		g.drop()
	default:
		g.m.SetOldPeers(!g.driver.storesHistories())
		g.driver.input(raft.InSupersede).Receive = ofDescendant
		g.step(&g.driver.in)
	}
	if g.view.Self != 0 {
		return
	}
	// Create the empty children only after the parent has been dropped. That way, if a log holds both a parent and its
	// child, the child is known to have begun at the seal.
	g.createChildren(&empty)
	for _, child := range g.children {
		if damaged && child.view.Last == 0 {
			child.damaged()
		}
	}
}

// showToAncestors passes a received message to those ancestors of its group that are waiting to be dropped. Probes are
// skipped, because a probe may come from another such ancestor, and then proves nothing about the descendant.
func (g *group) showToAncestors(in *raft.Input) {
	d := g.driver
	if in.Receive.Kind == raft.MsgProbe {
		return
	}
	for id, ok := d.host.opt.Lineage.Parent(g.id); ok; id, ok = d.host.opt.Lineage.Parent(id) {
		if ancestor := d.host.find(id); ancestor.childrenBegun && ancestor.view.Self != 0 {
			received := *in // the driver reuses one Input for all Steps
			ancestor.dropUnsealed(received.Receive)
			*in = received
		}
	}
}

// leans reports whether a child still depends on its parent's files.
func (g *group) leans() bool { return g.view.Leans || g.saved < g.lastFileSave }

// dispensable reports whether the parent can be dropped. No child may need its files, and either Host.Retire has
// confirmed that no other node needs its seal, or the wait for that has timed out (see retireAfter).
func (g *group) dispensable(seal raft.Index) bool {
	commits := func(child *group) bool { return child.view.Commit > seal }
	overdue := g.driver.stepped >= g.bornAt+retireAfter && slices.ContainsFunc(g.children, commits)
	return (g.retired || overdue) && !slices.ContainsFunc(g.children, (*group).leans)
}

func (g *group) drop() { g.step(g.driver.input(raft.InDrop)) }

// retrySnapshots retries the children's first snapshots after a failure.
func (g *group) retrySnapshots() {
	d := g.driver
	for _, child := range g.children {
		if child.view.Leans && !child.awaits && d.stepped >= child.cutAt {
			child.cutAt = d.stepped + snapshotRetryPause
			d.input(raft.InSnap).Snap.Kind = raft.SnapWanted
			child.step(&d.in)
		}
	}
}

// handOn lets the children start using their states after the parent's state has split.
func (g *group) handOn() {
	d := g.driver
	for _, child := range g.children {
		child.awaits = false
		switch {
		case child.view.Leans && g.passedState:
			d.input(raft.InInherit).Campaigns = g.view.Role == raft.Leader
			d.in.History = g.m.History()
			child.step(&d.in)
		case child.view.Leans:
			child.damaged()
		// Discard the inherited state: the child has its own snapshot, a different replica, or no replica.
		case g.passedState:
			child.state.Reset()
		}
		child.start()
		child.give()
	}
}

// hasState reports whether the group may call its state machine.
func (g *group) hasState() bool { return !g.awaits && !g.ended }

// ignores reports whether a message must be kept from the Raft machine, because it might create a replica or replace
// its state.
func (g *group) ignores(m *raft.Message) bool {
	if !g.awaits {
		return g.childrenBegun && m.To != g.view.Self
	}
	if m.Kind == raft.MsgVote && g.view.Self == 0 {
		ballot := m.Clone()
		g.earlyVote = &ballot
	}
	return m.To != g.view.Self || m.Kind == raft.MsgSnapChunk
}
