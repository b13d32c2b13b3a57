package replica

import (
	"time"

	"duva/raft"
)

// A node may miss heartbeats while it copies a large value. An election would not help, because the next leader would
// have to handle the same value. So after a call to Strain, the timeouts of all groups are extended for strainTime.

const (
	strainTime = 10 * time.Second // how long a call to Strain stays in effect
	// strainGrace is added to the timeouts. Even with an election on top, it is shorter than the 5 seconds that a
	// replicated server's commands wait for a leader. It is longer than the 1 second that they wait in cluster mode.
	strainGrace = 1500 * time.Millisecond
)

// Strain signals that some node in the cluster is handling a large value. For the next 10 seconds, all groups then
// tolerate longer node and disk pauses; see raft.Machine.SetGrace.
func (h *Host) Strain() { h.strained.Store(int64(h.sys.Elapsed() + strainTime)) }

// Strained reports whether the last call to Strain is still in effect.
func (h *Host) Strained() bool {
	until := h.strained.Load()
	return until != 0 && int64(h.sys.Elapsed()) < until
}

// watchStrain passes the current grace period to the groups.
func (d *driver) watchStrain() {
	var grace time.Duration
	if d.host.Strained() {
		grace = strainGrace
	}
	if grace == d.grace {
		return
	}
	d.grace = grace
	for _, g := range d.groups {
		g.m.SetGrace(raft.Time(grace))
	}
}
