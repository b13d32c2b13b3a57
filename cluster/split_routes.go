package cluster

import (
	"slices"

	"duva/cache"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// A node learns of a split from its own replicas, from a pulse of a child's leader, or from the topology. Its routes
// follow the first of these, so clients do not wait for the meta group.

// lineage implements replica.Lineage.
type lineage struct{ layout *cache.Layout }

func (l lineage) Children(g raft.Group) (children []raft.Group) {
	for _, child := range l.layout.Children(shardOf(g)) {
		children = append(children, group(child))
	}
	return children
}

func (l lineage) Parent(g raft.Group) (raft.Group, bool) {
	if !l.layout.Names(shardOf(g)) {
		return 0, false
	}
	parent, ok := l.layout.Parent(shardOf(g))
	return group(parent), ok
}

// Split implements replica.Splitter.
func (s shardState) Split(done func()) { s.node.SplitShard(s.shard, done) }

// padded returns a table with at least n elements.
func padded[T any](table []T, n int) []T {
	return append(table, make([]T, max(0, n-len(table)))...)
}

// extend gives the tables by shard and by group room for some numbers of shards.
func (a *memberActor) extend(shards int) {
	for g := len(a.reports); g <= shards; g++ {
		a.reports = append(a.reports, replica.Report{Group: raft.Group(g)})
	}
	a.leaders, a.elsewhere = padded(a.leaders, shards+1), padded(a.elsewhere, shards+1)
	a.steps, a.groups = padded(a.steps, shards+1), padded(a.groups, shards+1)
	a.releases, a.serves = padded(a.releases, shards+1), padded(a.serves, shards)
	a.masterTimes, a.catchUps = padded(a.masterTimes, shards), padded(a.catchUps, shards)
}

// noteBegun notes that a group exists, so all its ancestors have split. It reports whether that is news.
func (a *memberActor) noteBegun(g raft.Group) (news bool) {
	shard := shardOf(g)
	for l := a.shown.Layout(); l.Names(shard) && l.Shard(l.FirstSlot(shard)) < shard; l = a.shown.Layout() {
		parent := l.Shard(l.FirstSlot(shard))
		a.shown.Split(parent)
		a.extend(len(a.shown.Shards))
		for _, child := range l.Children(parent) {
			a.masterTimes[child] = a.masterTimes[parent]
		}
		news = true
	}
	return news
}

// showTopology makes shown a copy of the known topology that has all known splits.
func (a *memberActor) showTopology() {
	for _, shard := range a.topo.Present() {
		a.noteBegun(group(shard))
	}
	a.shown = a.topo.Refined(a.shown.Layout())
}

// routedLayout returns the layout of the server with the known splits.
func (a *memberActor) routedLayout() *cache.Layout {
	if old := a.routes.Layout; old != nil && slices.Equal(old.Present(), a.shown.Present()) {
		return old
	}
	l, own := *a.shown.Layout(), a.m.Node.Layout()
	l.Owners, l.Databases, l.HashKey = own.Owners, own.Databases, own.HashKey
	return &l
}

// retireParents tells the replicas which shards of a topology have split. It repeats that until a report shows the
// effect.
func (reports replicaReports) retireParents(host *replica.Host, t *topology.Topology) {
	for shard := range t.Shards {
		if !reports[group(shard)].Retired && t.HasSplit(shard) {
			host.Retire(group(shard))
		}
	}
}

// holdAncestor reports whether this node still has a replica of a group from which another one has split.
func (reports replicaReports) holdAncestor(l lineage, g raft.Group) bool {
	parent, ok := l.Parent(g)
	return ok && (reports[parent].View.Self != 0 || reports.holdAncestor(l, parent))
}

// outlives reports whether a group that has a leader descends from a retired replica of this node. A forgotten node
// retires that here, because no topology tells it of the split. After a restart it has no topology at all.
func (a *memberActor) outlives(g raft.Group) bool {
	l := lineage{a.shown.Layout()}
	if !a.reports.holdAncestor(l, g) {
		return false
	}
	parent, _ := l.Parent(g)
	if !a.reports[parent].Retired && (a.forgotten || a.outsider()) && !a.m.cfg.InMemory() {
		a.m.logs.host.Load().Retire(parent)
	}
	return a.reports[parent].Retired
}

// mayChange reports whether the members of a group that this node leads may change. Those of a child wait for the end
// of the split, of which the topology of a removed node does not tell.
func (a *memberActor) mayChange(r *replica.Report) bool {
	if r.Group == metaGroup || a.topo.Has(shardOf(r.Group)) {
		return !r.View.Sealed
	}
	return a.outsider() && !r.View.Sealed
}

// sealedParents returns the number of this node's replicas that have a seal, and whether it leads one of them.
func (reports replicaReports) sealedParents() (n int, led bool) {
	for i := range reports {
		if v := &reports[i].View; v.Sealed {
			n, led = n+1, led || v.Role == raft.Leader
		}
	}
	return n, led
}

// hasLedChild reports whether a child of a shard has had a leader. Then a majority has replicas of the children.
func (l leaders) hasLedChild(shown *topology.Topology, shard int) bool {
	return shown.HasSplit(shard) && slices.ContainsFunc(shown.Layout().Children(shard), func(child int) bool {
		return l[group(child)].term != 0 || shown.HasSplit(child)
	})
}
