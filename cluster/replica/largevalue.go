package replica

import (
	"time"

	"duva/raft"
)

// A node that copies a large value may miss its heartbeats. An election would not help, because the next leader meets
// the same value. So the timeouts of all groups grow for some seconds after a warning.

const (
	strainTime  = 10 * time.Second        // for which a call of Strain counts
	strainGrace = 1500 * time.Millisecond // with an election it is below the time for which commands wait for a leader
)

// Strain reports that a node of the cluster handles a large value. For some seconds, all groups then tolerate longer
// pauses of nodes and disks: see raft.Machine.SetGrace.
func (h *Host) Strain() { h.strained.Store(int64(h.sys.Elapsed() + strainTime)) }

// Strained reports whether the last call of Strain still counts.
func (h *Host) Strained() bool {
	until := h.strained.Load()
	return until != 0 && int64(h.sys.Elapsed()) < until
}

// watchStrain passes the present grace to the groups.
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
