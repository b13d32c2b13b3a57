package cluster

import (
	"duva/cluster/member/shareddefs"
	"duva/cluster/node/indexset"
	"duva/cluster/topology"
)

// indexPort gives the node access to the cluster's search index definitions.
type indexPort struct{ m *Member }

// Change implements indexset.Cluster.
func (p indexPort) Change(change indexset.Change, done func(error)) {
	p.m.editTexts(shareddefs.Indexes, done, func(a *memberActor) ([]topology.TextChange, error) {
		next, err := change(a.indexes)
		if err != nil {
			return nil, err
		}
		return shareddefs.OfIndexes(next).Since(shareddefs.OfIndexes(a.indexes)), nil
	})
}

// Refresh implements indexset.Cluster.
func (p indexPort) Refresh(done func(error)) {
	p.m.certainly(answered{func(a *memberActor) { a.readMeta(done) }})
}

// applyIndexes replaces the node's current index definitions with those in next, and returns the new set.
func (m *Member) applyIndexes(present *indexset.Set, next *topology.Texts) *indexset.Set {
	set, errs := shareddefs.UpdateIndexes(present, next)
	for _, err := range errs {
		m.log.Error("this version cannot read one of the cluster's index definitions, so the index is missing on this "+
			"node", "error", err)
	}
	m.Node.SetIndexes(set)
	return set
}
