package cluster

import (
	"time"

	"duva/cache"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/replica"
	"duva/raft"
)

// WAIT and WAITAOF ask how far the writes of a client have come. Package node waits and counts. This file tells it how
// many replicas have the entries, and syncs the log for it.

// Acknowledged implements node.Acknowledger. The marks are the commit indexes by shard, and 0 for a shard that another node leads.
func (m *Member) Acknowledged(marks []uint64, done func(marks []uint64, nodes int)) {
	host, view := m.logs.host.Load(), m.view.Load()
	if host == nil {
		done(marks, 0)
		return
	}
	host.Inspect(func(reports []replica.Report) {
		if marks == nil {
			marks = commitMarks(reports, len(view.Shards))
		}
		marks = inheritMarks(marks, reports, view.Topology.Layout())
		least, complete := acknowledgedBy(reports, marks)
		if complete {
			least = max(least, view.Followers())
		}
		done(marks, least)
	})
}

// commitMarks returns the commit index of each shard that this node leads.
func commitMarks(reports []replica.Report, shards int) []uint64 {
	marks := make([]uint64, shards)
	for i := range reports {
		if r := &reports[i]; r.Group != groups.Meta && groups.Shard(r.Group) < shards && r.View.Role == raft.Leader {
			marks[groups.Shard(r.Group)] = uint64(r.View.Commit)
		}
	}
	return marks
}

// acknowledgedBy returns how many other replicas have reached the mark of their shard, in the shard with the fewest. complete reports
// whether all have. Nothing is known about a shard that this node has ceased to lead.
func acknowledgedBy(reports []replica.Report, marks []uint64) (least int, complete bool) {
	least, complete = -1, true
	for i := range reports {
		r := &reports[i]
		if r.Group == groups.Meta || groups.Shard(r.Group) >= len(marks) || marks[groups.Shard(r.Group)] == 0 {
			continue
		}
		reached := 0
		for _, member := range r.Members {
			if member.Replica != r.View.Self && uint64(member.Match) >= marks[groups.Shard(r.Group)] {
				reached++
			}
		}
		complete = complete && reached == len(r.Members)-1
		if least < 0 || reached < least {
			least = reached
		}
	}
	return max(0, least), complete && least >= 0
}

// inheritMarks passes the marks of shards that have split on to their children, whose logs continue their indexes.
func inheritMarks(marks []uint64, reports []replica.Report, layout *cache.Layout) []uint64 {
	for i := range reports {
		shard := groups.Shard(reports[i].Group)
		if !reports[i].Retired || shard >= len(marks) || marks[shard] == 0 {
			continue
		}
		for _, child := range layout.Children(shard) {
			marks = sliceutil.Padded(marks, child+1)
			marks[child] = max(marks[child], marks[shard])
		}
		marks[shard] = 0
	}
	return marks
}

// SyncLog implements node.LogSyncer.
func (m *Member) SyncLog(done func(synced bool)) { m.logs.sync(done) }

// SyncLog implements node.LogSyncer.
func (j *Journal) SyncLog(done func(synced bool)) { j.logs.sync(done) }

// sync syncs the log, if the node has one yet.
func (l *logs) sync(done func(synced bool)) {
	if host := l.host.Load(); host != nil {
		host.Sync(done)
		return
	}
	done(false)
}

// SyncTime returns the time that the syncs of the log have taken since the start. The node learns from it which part of
// a write's time is that of the disk. Any goroutine may call it.
func (p memberPort) SyncTime() (took time.Duration) {
	if host := p.logs.host.Load(); host != nil {
		_, took = host.Syncs()
	}
	return took
}
