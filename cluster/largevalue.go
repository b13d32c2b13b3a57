package cluster

import (
	"time"

	"duva/cluster/peer"
)

// Each node copies a large value several times, into memory that the kernel still has to fault in. On a busy machine,
// this can delay its heartbeats for longer than an election timeout, and the next leader would then stall on the same
// value. A node that sees such a value therefore warns the others, which tolerate longer pauses for a few seconds (see
// replica.Host.Strain). Older releases ignore the warning.

const (
	largeValueBytes  = 4 << 20     // minimum size of a large request, frame or snapshot
	largeValuePeriod = time.Second // a node sends at most one warning per period
)

// noteLength warns all members if a value of the given size counts as large, at most once per largeValuePeriod. It is
// safe for concurrent use.
func (m *Member) noteLength(bytes int) {
	if bytes < largeValueBytes || !m.linked.Load() {
		return
	}
	period := int64(m.sys.Elapsed()/largeValuePeriod) + 1
	if m.warned.Swap(period) == period {
		return
	}
	m.extendTimeouts()
	self := m.self.Load().Node
	for _, to := range m.view.Load().Topology.Members {
		if to.ID != self {
			m.links.Send(to.ID, peer.Strain, nil)
		}
	}
}

// extendTimeouts passes a large-value warning to this node's replicas.
func (m *Member) extendTimeouts() {
	h := m.logs.host.Load()
	if h != nil {
		h.Strain()
	}
}

// silentTime returns how long a node may be silent before cluster-wide commands skip it. The time is doubled while a
// large-value warning is in effect.
func (m *Member) silentTime() time.Duration {
	if m.handlesLargeValue() {
		return 2 * silentTime
	}
	return silentTime
}

// handlesLargeValue reports whether a large-value warning is in effect.
func (m *Member) handlesLargeValue() bool {
	h := m.logs.host.Load()
	return h != nil && h.Strained()
}
