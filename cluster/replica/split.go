package replica

import (
	"cmp"
	"slices"

	"duva/persist"
	"duva/raft"
)

// A group splits on each of its nodes by itself, and no key crosses the network:
//
//	the seal is committed       the replicas of the children are created, and vote
//	the seal is applied         the state splits; the children serve, and take their first snapshots
//	Host.Retire                 a majority has them, so the parent is dropped once no child needs its files
//
// A start repeats these steps from what the log has. Two rules keep a parent and its children apart:
//
//   - Until the state of the parent has split, no message creates the replica of a child, and its state gets no call.
//   - Once the children have begun, no message creates a replica of the parent.

// Lineage says how groups split. A child has a higher number than its parent.
type Lineage interface {
	Children(g raft.Group) []raft.Group
	Parent(g raft.Group) (parent raft.Group, ok bool)
}

// Splitter is the StateMachine of a group that has children.
type Splitter interface {
	// Split hands the state, which may be empty, to the state machines of the children. It is the last call.
	Split(done func())
}

// SplitsAtOnce is the number of splits for which HasRoomToSplit looks for room.
const SplitsAtOnce = 3

const (
	// mostGroups is the number of groups for which the mailboxes of a Host with a Lineage have room.
	mostGroups = 4096

	// retireAfter is the time after which a parent whose children commit entries is dropped without Host.Retire.
	// Its entries would keep the log from deleting any segment.
	retireAfter = 10_000 * raft.Millisecond

	// leaningPause is the time between two attempts at the first snapshot of a child.
	leaningPause = 1000 * raft.Millisecond
)

// splitState is the part of a group that concerns splits.
type splitState struct {
	// As a parent:
	children      []*group  // nil: this node has not heard of a split
	childrenBegun bool      // the children have begun, here or elsewhere
	retired       bool      // see Host.Retire
	bornAt        raft.Time // when this process has created the children, or found them; 0: it has not
	ended         bool      // the state has got Split
	passedState   bool      // ... and had applied the seal

	// As a child:
	awaits       bool          // the state of the parent has not split yet
	earlyVote    *raft.Message // the last request for a vote before its replica exists
	lastFileSave raft.Seq      // the last Save that has replaced its files
	cutAt        raft.Time     // while it leans: the time of the next attempt at a snapshot
}

type (
	retirement struct{ id raft.Group }
	stateSplit struct{ parent *group }
)

func (retirement) toDriver() {}
func (stateSplit) toDriver() {}

// Retire reports that a group has split: a majority of its voters has replicas of the children. Each node needs this
// call, whether it has a replica or not. Report.Retired shows its effect. It returns false if too many calls wait.
func (h *Host) Retire(id raft.Group) bool { return h.call(retirement{id}) }

// HasRoomToSplit reports whether the disk can hold the snapshots of children beside those of their parents.
func (h *Host) HasRoomToSplit() bool { return !h.full.Load() && !h.tight.Load() }

// mostGroups returns the number of groups that the Host may come to have.
func (h *Host) mostGroups() int {
	if h.opt.Lineage == nil {
		return len(h.opt.Groups)
	}
	return mostGroups
}

// addGroup adds a place without a replica. No loop over the groups may be running.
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

// optionsOf returns the options of a group. No client waits at the followers of a child, so it announces no commits.
func (h *Host) optionsOf(id raft.Group) raft.Options {
	opt := h.opt.Raft
	opt.Announce = h.announces(id)
	return opt
}

func (h *Host) announces(id raft.Group) bool {
	return h.opt.Raft.Announce && slices.Contains(h.opt.Groups, id)
}

func compareGroup(g *group, id raft.Group) int { return cmp.Compare(g.id, id) }

// descend returns a group that is known to have begun, so all its ancestors have split. It returns nil if the
// Lineage has no such group.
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

// findDescendants adds the groups that the log has from earlier splits.
func (d *driver) findDescendants(log *persist.Log) {
	for _, id := range log.Groups() {
		if s := log.State(id); s.Replica != 0 || s.Tombstone != 0 {
			d.descend(raft.Group(id))
		}
	}
}

// bootAfterSplit adds what the other replicas of the log tell. A child is created only from a committed seal, but a
// commit index alone causes no Save.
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

