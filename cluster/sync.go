package cluster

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
