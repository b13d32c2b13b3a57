package replica

import (
	"slices"

	"duva/persist"
	"duva/raft"
)

// A log on a full disk could not even store the deletions and snapshots that would make room. So the log actor tells
// the driver how much room the disk has, and the driver admits entries accordingly:
//
//	the log is too long      writes of clients wait in the driver, and are throttled until snapshots have shortened it
//	the disk is full         they fail, unless they delete keys; other nodes take the lead if they can
//	most followers are full  they fail in the same way, and so do deletions for which those have no room
//	its last blocks remain   only entries that delete all keys are appended, on leaders and on followers
//
// So the records of snapshots always find room, and a node can delete its way out of a full disk.

// Effect is the effect of a command on the size of the data.
type Effect uint8

const (
	Adds    Effect = iota // the data may grow
	Deletes               // it cannot grow
	Empties               // all of it is deleted, or a whole database
)

// Submit is Propose for the commands of clients, which wait while the log is too long. The driver calls effect only if the disk is short
// of room.
func (h *Host) Submit(id raft.Group, p raft.Proposal, effect func(data []byte) Effect) bool {
	g := h.find(id)
	return g != nil && h.driver.admit(unusedSubmits.get(submitted{g, p, effect, 0}), 1, &h.driver.calls, h.opt.Limits.Calls, h.driver.ref.TellNext)
}

// submitted is a proposal of Submit.
type submitted struct {
	group *group
	raft.Proposal
	effect func(data []byte) Effect
	since  raft.Time // when it reached the driver, roughly
}

// SetDiskLimit sets the most that the log and the snapshots should take together, in bytes. With 0 they are limited only by the disk.
// It takes effect within a second.
func (h *Host) SetDiskLimit(bytes int64) { h.diskLimit.Store(bytes) }

// allowance is the room that the log actor gives to the driver.
type allowance struct {
	entries, follow, last int64 // see persist.Room
	waits                 bool  // the commands of clients must wait
	full                  bool  // they must fail, unless they delete
	urgent                bool  // no snapshot may be put off
	earned                int64 // bytes that snapshots have earned for waiting commands since the start: see setRoom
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

// refuse ends a proposal that the machine has not seen.
func (g *group) refuse(id uint64, why raft.Reason) {
	g.driver.host.opt.Ports.Done(g.id, raft.Outcome{ID: id, Of: raft.OfProposal, Result: raft.NotExecuted, Why: why, Leader: g.view.Leader, Node: g.view.Node})
}

// shortCommands is the most that the commands in a message may have to be appended to the reserve of a disk: enough for a DEL.
const shortCommands = 256

// Judge is a StateMachine that knows the effects of its commands. The driver calls Effect only if the disk is short of room.
type Judge interface {
	Effect(data []byte) Effect
}

// receive passes a message to the machine, unless the disk has no room for it.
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
	room := max(d.room.entries, min(d.room.follow, shortCommands))
	if g.dropped && g.view.Role != raft.Leader { // no entry can pass the one that does not fit
		room = 0
	}
	g.m.SetRoom(room)
	g.m.SetOldPeers(!d.storesHistories())
	g.step(in)
}

// hasRoomFor reports whether the disk has room for the entries in a message of a leader. If not, the driver drops the message, and
// the leader repeats it.
//
// Short commands may take a part of the reserve, so that deletions commit although the leader has a little more room. The rest
// is for a message that empties the state: this node may lead after the next start, and must then be able to append such an entry itself.
func (d *driver) hasRoomFor(m *raft.Message) bool {
	bytes := int64(0)
	for i := range m.Entries {
		if e := &m.Entries[i]; e.Kind == raft.Command {
			bytes += int64(len(e.Data))
		}
	}
	fits := func(room int64) bool { return d.unwritten+bytes <= room }
	// Noops and configurations always pass, because a group on full disks must still elect and replace members.
	if bytes == 0 || fits(d.room.entries) || bytes <= shortCommands && fits(d.room.follow) {
		return true
	}
	g := d.host.find(m.Fence.Group)
	// Beyond this, the next start would have no room for its election.
	if g == nil || !fits(d.room.last) {
		return false
	}
	// A new leader serves nothing until its noop commits, not even a flush. So the commands before that must pass, too.
	if fits(d.room.last/2) && slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.Noop }) {
		return true
	}
	judge, ok := g.state.(Judge)
	// Such a state cannot be emptied, so it would never commit again if the reserve were kept for that.
	if !ok {
		return bytes <= shortCommands
	}
	return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.Command && judge.Effect(e.Data) == Empties })
}

// tellRoom sends the allowance to the driver, if it has changed.
func (a *logActor) tellRoom() {
	const plenty = 1 << 30 // changes of so much room do not matter before the next flush
	old := a.allowed
	if now := a.allow(); now.waits != old.waits || now.full != old.full || min(now.last, plenty) != min(old.last, plenty) ||
		min(now.entries, plenty) != min(old.entries, plenty) || now.urgent != old.urgent || now.earned != old.earned {
		a.host.driver.tell(now)
	}
}

// shrinkBytes is the least amount by which the data must shrink before the snapshots are replaced for that reason.
const shrinkBytes = 8 << 20

// measureData returns the size of the data, or 0 if it is unknown, and notes its peak.
func (a *logActor) measureData() int64 {
	if a.host.opt.Ports.Data == nil {
		return 0
	}
	data := a.host.opt.Ports.Data()
	a.peak = max(a.peak, data)
	return data
}

// watchData asks for new snapshots after a quarter of the data has been deleted, so that the files shrink, too.
func (a *logActor) watchData() {
	data := a.measureData()
	if data < a.peak-a.peak/4-shrinkBytes {
		a.peak = data
		hasNone := func(g persist.Group) bool { return a.log.State(g).Snap == nil }
		a.requestSnapshots(slices.DeleteFunc(a.log.Groups(), hasNone))
	}
}
