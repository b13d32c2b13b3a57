package cluster

import (
	"time"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/replica"
	"duva/raft"
)

// WAIT and WAITAOF ask how far a client's writes have been replicated or persisted. Package node does the waiting. This
// file tells it how many replicas have the entries, and syncs the log on its behalf.

// Acknowledged implements node.Cluster. marks holds the log index that each shard's replicas must reach. It is nil
// in the first call, which sets it to the commit index of each shard that this node leads, and 0 for the others.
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
		count, complete := acknowledgedBy(reports, marks)
		if complete {
			count = max(count, view.Followers())
		}
		done(marks, count)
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

// acknowledgedBy counts the other replicas that have reached their shard's mark, and returns the minimum over the
// shards that have a mark. complete reports whether every replica has reached it. Only a leader tracks its followers'
// progress, so the count is 0 once this node stops leading one of these shards.
func acknowledgedBy(reports []replica.Report, marks []uint64) (fewest int, complete bool) {
	fewest, complete = -1, true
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
		if fewest < 0 || reached < fewest {
			fewest = reached
		}
	}
	return max(0, fewest), complete && fewest >= 0
}

// inheritMarks passes the marks of split shards on to their children, whose logs continue from the parent's indexes.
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

// LogLags implements node.LogSyncer.
func (m *Member) LogLags() bool {
	host := m.logs.host.Load()
	return host != nil && host.LogLags()
}

// LogLags implements node.LogSyncer. A standalone server commits only what its own log has written.
func (*Journal) LogLags() bool { return false }

// sync syncs the log, if the node has one yet.
func (l *logs) sync(done func(synced bool)) {
	if host := l.host.Load(); host != nil {
		host.Sync(done)
		return
	}
	done(false)
}

// SyncTime returns the total time spent syncing the log since startup. The node uses it to work out how much of a
// write's latency is due to the disk. It is safe for concurrent use.
func (p memberPort) SyncTime() (took time.Duration) {
	if host := p.logs.host.Load(); host != nil {
		_, took = host.Syncs()
	}
	return took
}
