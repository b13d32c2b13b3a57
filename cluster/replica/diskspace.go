package replica

import (
	"slices"

	"duva/persist"
	"duva/raft"
)

// If the disk filled up completely, the log could not even store the deletions and snapshots that would free space. So
// the log actor tells the driver how much space is left, and the driver admits entries accordingly:
//
//	the log is too long      client writes wait in the driver, and are throttled until snapshots have shortened it
//	the disk is full         client writes fail unless they delete keys; other nodes take over leadership if they can
//	no quorum has room       client writes fail likewise, and so do deletions that don't fit on enough followers
//	only a few blocks left   this reserve is mainly for elections and commands that delete all keys; see hasRoomFor
//
// As a result, snapshot records always fit, and a node can always recover from a full disk by deleting data.

// Effect describes how a command affects the size of the data.
type Effect uint8

const (
	Adds    Effect = iota // the data may grow
	Deletes               // the data cannot grow
	Empties               // all data, or a whole database, is deleted
)

// Submit is like Propose, but for client commands, which wait while the log is too long. The driver only calls effect
// if disk space is low.
func (h *Host) Submit(id raft.Group, p raft.Proposal, effect func(data []byte) Effect) bool {
	g := h.find(id)
	return g != nil && h.driver.admit(unusedSubmits.get(submitted{g, p, effect, 0}), 1,
		&h.driver.calls, h.opt.Limits.Calls, h.driver.ref.TellNext)
}

// submitted is a proposal made through Submit.
type submitted struct {
	group *group
	raft.Proposal
	effect func(data []byte) Effect
	since  raft.Time // roughly when it reached the driver
}

// SetDiskLimit sets the maximum combined size of the log and the snapshots, in bytes. If it is 0, only the disk limits
// them. It takes effect within a second.
func (h *Host) SetDiskLimit(bytes int64) { h.diskLimit.Store(bytes) }

// allowance tells the driver how much disk space it may use. The log actor computes it.
type allowance struct {
	entries, follow, last int64 // see persist.Room
	waits                 bool  // client commands must wait
	full                  bool  // client commands must fail, unless they delete
	urgent                bool  // snapshots must not be postponed
	earned                int64 // total bytes of write credit earned by snapshot progress; see setRoom
}

func (*submitted) toDriver() {}
func (allowance) toDriver()  {}

func (g *group) propose(p raft.Proposal, frees bool) {
	g.proposals = append(g.proposals, p)
	in := g.driver.input(raft.InPropose)
	in.Propose, in.Frees = g.proposals, frees
	g.step(in)
	g.proposals = emptied(g.proposals)
}

// refuse fails a proposal without passing it to the Raft machine.
func (g *group) refuse(id uint64, why raft.Reason) {
	g.driver.host.opt.Ports.Done(g.id, raft.Outcome{ID: id, Of: raft.OfProposal, Result: raft.NotExecuted,
		Why: why, Leader: g.view.Leader, Node: g.view.Node})
}

// shortCommandBytes is the total size up to which a message's commands may use part of the disk's reserve, whatever
// their effect. It is enough for a DEL.
const shortCommandBytes = 256

// Judge is a StateMachine that knows the effects of its commands. The driver only calls Effect if disk space is low.
type Judge interface {
	Effect(data []byte) Effect
}

// receive passes a message to the Raft machine. It drops the message if its entries don't fit on the disk, if it asks
// for a follower lease while those are disabled, or if a split forbids it (see ignores).
func (g *group) receive(in *raft.Input) {
	d, m := g.driver, &in.Receive
	if len(d.parents) > 0 {
		g.showToAncestors(in)
	}
	d.histories = d.histories || m.Kind == raft.MsgSnapChunk && m.Granted
	if m.Kind == raft.MsgLease && m.Granted && !d.usesLeases() {
		return
	}
	if g.ignores(m) {
		return
	}
	fits := d.hasRoomFor(m)
	if len(m.Entries) > 0 {
		g.dropped = !fits
	}
	if !fits {
		return
	}
	room := max(d.room.entries, min(d.room.follow, shortCommandBytes))
	// Report no room, because even a short entry cannot be appended before the dropped one.
	if g.dropped && g.view.Role != raft.Leader {
		room = 0
	}
	g.m.SetRoom(room)
	g.m.SetOldPeers(!d.storesHistories())
	g.step(in)
}

// hasRoomFor reports whether the entries in a leader's message fit on the disk. If not, the driver drops the message,
// and the leader resends it.
//
// Short commands may use part of the reserve, so that deletions commit even if the leader has a little more space than
// this node. They must not use all of it: a command that empties the state, such as FLUSHALL, must still fit, whether
// it comes from the leader or this node is the leader after its next restart.
func (d *driver) hasRoomFor(m *raft.Message) bool {
	bytes := int64(0)
	for i := range m.Entries {
		if e := &m.Entries[i]; e.Kind == raft.Command {
			bytes += int64(len(e.Data))
		}
	}
	fits := func(room int64) bool { return d.unwritten+bytes <= room }
	// No-ops and configurations always pass, because a group with full disks must still elect leaders and replace
	// members.
	if bytes == 0 || fits(d.room.entries) || bytes <= shortCommandBytes && fits(d.room.follow) {
		return true
	}
	g := d.host.find(m.Fence.Group)
	// The space beyond room.last is needed for an election after the next restart.
	if g == nil || !fits(d.room.last) {
		return false
	}
	// A new leader serves nothing, not even a FLUSHALL, until its no-op commits. So the commands before the no-op must
	// pass too.
	if fits(d.room.last/2) && slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.Noop }) {
		return true
	}
	judge, ok := g.state.(Judge)
	// A state that is not a Judge cannot be emptied, so saving the reserve for that would block its commits forever.
	if !ok {
		return bytes <= shortCommandBytes
	}
	return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool {
		return e.Kind == raft.Command && judge.Effect(e.Data) == Empties
	})
}

// tellRoom sends the allowance to the driver, if it has changed.
func (a *logActor) tellRoom() {
	// While more than this is left, the exact amount can wait, because each flush also carries an allowance.
	const plenty = 1 << 30
	old := a.allowed
	if now := a.allow(); now.waits != old.waits || now.full != old.full ||
		min(now.last, plenty) != min(old.last, plenty) ||
		min(now.entries, plenty) != min(old.entries, plenty) || now.urgent != old.urgent || now.earned != old.earned {
		a.host.driver.tell(now)
	}
}

// shrinkBytes is the minimum amount by which the data must shrink to trigger new snapshots.
const shrinkBytes = 8 << 20

// measureData returns the size of the data, or 0 if it is unknown, and updates the peak.
func (a *logActor) measureData() int64 {
	if a.host.opt.Ports.Data == nil {
		return 0
	}
	data := a.host.opt.Ports.Data()
	a.peak = max(a.peak, data)
	return data
}

// watchData requests new snapshots once the data has shrunk by a quarter of its peak plus shrinkBytes, so that the
// files shrink too.
func (a *logActor) watchData() {
	data := a.measureData()
	if data < a.peak-a.peak/4-shrinkBytes {
		a.peak = data
		hasNone := func(g persist.Group) bool { return a.log.State(g).Snap == nil }
		a.requestSnapshots(slices.DeleteFunc(a.log.Groups(), hasNone))
	}
}
