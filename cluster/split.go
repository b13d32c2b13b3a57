package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/placement"
	"duva/cluster/topology"
)

// A cluster with more nodes than its shards can occupy needs more shards. The leader of the meta group marks the shards
// that should split, on CLUSTER SPLIT or by itself, and records the end of each split in the topology. split_seal.go
// has the steps in between, and split_routes.go how the other nodes follow.

const (
	// sealGrace is the time that slow nodes get for the seal after a child has a leader. Then they need snapshots.
	sealGrace = 250 * time.Millisecond

	// autoSplitPeriod is the time between two surveys while shards should split but may not.
	autoSplitPeriod = 2 * time.Second
)

// splitting is the state of the splits at the leader of the meta group.
type splitting struct {
	next  time.Duration         // the earliest time of the next survey
	moved time.Duration         // when a split has last begun or ended
	ledAt map[int]time.Duration // by shard: since when a child is known to have a leader
}

// split: CLUSTER SPLIT [shard | SLOT slot] [FORCE].
func (a *memberActor) split(args []string, reply func(string)) {
	force := strings.EqualFold(args[len(args)-1], "force")
	if force {
		args = args[:len(args)-1]
	}
	shard, refusal := namedShard(&a.topo, args[2:])
	if refusal = cmp.Or(refusal, a.topo.CheckSplit(shard)); refusal != "" {
		reply("-ERR " + refusal)
		return
	}
	if force || a.topo.Shards[shard].Splitting {
		a.change(splitEntry(topology.SplitEntry, shard), reply)
		return
	}

	a.survey.until = 0
	a.surveyed(func(*placement.Input) {
		switch silent, used := a.survey.missing(a.topo.Members), a.survey.hazards[shard]; {
		case len(used) > 0:
			reply("-ERR the split would break what clients have used within the last day: " + strings.Join(used, "; ") +
				". Change these clients, or add FORCE")
		case silent != "":
			reply("-TRYAGAIN " + silent +
				" does not answer, and the split might break its clients: start it, or add FORCE")
		default:
			a.change(splitEntry(topology.SplitEntry, shard), reply)
		}
	})
}

// namedShard returns the shard that the arguments of CLUSTER SPLIT name.
func namedShard(t *topology.Topology, args []string) (shard int, refusal string) {
	switch {
	case len(args) == 0 && len(t.Shards) == 1:
		return 0, ""
	case len(args) == 0:
		return 0, "the cluster is sharded already: name a shard, or one of its slots with SLOT"
	case len(args) == 2 && strings.EqualFold(args[0], "slot"):
		slot, ok := cache.ParseSlot([]byte(args[1]))
		if !ok {
			return 0, strings.TrimPrefix(cache.ErrSlot, "ERR ")
		}
		return t.Layout().Shard(slot), ""
	}
	shard, err := strconv.Atoi(args[0])
	if err != nil || len(args) > 1 {
		return 0, "syntax error: use CLUSTER SPLIT [shard | SLOT slot] [FORCE]"
	}
	return shard, ""
}

func splitEntry(kind topology.Kind, shards ...int) *topology.Entry {
	e := &topology.Entry{Kind: kind}
	for _, shard := range shards {
		e.Places = append(e.Places, topology.Place{Shard: shard})
	}
	return e
}

// splitLargeShards marks the shards that are too large for the number of nodes, unless a node or its clients object.
func (a *memberActor) splitLargeShards() {
	if !a.mayPlan() || len(a.survey.clients) > 0 || a.now() < a.splitting.next || !a.m.Node.Config().AutoSplit {
		return
	}
	if len(placement.Outgrown(a.placing())) == 0 {
		return
	}
	a.splitting.next = a.now() + autoSplitPeriod
	a.surveyed(func(in *placement.Input) {
		if !a.mayPlan() || a.survey.missing(a.topo.Members) != "" || a.survey.fixed {
			return
		}
		var free, pinned []int
		for _, shard := range placement.Outgrown(in) {
			if len(a.survey.hazards[shard]) > 0 {
				pinned = append(pinned, shard)
			} else {
				free = append(free, shard)
			}
		}
		a.pinned = waitingCopies{a.shardList(pinned), a.now() + waitingTerm}
		if len(free) > 0 {
			a.log.Info("shards split, so that all nodes get equal shares", "shards", a.shardList(free))
			a.proposeOwn(splitEntry(topology.SplitEntry, free...))
		}
	})
}

// proceeds reports whether splits are making progress. The shares are evened out afterwards, so no key moves twice.
func (s *splitting) proceeds(shards []topology.Shard, now time.Duration) bool {
	marked := func(shard topology.Shard) bool { return shard.Splitting }
	return now-s.moved < calmTime && slices.ContainsFunc(shards, marked)
}

// endSplits replaces the shards whose children have had a leader for sealGrace.
func (a *memberActor) endSplits() {
	if !a.mayPlan() {
		return
	}
	var done []int
	for _, shard := range a.topo.Present() {
		if !a.leaders.hasLedChild(&a.shown, shard) {
			continue
		}
		a.splitting.ledAt[shard] = cmp.Or(a.splitting.ledAt[shard], a.now())
		if a.now() >= a.splitting.ledAt[shard]+sealGrace {
			done = append(done, shard)
		}
	}
	if len(done) > 0 {
		a.proposeOwn(splitEntry(topology.SplitDoneEntry, done...))
	}
}

// splitHazards returns, by shard, what clients of this node have used that a split would break.
func (m *Member) splitHazards(shards []int) map[int][]string {
	all := map[int][]string{}
	for _, shard := range shards {
		if used := m.Node.SplitHazards(shard); len(used) > 0 {
			all[shard] = used
		}
	}
	return all
}

// addHazards adds the objections of one member to a survey.
func (s *survey) addHazards(m *measures) {
	s.fixed = s.fixed || m.Fixed
	for shard, used := range m.Hazards {
		s.hazards[shard] = slices.Compact(slices.Sorted(slices.Values(append(s.hazards[shard], used...))))
	}
}
