package cluster

import (
	"fmt"
	"math"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/replica"
	"duva/cluster/session"
	"duva/raft"
)

// mostLag is the longest time for which a ready node may lack a committed entry, or wait for its disk.
const mostLag = 5 * time.Second

// startLag takes its place for a replica that has just started.
const startLag = time.Second

// catchUpRead is the id of the reads that show whether a replica has caught up. The reads of clients have random ids.
const catchUpRead = math.MaxUint64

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
	reading bool // a catchUpRead is in flight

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

// readEnded records the end of a catchUpRead.
func (c *catchUp) readEnded(applied bool) {
	c.reading = false
	if applied {
		c.current, c.behind = true, false
	}
}

// catchUps has the catchUp of each shard.
type catchUps []catchUp

// watch follows the replicas of the present shards, and asks for a read index for those that are not current.
func (all catchUps) watch(m *Member, shards []int, reports replicaReports) {
	now, host := m.sys.Elapsed(), m.logs.host.Load()
	for _, s := range shards {
		c, r := &all[s], &reports[group(s)]
		c.note(r, now)
		if c.movedAt == now { // a large snapshot strains the nodes too, and a new leader would begin it again
			m.noteLength(int(min(r.Progress.Received, largeValueBytes)))
		}
		if !c.current && !c.reading && r.View.Leader != 0 {
			c.reading = host.Read(group(s), raft.Read{ID: catchUpRead})
		}
	}
}

// endCatchUpRead passes the outcome of a catchUpRead to the member actor.
func (m *Member) endCatchUpRead(g raft.Group, result raft.Result) {
	m.certainly(answered{func(a *memberActor) { a.catchUps[shardOf(g)].readEnded(result == raft.Committed) }})
}

// fallenBehind returns the reason why a node that has been ready is too slow now, or "". A shard that moves to this
// node is no reason, because neither clients nor a majority wait for its learner.
func (all catchUps) fallenBehind(m *Member, shards []int, reports replicaReports) string {
	waited := m.logs.disk().Flush
	if waited >= mostLag {
		return "the disk has not answered for " + waited.Round(time.Second).String()
	}
	for _, s := range shards {
		if all[s].behind && (m.servesAll(s) || votes(&reports[group(s)])) {
			return reports.lack(s)
		}
	}
	return ""
}

// bypasses reports whether a node of a replicated server passes commands to the leader, because its replica is behind.
func (a *memberActor) bypasses(shard int) bool {
	v := &a.reports[group(shard)].View
	return a.m.servesAll(shard) && a.catchUps[shard].behind && v.Leader != 0 && v.Leader != v.Self
}

// lack describes a replica that is not current.
func (reports replicaReports) lack(shard int) string {
	r := &reports[group(shard)]
	switch p := &r.Progress; {
	case p.Received > 0:
		return fmt.Sprintf("this node receives a snapshot of shard %d, and has %d bytes of it", shard, p.Received)
	case p.Goal > r.View.Applied:
		return fmt.Sprintf("the copy of shard %d lacks the last %d entries", shard, p.Goal-r.View.Applied)
	}
	return fmt.Sprintf("the leader of shard %d has yet to confirm that the copy on this node is current", shard)
}

// facts adds up the replicas that catch up. They may have to take turns, so the progress of one counts for all.
func (all catchUps) facts(m *Member, shards []int, reports replicaReports) (f findings.CatchUp) {
	var movedAt time.Duration
	for _, s := range shards {
		c, r := &all[s], &reports[group(s)]
		f.Loaded += r.Installation.Read
		f.ToLoad += r.Installation.Bytes
		if c.current || c.replica != r.View.Self || r.View.Role == raft.Halted || r.Progress.Goal <= r.View.Applied {
			continue
		}
		movedAt = max(movedAt, c.movedAt)
		f.Shards++
		f.Entries += uint64(r.Progress.Goal - r.View.Applied)
		f.Received += r.Progress.Received
		f.Bytes += r.Progress.Bytes
		f.Stalled = m.sys.Elapsed() - movedAt
	}
	return f
}

// ownShardsTime limits awaitsOwnShards. The start then counts as complete, and commands wait for their shards.
const ownShardsTime = 3 * time.Second

// awaitsOwnShards reports whether the only member of a cluster puts off the end of its start, because it is about to
// serve its shards. So a client that connects at once is not told to wait.
func (a *memberActor) awaitsOwnShards(r *session.Routes) bool {
	unserved := func(shard int) bool { return !r.Shards[shard].Led }
	if !a.restarted || len(a.topo.Members) > 1 || a.reuseGuard.Vacated ||
		!r.Loading && !slices.ContainsFunc(a.shown.Present(), unserved) {
		return false
	}
	if a.ready.startEnds == 0 {
		a.ready.startEnds = a.now() + ownShardsTime
	}
	return a.now() < a.ready.startEnds
}

// loading reports whether this node has yet to load a snapshot, or to apply the log after it. Once the start is over,
// two kinds of replicas do not count: the learner of a shard that moves here, and a child, which has its parent's keys.
func (a *memberActor) loading() bool {
	if a.cloneCheck != nil && a.reports[metaGroup].View.Self == 0 { // the replicas have not reported yet
		return true
	}
	starts := a.restarted && !a.ready.loaded
	for i := range a.reports {
		r := &a.reports[i]
		if !r.View.Loading || r.Group == metaGroup || a.shown.HasSplit(shardOf(r.Group)) {
			continue
		}
		if starts || !r.View.Leans && (votes(r) || a.m.servesAll(shardOf(r.Group))) {
			return true
		}
	}
	a.ready.loaded = true
	return false
}
