package health

import (
	"fmt"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/replica"
	"duva/raft"
)

// mostLag is the longest time for which a ready node may lack a committed entry, or wait for its disk.
const mostLag = 5 * time.Second

// startLag takes its place for a replica that has just started.
const startLag = time.Second

// catchUp decides whether one replica of this node keeps up with its leader. A node whose replicas are far behind must
// not count as ready: a load balancer would send it clients that have to wait, and a rolling restart would stop the
// next node while this one cannot stand in for it.
//
// A replica is current once it has applied a read index of the leader, which it must do within the time that the read
// of a client has. It stays current until it needs a snapshot, or lacks a committed entry for mostLag.
type catchUp struct {
	replica raft.ReplicaID
	current bool
	behind  bool // it is known not to be current. A replica that has just started is neither
	reading bool // a read of Watch is in flight

	goal   raft.Index // the leader's commit index at goalAt
	goalAt time.Duration

	applied  raft.Index
	received uint64        // the most bytes of a snapshot since applied has changed: a new beginning is no progress
	movedAt  time.Duration // of the last progress
}

// note records a report of the replica.
func (c *catchUp) note(r *replica.Report, now time.Duration) {
	v, p := &r.View, &r.Progress
	if v.Self != c.replica || v.Role == raft.Halted {
		*c = catchUp{replica: v.Self, reading: c.reading, movedAt: now}
	}
	follows := v.Leader != 0 && v.Leader != v.Self
	if v.Applied >= c.goal || !follows {
		c.goal, c.goalAt = p.Goal, now
	}
	loads := v.Installing && !p.Shed
	if v.Applied != c.applied || p.Received > c.received || v.Applied >= p.Goal || loads || !follows {
		c.applied, c.received, c.movedAt = v.Applied, p.Received, now
	}
	allowed := startLag
	if c.current {
		allowed = mostLag
	}
	if follows && (now-c.goalAt >= allowed || p.Received > 0) {
		c.current, c.behind = false, true
	}
}

// readEnded records the end of a read of Watch.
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

// Watch follows this node's replica of a shard. received has the bytes of a snapshot that has just made progress. read
// reports whether the node should ask the leader for a read index, which shows whether the replica has caught up.
func (r *Readiness) Watch(f groups.Facts, shard int) (received uint64, read bool) {
	c, report := r.of(shard), &f.Reports[groups.Of(shard)]
	c.note(report, f.Now)
	if c.movedAt == f.Now {
		received = report.Progress.Received
	}
	return received, !c.current && !c.reading && report.View.Leader != 0
}

// ReadBegun records that such a read is in flight.
func (r *Readiness) ReadBegun(shard int) { r.of(shard).reading = true }

// ReadEnded records the end of such a read, and whether the replica has applied its index in time.
func (r *Readiness) ReadEnded(shard int, applied bool) { r.of(shard).readEnded(applied) }

// Usable reports whether clients may use this node's replica of a shard. They do not use a new one until it has caught
// up: they would have to wait for it, and a snapshot would hide the outcome of their writes.
func (r *Readiness) Usable(f groups.Facts, shard int) bool {
	report := &f.Reports[groups.Of(shard)]
	if v := &report.View; v.Self == 0 || v.Installing || v.Role == raft.Halted || v.Odd {
		return false
	}
	return groups.Votes(report) || r.of(shard).current
}

// Bypasses reports whether a node of a replicated server passes commands to the leader, because its replica is behind.
func (r *Readiness) Bypasses(f groups.Facts, shard int) bool {
	v := &f.Reports[groups.Of(shard)].View
	return r.servesAll(shard) && r.of(shard).behind && v.Leader != 0 && v.Leader != v.Self
}

// servesAll reports whether each replica of a shard runs the commands of its own clients. The children of a replicated
// cluster's only shard do not: there the leader runs them.
func (r *Readiness) servesAll(shard int) bool { return r.Replicated && shard == 0 }

// fallenBehind returns the reason why a node that has been ready is too slow now, or "". A shard that moves to this
// node is no reason, because neither clients nor a majority wait for its learner.
func (r *Readiness) fallenBehind(f *Facts) string {
	if f.DiskWait >= mostLag {
		return "the disk has not answered for " + f.DiskWait.Round(time.Second).String()
	}
	for _, s := range f.Shown.Present() {
		if r.of(s).behind && (r.servesAll(s) || groups.Votes(&f.Reports[groups.Of(s)])) {
			return lack(f.Reports, s)
		}
	}
	return ""
}

// lack describes a replica that is not current.
func lack(reports groups.Reports, shard int) string {
	r := &reports[groups.Of(shard)]
	switch p := &r.Progress; {
	case p.Received > 0:
		return fmt.Sprintf("this node receives a snapshot of shard %d, and has %d bytes of it", shard, p.Received)
	case p.Goal > r.View.Applied:
		return fmt.Sprintf("the copy of shard %d lacks the last %d entries", shard, p.Goal-r.View.Applied)
	}
	return fmt.Sprintf("the leader of shard %d has yet to confirm that the copy on this node is current", shard)
}

// Progress adds up the replicas that catch up. They may have to take turns, so the progress of one counts for all.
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
