package cluster

import (
	"errors"
	"slices"
	"time"

	"duva/cluster/internal/indexset"
	"duva/cluster/topology"
	"duva/raft"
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
	var proposed []topology.TextChange
	e := &edit{kind: topology.IndexesEntry, done: done}
	e.changes = func(a *memberActor) ([]topology.TextChange, error) {
		if e.sent && a.indexes.shows(proposed) {
			return nil, nil // an attempt has succeeded, and only its answer is missing
		}
		next, err := change(a.indexes.set)
		if err != nil {
			return nil, err
		}
		proposed = definitionTexts(next).Since(definitionTexts(a.indexes.set))
		return proposed, nil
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

// shows reports whether all the changes are in effect.
func (t *indexTexts) shows(changes []topology.TextChange) bool {
	return !slices.ContainsFunc(changes, func(c topology.TextChange) bool {
		return c.Delete && t.Has(c.Name) || !c.Delete && !slices.Contains(t.List, c.Text)
	})
}

// refreshTime is the longest wait for the outcome of a read of the meta group. A replica that is shut down gives none.
const refreshTime = time.Second

var errNoRefresh = errors.New("the leader of the cluster does not answer")

// Refresh implements indexset.Cluster. It is a read of the meta group, of which each member has a replica.
func (p indexPort) Refresh(done func(error)) {
	p.m.certainly(answered{func(a *memberActor) {
		id := a.await(func(o raft.Outcome) {
			if o.Result != raft.Committed || a.meta.Version == 0 { // without a version, the cluster is being founded
				done(errNoRefresh)
				return
			}
			done(nil)
		})
		giveUp := func(a *memberActor) {
			if a.waiting[id] != nil {
				delete(a.waiting, id)
				done(errNoRefresh)
			}
		}
		if host := a.m.logs.host.Load(); host == nil || !host.Read(metaGroup, raft.Read{ID: id}) {
			giveUp(a)
			return
		}
		a.later(refreshTime, giveUp)
	}})
}

// leaveIndexes deletes the indexes of the cluster from this node.
func (a *memberActor) leaveIndexes() { a.m.Node.SetIndexes(nil) }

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
