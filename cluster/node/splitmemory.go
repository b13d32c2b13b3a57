package node

import (
	"duva/cluster/internal/crossnode/quota"
)

// The nodes split a shard at slightly different times. Until a node reports quotas for the children, they share the
// one of their parent. So a full cluster neither stops its writes nor exceeds its limits.

// inheritMemory gives one of several children its share of the grants that its parent had.
func (s *logState) inheritMemory(parent *logState, grants []quota.Grant, children int) {
	grown := parent.Ledger.Grown()
	for _, g := range grants {
		g.Ceiling, g.Free = (g.Ceiling-grown)/int64(children), g.Free-grown
		s.grants = append(s.grants, g)
	}
	s.cold = parent.cold
	s.publishFigures()
}

// rowOf returns the row of a report about a shard, or nil if its node holds neither the shard nor its parent.
func (n *Node) rowOf(r *quota.Report, shard int) *quota.Row {
	row := r.Row(shard)
	parent, isChild := n.layout.Parent(shard)
	if row != nil || !isChild {
		return row
	}
	row = r.Row(parent)
	if row == nil {
		return nil
	}
	share, children := *row, int64(len(n.layout.Children(parent)))
	share.Quota, share.Wants = row.Quota/children, row.Wants/children
	return &share
}

// holds reports whether this node has a replica of a shard. The routes may still show its parent, or already its
// children. Any goroutine may call it.
func (n *Node) holds(shard int) bool {
	routes := n.shared.Routes()
	if routes == nil || !n.layout.Names(shard) {
		return false
	}
	return routes.Shards[routes.Layout.Shard(n.layout.FirstSlot(shard))].Held
}

// ignores reports whether the quotas of a shard are of no use to this node. Splits create far more shards than one
// node holds, and it must not work for each of them at each report.
func (n *Node) ignores(shard int) bool {
	s := n.logOf(shard)
	return shard >= n.layout.Shards && !n.holds(shard) && (s == nil || !s.published.leads.Load())
}
