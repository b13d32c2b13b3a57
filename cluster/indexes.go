package cluster

import (
	"duva/cluster/internal/indexset"
	"duva/cluster/topology"
)

// indexTexts are the definitions of the cluster's search indexes on this node.
type indexTexts struct {
	texts
	set *indexset.Set // those that this version can read
}

// indexPort is the node's port to the definitions.
type indexPort struct{ m *Member }

// Change implements indexset.Cluster.
func (p indexPort) Change(change indexset.Change, done func(error)) {
	e := &edit{kind: topology.IndexesEntry, done: done}
	e.changes = func(a *memberActor) ([]topology.TextChange, error) {
		next, err := change(a.indexes.set)
		if err != nil {
			return nil, err
		}
		return definitionTexts(next).Since(definitionTexts(a.indexes.set)), nil
	}
	p.m.certainly(e)
}

func definitionTexts(set *indexset.Set) *topology.Texts {
	var texts topology.Texts
	for _, d := range set.All() {
		texts.List = append(texts.List, topology.Text{Name: d.Name(), Body: d.Text})
	}
	return &texts
}

// Refresh implements indexset.Cluster.
func (p indexPort) Refresh(done func(error)) {
	p.m.certainly(answered{func(a *memberActor) { a.readMeta(done) }})
}

// learnIndexes puts the definitions of a topology in force, unless this node knows newer ones.
func (a *memberActor) learnIndexes(next topology.Texts) {
	if next.Version <= a.indexes.Version {
		return
	}
	a.indexes.Texts = next
	a.keepTexts()
	set := a.indexes.set
	for _, c := range next.Since(definitionTexts(set)) {
		if rest, err := set.Without(c.Name); err == nil {
			set = rest
		}
		if c.Delete {
			continue
		}
		more, err := set.WithText([]byte(c.Body))
		if err != nil {
			a.log.Error("this version cannot read the definition of an index of the cluster: the index does not exist on this node", "error", err)
			continue
		}
		set = more
	}
	a.indexes.set = set
	a.m.Node.SetIndexes(set)
}
