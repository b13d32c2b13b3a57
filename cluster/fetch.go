package cluster

// fetchesBackup reports whether the creation of the cluster has to wait for the backup of restore-from, and begins to
// fetch it. Only the node that is about to create the cluster does so, because all wait if several have a dump. Its
// claim keeps the others waiting. Afterwards it asks them again, because their answers are old by then.
func (a *memberActor) fetchesBackup() bool {
	m := a.m
	if m.cfg.Backup.RestoreFrom == "" || m.ports.FetchBackup == nil || a.join.fetched {
		return false
	}
	a.join.fetched, a.seeker.Claims, a.join.why = true, true, "it fetches the backup of restore-from"
	a.publish()
	m.ports.FetchBackup(func(err error) {
		if err != nil {
			m.ports.Stop(err)
			return
		}
		m.certainly(answered{func(a *memberActor) {
			a.join.why = ""
			a.lookForCluster()
		}})
	})
	return true
}