// watchSplit makes each drain call advanceSplit.
func (g *group) watchSplit() {
	if d := g.driver; !slices.Contains(d.parents, g) {
		d.parents = append(d.parents, g)
	}
}

// advanceSplits takes the steps that are due in all splits.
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
	legacy, sealed := g.m.Legacy()
	switch {
	case sealed && g.bornAt == 0:
		// Only a durable, committed seal may have children: a truncation would open the parent again beside them.
		g.createChildren(&legacy)
	case sealed && g.dispensable(legacy.Index):
		// An earlier drop would delete the only files of a child, or a seal that another node still lacks.
		g.drop()
	case sealed:
		// Without snapshots of their own, the children would keep the parent's files for ever.
		g.urgeSnapshots()
	case g.childrenBegun && legacy.Self != 0:
		// The group has split without this replica, so no leader may be left to send it the seal.
		g.dropUnsealed(raft.Message{})
	}

	applied := sealed && g.view.Applied >= legacy.Index
	// A state that splits before it has reached the seal would leave the last writes out of the children's.
	if g.childrenBegun && !g.ended && !g.awaits && (applied || g.view.Self == 0) {
		g.ended, g.passedState = true, applied
		g.state.(Splitter).Split(func() { g.driver.tell(stateSplit{g}) })
	}
}

// createChildren creates the replicas of the children.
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

// dropUnsealed drops a replica that has missed its seal, or is damaged. Empty replicas of the children take its votes,
// so that the death of one more node stops nothing. Damage may have hidden their earlier votes, so then they halt.
//
// Unless the children on this node have its state, the replica stays until a message of a descendant has shown that
// the split has included its entries.
func (g *group) dropUnsealed(ofDescendant raft.Message) {
	empty, sealed := g.m.Legacy()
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
	g.createChildren(&empty) // last, so that a log with a parent and a child proves that the child began at the seal
	for _, child := range g.children {
		if damaged && child.view.Last == 0 {
			child.damaged()
		}
	}
}

// showToAncestors passes a received message to the ancestors of its group that wait to be dropped. A probe
// may be the question of another such ancestor, which shows nothing about the descendant.
func (g *group) showToAncestors(in *raft.Input) {
	d := g.driver
	if in.Receive.Kind == raft.MsgProbe {
		return
	}
	for id, ok := d.host.opt.Lineage.Parent(g.id); ok; id, ok = d.host.opt.Lineage.Parent(id) {
		if ancestor := d.host.find(id); ancestor.childrenBegun && ancestor.view.Self != 0 {
			received := *in // the driver has one Input for all Steps
			ancestor.dropUnsealed(received.Receive)
			*in = received
		}
	}
}

// leans reports whether a child needs the files of its parent.
func (g *group) leans() bool { return g.view.Leans || g.saved < g.lastFileSave }

// dispensable reports whether neither another node needs the seal, nor a child the files.
func (g *group) dispensable(seal raft.Index) bool {
	commits := func(child *group) bool { return child.view.Commit > seal }
	overdue := g.driver.stepped >= g.bornAt+retireAfter && slices.ContainsFunc(g.children, commits)
	return (g.retired || overdue) && !slices.ContainsFunc(g.children, (*group).leans)
}

func (g *group) drop() { g.step(g.driver.input(raft.InDrop)) }

// urgeSnapshots repeats the first snapshots of the children after a failure.
func (g *group) urgeSnapshots() {
	d := g.driver
	for _, child := range g.children {
		if child.view.Leans && !child.awaits && d.stepped >= child.cutAt {
			child.cutAt = d.stepped + leaningPause
			d.input(raft.InSnap).Snap.Kind = raft.SnapWanted
			child.step(&d.in)
		}
	}
}

// handOn lets the children use their states.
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
		case g.passedState: // it has a snapshot of its own, or another replica, or none
			child.state.Reset()
		}
		child.start()
		child.give()
	}
}

// hasState reports whether the group may call its state machine.
func (g *group) hasState() bool { return !g.awaits && !g.ended }

// ignores reports whether a message must not reach the machine, because it might create a replica or replace its state.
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
