package replica

import (
	"time"

	"duva/actor"
	"duva/raft"
)

// When a node reads many sockets in one turn of its event loop, it opens a batch; see actor.System.BeginBatch. The
// driver then drains (carries out the work that its inputs have caused) only once for all of them, and sends its
// messages at the very end. With a fast disk, the acknowledgements then share packets with the new entries.

// postponable is a message from the driver to itself that can be deferred to a later stage of a batch.
type postponable struct {
	envelope actor.Envelope[message]
	post     func()
}

// flushPeers makes the driver call Ports.Flush.
type flushPeers struct{}

func (flushPeers) toDriver() {}

// postpone defers m to a stage of the open batch. It returns false if no batch is open, or if the batch has stalled.
// The previous message sent through p must already have been delivered.
func (d *driver) postpone(p *postponable, stage actor.Stage, m message) bool {
	if p.post == nil {
		p.envelope.Message, p.post = m, func() { d.ref.Post(&p.envelope) }
	}
	return d.host.sys.Postpone(stage, p.post)
}

// drainSoon schedules a drain, unless one is already pending.
func (d *driver) drainSoon() {
	d.draining = d.draining || d.postpone(&d.drainLater, actor.Decide, drain{}) || d.ref.Tell(drain{})
}

// flushSoon sends the messages that Ports.Send has buffered. If a batch is open, it does so at the end of the batch.
// Otherwise it sends them immediately, so that the other nodes write the entries at the same time as this one.
func (d *driver) flushSoon() {
	if !d.unflushed || d.flushing {
		return
	}
	if d.flushing = d.postpone(&d.flushLater, actor.Emit, flushPeers{}); !d.flushing {
		d.flush()
	}
}

func (d *driver) flush() {
	d.flushing, d.unflushed = false, false
	if f := d.host.opt.Ports.Flush; f != nil && !d.host.over() {
		f()
	}
}

// A log flush is expected to be quick if it writes at most quickBytes, the previous one succeeded in less than
// quickFlush, and the policy is not FsyncAlways. It then only copies to the page cache, which is faster than waking a
// worker.
const (
	quickFlush = time.Millisecond
	quickBytes = 256 << 10
)

// writeInline arranges for the log actor to write b on the event loop's goroutine, provided that the loop has a batch
// open and the flush is likely to be quick. It reports whether it did.
func (d *driver) writeInline(b *batch) bool {
	if d.postWrite == nil {
		d.postWrite = func() { d.host.log.Post(&d.write) }
	}
	if b.bytes <= quickBytes && d.host.quick.Load() {
		if d.write.Message, b.inline = b, true; d.host.sys.Postpone(actor.Decide, d.postWrite) {
			return true
		}
	}
	b.inline = false
	return false
}

// logChores makes the log actor look for segments to delete after an inline flush.
type logChores struct{}

func (logChores) toLog() {}

// continueOnWorker hands m to a worker goroutine, because the log actor may have to wait for the disk to handle it.
func (a *logActor) continueOnWorker(m logMessage) {
	a.host.log.Detach()
	a.host.driver.took(a.host.log.Tell(m))
}

// vitalPeriod limits how often a group sends heartbeats or heartbeat responses as vital (non-routine) messages.
const vitalPeriod = 25 * raft.Millisecond

// routine reports whether a message may be queued behind entries; see Ports.SendRoutine. Votes are never routine.
// Leadership also depends on heartbeats, so the first periodic heartbeat or heartbeat response in each vitalPeriod is
// not routine either.
func (g *group) routine(m *raft.Message) bool {
	d := g.driver
	switch m.Kind {
	case raft.MsgAppendResp, raft.MsgReadIndex, raft.MsgReadIndexResp, raft.MsgLease, raft.MsgLeaseResp:
		return true
	case raft.MsgHeartbeat:
		return d.in.Kind != raft.InWake || !g.vitalDue(d.stepped)
	case raft.MsgHeartbeatResp:
		return !g.vitalDue(d.stepped)
	}
	return false
}

// vitalDue reports whether now equals the time passed to the first call in the current vitalPeriod.
func (g *group) vitalDue(now raft.Time) bool {
	if now/vitalPeriod != g.vital/vitalPeriod {
		g.vital = now
	}
	return g.vital == now
}

// defersApply reports whether a follower should delay applying its new entries until raft.Machine.NextBatch, because
// applying many entries at once is cheaper. If so, the driver wakes the group at that time.
func (g *group) defersApply(in *raft.Input) bool {
	d := g.driver
	opt := &d.host.opt.Raft
	streams := in.Kind == raft.InSaved || in.Kind == raft.InApplied ||
		in.Kind == raft.InReceive && (in.Receive.Kind == raft.MsgAppend || in.Receive.Kind == raft.MsgHeartbeat)
	for i := range in.Receive.Entries {
		g.arrived += len(in.Receive.Entries[i].Data)
	}
	if opt.Lag == 0 || d.host.announces(g.id) || g.view.Role != raft.Follower || g.want <= g.given {
		return false
	}
	if streams && d.stepped < g.giveAt && (opt.BatchBytes == 0 || g.arrived < opt.BatchBytes) {
		d.due[g.place] = min(d.due[g.place], g.giveAt)
		return true
	}
	g.giveAt, g.arrived = g.m.NextBatch(d.stepped), 0
	return false
}
