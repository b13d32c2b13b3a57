package raft

// SetGrace extends the timeouts in Options for a silent leader, silent followers and the disk. It is meant for periods
// in which nodes are expected to stall occasionally. Leases are unaffected, so it can only delay a failover.
func (m *Machine) SetGrace(d Time) { m.grace = d }

// excusesLeader reports whether a follower is still giving its silent leader extra time. A lost connection ends the
// grace period.
func (m *Machine) excusesLeader() bool {
	return m.role == Follower && m.leader != 0 && !m.leaderDown && m.now < m.contact+m.grace
}
