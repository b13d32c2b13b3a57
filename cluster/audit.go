package cluster

import (
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// Audit is a member's knowledge about the cluster and about its own replicas. Simulations compare the Audits of all
// members.
type Audit struct {
	Topology *topology.Topology
	Groups   []replica.Report // by group
}

// Audit returns the member's present knowledge. Only simulations may call it, between two steps, when no actor runs.
func (m *Member) Audit() Audit { return Audit{&m.actor.topo, m.actor.known().Reports} }

// AuditLast is like Audit, but returns the present end of a group's log. That of a report may be some milliseconds old.
func (m *Member) AuditLast(g raft.Group) raft.Index { return m.logs.host.Load().AuditView(g).Last }
