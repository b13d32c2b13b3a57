package groups

import (
	"duva/cache"
	"duva/raft"
)

// Lineage implements replica.Lineage.
type Lineage struct{ Layout *cache.Layout }

// Children returns the groups into which a group splits.
func (l Lineage) Children(g raft.Group) (children []raft.Group) {
	for _, child := range l.Layout.Children(Shard(g)) {
		children = append(children, Of(child))
	}
	return children
}

// Parent returns the group that g was split from, or false if there is none.
func (l Lineage) Parent(g raft.Group) (raft.Group, bool) {
	if !l.Layout.Names(Shard(g)) {
		return 0, false
	}
	parent, ok := l.Layout.Parent(Shard(g))
	return Of(parent), ok
}
