package raft

// SetGrace gives a silent leader, silent followers and the disk more time than the Options do. It is for periods in
// which nodes are expected to stand still now and then. Leases do not change, so it only delays a failover.
func (m *Machine) SetGrace(d Time) { m.grace = d }

// excusesLeader reports whether a follower still waits for its silent leader. A lost connection ends the grace.
func (m *Machine) excusesLeader() bool {
	return m.role == Follower && m.leader != 0 && !m.leaderDown && m.now < m.contact+m.grace
}
