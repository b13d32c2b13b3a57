package health

import (
	"fmt"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/replica"
	"duva/raft"
)

// maxLag is the longest that a ready node may be missing a committed entry, or waiting for its disk.
const maxLag = 5 * time.Second

// bypassLag is how long a replica whose disk refuses writes may be missing a committed entry before its clients'
// commands go to the leader. A read may have to wait for two goals in a row, and must be forwarded before it times out.
const bypassLag = 1500 * time.Millisecond

// startLag replaces maxLag for a replica that is not current yet, such as one that has just started.
const startLag = time.Second

// catchUp decides whether one of this node's replicas is keeping up with its leader. A node whose replicas are far
// behind must not be considered ready: a load balancer would send it clients that then have to wait, and a rolling
// restart would stop the next node before this one could stand in for it.
//
// A replica becomes current once it has applied a read index from the leader, which it must do within the timeout for a
// client's read. It stays current until it needs a snapshot, or has been missing a committed entry for maxLag.
type catchUp struct {
	replica raft.ReplicaID
	current bool
	behind  bool // known not to be current; a newly started replica is neither current nor behind
	late    bool // its disk has delayed a goal for bypassLag, and it has not reached one sooner since
	reading bool // a read requested by Watch is in flight

	goal   raft.Index // the leader's commit index at goalAt
	goalAt time.Duration

	applied  raft.Index
	received uint64        // peak snapshot bytes received, so that a restarted transfer isn't progress
	movedAt  time.Duration // when the replica last made progress
}

// note records a report from the replica.
func (c *catchUp) note(r *replica.Report, now time.Duration) {
	v, p := &r.View, &r.Progress
	if v.Self != c.replica || v.Role == raft.Halted {
		*c = catchUp{replica: v.Self, reading: c.reading, movedAt: now}
	}
	follows := v.Leader != 0 && v.Leader != v.Self
	overdue := follows && now-c.goalAt >= bypassLag
	c.late = c.late || overdue && v.Refuses
	if v.Applied >= c.goal || !follows {
		c.late = c.late && overdue
		c.goal, c.goalAt = p.Goal, now
	}
	loads := v.Installing && !p.Shed
	if v.Applied != c.applied || p.Received > c.received || v.Applied >= p.Goal || loads || !follows {
		c.applied, c.received, c.movedAt = v.Applied, p.Received, now
	}
	allowed := startLag
	if c.current {
		allowed = maxLag
	}
	if follows && (now-c.goalAt >= allowed || p.Received > 0) {
		c.current, c.behind = false, true
	}
}

// readEnded records the result of a read requested by Watch.
func (c *catchUp) readEnded(applied bool) {
	c.reading = false
	if applied {
		c.current, c.behind = true, false
	}
}

func (r *Readiness) of(shard int) *catchUp {
	r.catchUps = sliceutil.Padded(r.catchUps, shard+1)
	return &r.catchUps[shard]
}

// Watch tracks this node's replica of a shard. If a snapshot transfer has just made progress, it returns the bytes
// received so far, and otherwise 0. It also reports whether the node should ask the leader for a read index, which
// shows whether the replica has caught up.
func (r *Readiness) Watch(f groups.Facts, shard int) (received uint64, read bool) {
	c, report := r.of(shard), &f.Reports[groups.Of(shard)]
	c.note(report, f.Now)
	if c.movedAt == f.Now {
		received = report.Progress.Received
	}
	return received, !c.current && !c.reading && report.View.Leader != 0
}

// ReadBegun records that a read requested by Watch is in flight.
func (r *Readiness) ReadBegun(shard int) { r.of(shard).reading = true }

// ReadEnded records that a read requested by Watch has finished, and whether the replica applied the read index in
// time.
func (r *Readiness) ReadEnded(shard int, applied bool) { r.of(shard).readEnded(applied) }

// Usable reports whether clients may use this node's replica of a shard. They don't use a learner until it has caught
// up: they would have to wait for it, and if it loaded a snapshot, it would never learn the outcome of their writes.
func (r *Readiness) Usable(f groups.Facts, shard int) bool {
	report := &f.Reports[groups.Of(shard)]
	if v := &report.View; v.Self == 0 || v.Installing || v.Role == raft.Halted || v.Odd {
		return false
	}
	return groups.Votes(report) || r.of(shard).current
}

// Bypasses reports whether a node in a replicated cluster forwards commands to the leader because its replica is
// behind.
func (r *Readiness) Bypasses(f groups.Facts, shard int) bool {
	c, v := r.of(shard), &f.Reports[groups.Of(shard)].View
	return r.servesAll(shard) && (c.behind || c.late) && v.Leader != 0 && v.Leader != v.Self
}

// servesAll reports whether a shard is the single, unsplit shard of a replicated cluster. Every replica of that shard
// runs its own clients' commands.
func (r *Readiness) servesAll(shard int) bool { return r.Replicated && shard == 0 }

// fallenBehind returns the reason why a previously ready node is now too slow, or "". A shard that is moving to this
// node doesn't count, because neither clients nor a quorum wait for its learner.
func (r *Readiness) fallenBehind(f *Facts) string {
	if f.DiskWait >= maxLag {
		return "the disk has not answered for " + f.DiskWait.Round(time.Second).String()
	}
	for _, s := range f.Shown.Present() {
		if r.of(s).behind && (r.servesAll(s) || groups.Votes(&f.Reports[groups.Of(s)])) {
			return describeLag(f.Reports, s)
		}
	}
	return ""
}

// describeLag describes a replica that is not current.
func describeLag(reports groups.Reports, shard int) string {
	r := &reports[groups.Of(shard)]
	switch p := &r.Progress; {
	case p.Received > 0:
		return fmt.Sprintf("this node receives a snapshot of shard %d, and has %d bytes of it", shard, p.Received)
	case p.Goal > r.View.Applied:
		return fmt.Sprintf("the copy of shard %d lacks the last %d entries", shard, p.Goal-r.View.Applied)
	}
	return fmt.Sprintf("the leader of shard %d has yet to confirm that the copy on this node is current", shard)
}

// Progress sums up the replicas that are catching up. They may have to take turns, so Stalled is the time since any of
// them last made progress.
func (r *Readiness) Progress(f groups.Facts) (sum findings.CatchUp) {
	var movedAt time.Duration
	for _, s := range f.Shown.Present() {
		c, report := r.of(s), &f.Reports[groups.Of(s)]
		sum.Loaded += report.Installation.Read
		sum.ToLoad += report.Installation.Bytes
		v, p := &report.View, &report.Progress
		if c.current || c.replica != v.Self || v.Role == raft.Halted || p.Goal <= v.Applied {
			continue
		}
		movedAt = max(movedAt, c.movedAt)
		sum.Shards++
		sum.Entries += uint64(p.Goal - v.Applied)
		sum.Received += p.Received
		sum.Bytes += p.Bytes
		sum.Stalled = f.Now - movedAt
	}
	return sum
}
