package replica

import (
	"time"

	"duva/actor"
	"duva/raft"
)

// A node that reads many sockets in one turn of its loop opens a batch: see actor.System.BeginBatch. The driver then drains once for all
// inputs, and sends its messages at the very end, so that the answers of a quick disk leave in the same packets as the new entries.

// postponable is a message of the driver to itself, which may wait for a stage of a batch.
type postponable struct {
	envelope actor.Envelope[message]
	post     func()
}

// flushPeers makes the driver call Ports.Flush.
type flushPeers struct{}

func (flushPeers) toDriver() {}

// postpone lets a message wait for a stage of an open batch, and reports whether there is one. The last message of p must have arrived.
func (d *driver) postpone(p *postponable, stage actor.Stage, m message) bool {
	if p.post == nil {
		p.envelope.Message, p.post = m, func() { d.ref.Post(&p.envelope) }
	}
	return d.host.sys.Postpone(stage, p.post)
}

// drainSoon causes a drain, unless one is on its way.
func (d *driver) drainSoon() {
	d.draining = d.draining || d.postpone(&d.drainLater, actor.Decide, drain{}) || d.ref.Tell(drain{})
}

// flushSoon sends the messages that Ports.Send has kept: at once, so that the other nodes write the entries at the same time as this one, or
// at the end of a batch.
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

// A flush that only copies to the page cache takes less time than the wake-up of a worker.
const (
	quickFlush = time.Millisecond
	quickBytes = 256 << 10
)

// writeInline lets the goroutine of an open batch run the log actor if the flush will probably be quick, and reports whether it does.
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

// continueOnWorker makes a worker continue with a message for which the log actor may wait for its disk.
func (a *logActor) continueOnWorker(m logMessage) {
	a.host.log.Detach()
	a.host.driver.took(a.host.log.Tell(m))
}

// vitalPeriod is the time between two heartbeats, or their answers, that a group sends as vital messages.
const vitalPeriod = 25 * raft.Millisecond

// routine reports whether a message may take the way of the entries: see Ports.SendRoutine. Votes never do, nor the periodic heartbeats and
// as many answers, on which the leadership depends.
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

// vitalDue reports whether the Step at the time now is the first one in its vitalPeriod that asks.
func (g *group) vitalDue(now raft.Time) bool {
	if now/vitalPeriod != g.vital/vitalPeriod {
		g.vital = now
	}
	return g.vital == now
}

// defersApply reports whether a follower leaves its new entries for raft.Machine.NextBatch, because many entries in one
// span cost less. The driver then wakes the group at that time.
func (g *group) defersApply(in *raft.Input) bool {
	d := g.driver
	opt := &d.host.opt.Raft
	streams := in.Kind == raft.InSaved || in.Kind == raft.InApplied || in.Kind == raft.InReceive && (in.Receive.Kind == raft.MsgAppend || in.Receive.Kind == raft.MsgHeartbeat)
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
