package clustertest

import (
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/node/nodetest"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// The critical moments of a split last only a few milliseconds, so randomly timed faults rarely hit them. A world with
// splits may therefore inject a fault whenever a replica reaches the next stage of a split.

// DrawSplitPlan generates a random plan in which the operator splits shards.
func DrawSplitPlan(w *nodetest.World) Plan {
	draw := DrawPlan
	if w.OneIn(4) {
		draw = DrawVolatilePlan
	}
	p := draw(w)
	p.Splits, p.Shards, p.Faults = 1+w.Rand.IntN(3), min(p.Shards, 2), p.Faults/3
	p.AutoSplit = w.Seed()%41 == 0 // rarely, because such a world has up to 64 shards and is slow
	if p.Replicated {
		p.Copiers = 0 // a split would end their client tracking
	}
	return p
}

// stage is a replica's progress through a split. The seal is the log entry that ends the parent group.
type stage uint8

const (
	unsealed stage = iota
	sealAppended
	sealCommitted
	parentDropped
)

var stageNames = [...]string{"open", "seal appended", "seal committed", "parent dropped"}

// sealOf identifies a group's seal. With --storage memory, a group that loses its data starts a new history (a branch),
// which can be sealed again.
type sealOf struct {
	cluster clusterID
	group   raft.Group
	branch  uint32
}

// planSplits schedules the splits. Half of them target the slot of a shared key, so that its shard splits repeatedly.
func (w *World) planSplits() {
	for range w.Plan.Splits {
		slot := w.slotOf("r0")
		if w.OneIn(2) {
			slot = w.Rand.IntN(cache.MaxShards)
		}
		w.After(w.upTo(w.Plan.Duration*3/4), func() { w.orderSplit(slot) })
	}
}

// orderSplit retries CLUSTER SPLIT until a node accepts it or the fault phase ends.
func (w *World) orderSplit(slot int) {
	if w.healing {
		return
	}
	w.order(w.anyServer(), func(reply string) {
		if reply != "+OK" {
			w.After(200*time.Millisecond, func() { w.orderSplit(slot) })
		}
	}, "SPLIT", "SLOT", strconv.Itoa(slot), "FORCE")
}

// lookAtSplit checks cluster:I17 and cluster:I18 for one group of a server.
func (s *server) lookAtSplit(id clusterID, r *replica.Report) {
	w, v := s.w, &r.View
	layout := cache.Layout{Shards: w.Plan.Shards}
	if parent, isChild := layout.Parent(int(r.Group) - 1); isChild && v.Self != 0 {
		switch of := &s.report(raft.Group(parent + 1)).View; {
		case of.Self != 0 && (!of.Sealed || of.Committed != of.Version):
			w.Failf("cluster:I17: %s has a replica of group %d beside an open one of its parent", s.name, r.Group)
		case of.Self == 0 && v.Leans && !s.restored && !w.Plan.Volatile:
			w.Failf("cluster:I17: %s has dropped the parent on which group %d leans", s.name, r.Group)
		}
	}

	now := unsealed
	switch {
	case v.Sealed && v.Committed == v.Version:
		now = sealCommitted
		key := sealOf{id, r.Group, r.Standing.Branch}
		if seal, known := w.ghost.seals[key]; known && seal != v.Version || v.Floor >= v.Version || v.Lease != 0 {
			w.Failf("cluster:I18: group %d has ended at entry %d, but %s has %+v", r.Group, seal, s.name, *v)
		}
		w.ghost.seals[key] = v.Version
	case v.Sealed:
		now = sealAppended
	case r.Retired && v.Self == 0:
		now = parentDropped
	}
	if now > s.stages[r.Group] {
		w.sometimes("split: from " + stageNames[s.stages[r.Group]] + " to " + stageNames[now])
		s.stages[r.Group] = now
		w.ambush(s)
	}
}

// ambush starts a rush when s reaches a new stage of a split, and sometimes injects a fault into s or another server.
func (w *World) ambush(s *server) {
	if w.Plan.Splits == 0 || w.healing {
		return
	}
	w.After(0, w.rush)
	if !w.OneIn(4) {
		return
	}
	w.After(w.upTo((time.Millisecond+w.Plan.SyncMax)<<w.Rand.IntN(4)), func() {
		if w.OneIn(2) || !slices.Contains(w.servers, s) {
			s = w.anyServer()
		}
		switch n := w.Rand.IntN(6); {
		case w.healing:
		case n == 0:
			w.isolate(s)
			w.struck(s, "isolated in a split")
			w.After(w.upTo(2*time.Second), w.net.heal)
		case w.Plan.Volatile:
			w.strikeVolatile(s)
		case n == 1:
			w.blackout()
		case n == 2:
			w.strike()
		case n == 3:
			w.strikeDisk(s)
		default:
			w.struck(s, "crash in a split")
			s.crash(w.OneIn(2))
			s.startLater()
		}
	})
}

// unsplit describes a split that is still in progress on s, or returns "".
func (s *server) unsplit() string {
	a := s.member.Audit()
	for shard := range len(a.Groups) - 1 {
		v, present := &a.Groups[shard+1].View, a.Topology.Has(shard)
		if present && a.Topology.Shards[shard].Splitting || !present && v.Self != 0 || v.Sealed || v.Leans {
			return "shard " + strconv.Itoa(shard) + " is part of a split on " + s.name
		}
	}
	return ""
}

// report returns the server's latest report for group g, or an empty report if the server does not know the group.
func (s *server) report(g raft.Group) *replica.Report {
	if all := s.member.Audit().Groups; int(g) < len(all) {
		return &all[g]
	}
	return &replica.Report{Group: g}
}

// topology returns the newest topology that any running server has.
func (w *World) topology() *topology.Topology {
	latest := topology.New(w.Plan.Shards)
	for _, s := range w.servers {
		if s.up && s.member.Audit().Topology.Version > latest.Version {
			latest = s.member.Audit().Topology
		}
	}
	return latest
}
