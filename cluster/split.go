package cluster

import (
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/memberstate/moves"
	"duva/cluster/internal/memberstate/splits"
	"duva/cluster/placement"
	"duva/raft"
)

// Package splits decides when a shard splits. This file proposes the beginning and the end of a split, and retires the
// parent. split_seal.go has the steps in between.

// split: CLUSTER SPLIT [shard | SLOT slot] [FORCE].
func (a *memberActor) split(args []string, reply func(string)) {
	r, refusal := splits.ParseRequest(&a.topo, args[2:])
	if refusal != "" {
		reply("-ERR " + refusal)
		return
	}
	if !r.NeedsSurvey {
		a.change(splits.Mark(r.Shard), reply)
		return
	}
	a.survey.Expire()
	a.surveyed(func(*placement.Input) {
		if objection := r.Check(&a.survey, a.topo.Members); objection != "" {
			reply("-" + r.Explain(objection, &a.survey, &a.topo))
			return
		}
		a.change(splits.Mark(r.Shard), reply)
	})
}

// splitLargeShards marks the shards that are too large for the number of nodes, unless a node or its clients object.
func (a *memberActor) splitLargeShards() {
	maySurvey := a.mayPlan() && len(a.afterSurvey) == 0 && a.m.Node.Config().AutoSplit
	if !maySurvey || !a.splits.BeginSurvey(a.moveFacts()) {
		return
	}
	a.surveyed(func(in *placement.Input) {
		if !a.mayPlan() {
			return
		}
		free, pinned, allowed := splits.Choose(in, &a.survey)
		if !allowed {
			return
		}
		a.pinned = moves.NewNotice(groups.ShardList(pinned), a.now())
		if len(free) > 0 {
			a.log.Info("splitting shards to balance them across the nodes", "shards", groups.ShardList(free))
			a.proposeOwn(splits.Mark(free...))
		}
	})
}

// endSplits tells the replicas which shards of the topology have split, until a report shows the effect. At the leader
// of the meta group, it also records the end of further splits there.
func (a *memberActor) endSplits() {
	for shard := range a.topo.Shards {
		if g := groups.Of(shard); a.topo.HasSplit(shard) && !a.groups.Report(g).Retired {
			a.m.logs.host.Load().Retire(g)
		}
	}
	if !a.mayPlan() {
		return
	}
	if e := a.splits.Finish(a.known()); e != nil {
		a.proposeOwn(e)
	}
}

// outlives reports whether a group that has a leader descends from a retired replica of this node. A forgotten node
// retires that here, because no topology tells it of the split. After a restart it has no topology at all.
func (a *memberActor) outlives(g raft.Group) bool {
	f := a.known()
	l := groups.Lineage{Layout: f.Shown.Layout()}
	if !f.Reports.HoldAncestor(l, g) {
		return false
	}
	parent, _ := l.Parent(g)
	if !f.Reports[parent].Retired && (a.life.forgotten || f.Outsider()) && !a.m.cfg.InMemory() {
		a.m.logs.host.Load().Retire(parent)
	}
	return f.Reports[parent].Retired
}

// splitExamples names, by shard, two keys of such a use as splitHazards returns.
func (m *Member) splitExamples(shards []int) map[int]string {
	all := map[int]string{}
	for _, shard := range shards {
		if keys := m.Node.SplitExample(shard); keys != "" {
			all[shard] = keys
		}
	}
	return all
}

// splitHazards returns, by shard, what clients of this node have used that a split would break.
func (a *memberActor) splitHazards(shards []int) map[int][]string {
	all := map[int][]string{}
	for _, shard := range shards {
		used := a.m.Node.SplitHazards(shard)
		if objection := a.earlySpread(); objection != "" { // an older leader knows no other kind of objection
			used = append(used, objection)
		}
		if len(used) > 0 {
			all[shard] = used
		}
	}
	return all
}
