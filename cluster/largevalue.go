package cluster

import (
	"time"

	"duva/cluster/peer"
)

// Each node copies a large value several times, into memory that the kernel has yet to provide. On a busy machine that
// keeps it from its heartbeats for longer than an election timeout, and the next leader would meet the same value. So
// the first node that sees such a value warns all others. For some seconds they then tolerate longer pauses: see
// replica.Host.Strain. Older releases ignore the warning.

const (
	largeValueBytes  = 4 << 20     // the length from which a request, a frame or a snapshot is large
	largeValuePeriod = time.Second // a node sends one warning in this time at most
)

// noteLength warns all members if something of this length is large. Any goroutine may call it.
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

// extendTimeouts passes a warning to the replicas.
func (m *Member) extendTimeouts() {
	h := m.logs.host.Load()
	if h != nil {
		h.Strain()
	}
}

// silentTime returns the constant of that name, or more after a warning.
func (m *Member) silentTime() time.Duration {
	if m.handlesLargeValue() {
		return 2 * silentTime
	}
	return silentTime
}

// handlesLargeValue reports whether a warning still counts.
func (m *Member) handlesLargeValue() bool {
	h := m.logs.host.Load()
	return h != nil && h.Strained()
}
