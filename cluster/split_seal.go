package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"duva/cluster/peer"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

// All replicas of a shard must split at the same entry of its log, the seal. Writes wait from the seal until the new
// shards serve, so all slow work comes before it. The leader of a marked shard asks its members to divide their tables,
// until all have. Then it lets the origins take their writes, and appends the seal. It seals one shard at a time. A new
// leader begins again.

const (
	askDivide     questionKind = "divide"      // prepare the split of Group, and refuse while it is not ready
	askSplitWaits questionKind = "split-waits" // note that the split of Group waits, for the reason in Waiting

	// sealPause is the time after an attempt that has delayed writes in vain.
	sealPause = 3 * time.Second

	// splitNewsPeriod is the time between two messages to all members about a split that waits.
	splitNewsPeriod = time.Second
)

// sealing is the state of the splits of the shards that this node leads.
type sealing struct {
	attempts map[int]*sealAttempt // by shard
	busy     bool                 // origins or Raft prepare a seal
	waits    map[int]splitWait    // by shard, whichever node leads it
}

type sealAttempt struct {
	open bool          // answers have yet to come
	next time.Duration // the earliest time of the next one
	told time.Duration // when the other members have learned why the split waits, or when it has begun
	why  string
}

// splitWait is the reason why a split waits.
type splitWait struct {
	why   string
	until time.Duration
}

// sealMarked continues the splits of the shards that this node leads.
func (a *memberActor) sealMarked() {
	s := &a.sealing
	maps.DeleteFunc(s.attempts, func(shard int, _ *sealAttempt) bool { return !a.mustSeal(shard) })
	maps.DeleteFunc(s.waits, func(_ int, w splitWait) bool { return a.now() >= w.until })
	for shard := range a.topo.Shards {
		if !a.mustSeal(shard) {
			continue
		}
		if s.attempts[shard] == nil {
			s.attempts[shard] = &sealAttempt{told: a.now()}
		}
		at := s.attempts[shard]
		if !at.open && a.now() >= at.next {
			a.askToDivide(shard, at)
		}
		a.tellWait(shard, at)
	}
}

func (a *memberActor) mustSeal(shard int) bool {
	v := &a.reports[group(shard)].View
	return shard < len(a.topo.Shards) && a.topo.Shards[shard].Splitting && a.serves[shard].leads && !v.Sealed
}

// sealObstacle returns what keeps the leader from sealing a shard whose members are ready, or "".
func (a *memberActor) sealObstacle(shard int) string {
	have, want := a.reports[group(shard)].Config.Members, a.topo.Shards[shard].Want
	unwanted := func(m raft.Member) bool { return !slices.Contains(want, topology.Want{Node: m.Node, Voter: m.Voter}) }
	switch _, leadsSealed := a.reports.sealedParents(); {
	case len(have) != len(want) || slices.ContainsFunc(have, unwanted):
		return "its replicas are moving"
	case !a.metaLed():
		return "the meta group has no leader"
	case a.leaving || a.abandoned:
		return "its leader is stopping"
	case leadsSealed || a.sealing.busy:
		return "other shards split first"
	}
	return ""
}

// askToDivide asks all members of a shard's group whether they are ready, and continues with the seal if so.
func (a *memberActor) askToDivide(shard int, at *sealAttempt) {
	if why := a.sealObstacle(shard); why != "" {
		at.why = why
		return
	}
	config, obstacle := a.reports[group(shard)].Config, a.divide(group(shard))
	var others []peer.Address
	var names []string
	for _, m := range config.Members {
		if m.Node != a.self() {
			to := a.topo.Member(m.Node)
			others, names = append(others, peer.Address{Node: to.ID, Peer: a.latest(to)}), append(names, to.Client)
		}
	}

	at.open = true
	gather(a.ask, others, question{Kind: askDivide, Group: group(shard)}, func(all []response) {
		if a.sealing.attempts[shard] != at {
			return
		}
		for i, r := range all {
			if r.err != nil || !r.Member {
				r.Refusal = names[i] + " does not answer"
			}
			obstacle = cmp.Or(obstacle, r.Refusal)
		}
		at.open, at.why = false, obstacle
		if obstacle == "" && a.mustSeal(shard) && a.sealObstacle(shard) == "" {
			a.seal(shard, config.Version, at)
		}
	})
}

// divide lets this node's replica divide its tables, and returns the reason why it is not ready for a seal, or "".
func (a *memberActor) divide(g raft.Group) string {
	host, name := a.m.logs.host.Load(), a.m.self.Load().Client
	if host == nil || !a.shown.Has(shardOf(g)) || !a.usable(shardOf(g)) {
		return name + " has no complete replica"
	}
	parent, isChild := lineage{a.shown.Layout()}.Parent(g)
	sealed, _ := a.reports.sealedParents()
	switch {
	case sealed >= replica.SplitsAtOnce || isChild && a.reports[parent].View.Self != 0:
		return name + " writes the snapshots of an earlier split"
	case !host.HasRoomToSplit():
		return "the disk of " + name + " has no room for further snapshots"
	case !a.m.Node.Divided(shardOf(g)):
		a.m.Node.DivideShard(shardOf(g))
		return name + " divides its tables"
	}
	return ""
}

// seal appends the seal when the origins are ready, unless the members have changed since the version base.
func (a *memberActor) seal(shard int, base raft.Index, at *sealAttempt) {
	m, host := a.m, a.m.logs.host.Load()
	var resume func()
	end := func(why string) {
		at.open, at.why, at.next = false, why, a.now()+sealPause
		a.later(leadPeriod, func(a *memberActor) { // the shard may not have split yet
			a.sealing.busy = false
			resume()
		})
	}
	appendSeal := func() {
		id := a.await(func(o raft.Outcome) {
			if o.Why == raft.NotCaughtUp {
				end("a replica lags behind")
				return
			}
			end("")
		})
		change := raft.Change{ID: id, Base: base, Kind: raft.Seal}
		if host == nil || host != m.logs.host.Load() || !host.Change(group(shard), change) {
			delete(a.waiting, id)
			end("")
		}
	}

	a.sealing.busy, at.open = true, true
	ready := func(obstacle string) {
		m.certainly(answered{func(*memberActor) {
			if obstacle != "" {
				end(obstacle)
				return
			}
			appendSeal()
		}})
	}
	a.proveFreshness(group(shard), func() { resume = m.Node.PrepareSplit(shard, ready) })
}

// tellWait shows why a split waits, on this node at once, and on the others if it lasts.
func (a *memberActor) tellWait(shard int, at *sealAttempt) {
	a.sealing.noteWait(a.m, &a.topo, shard, at.why)
	if at.why == "" || a.now() < at.told+splitNewsPeriod {
		return
	}
	at.told = a.now()
	q := question{Kind: askSplitWaits, Group: group(shard), Waiting: at.why}
	for _, address := range a.routes.Peers {
		a.ask(address, q, func(peer.Identity, answer, error) {})
	}
}

// noteWait records why the split of a shard waits, unless the topology lacks that shard.
func (s *sealing) noteWait(m *Member, t *topology.Topology, shard int, why string) {
	if t.Has(shard) {
		s.waits[shard] = splitWait{why, m.sys.Elapsed() + waitingTerm}
	}
}

// describe returns the splits that have begun and not ended. shown has the splits that t does not have yet.
func (s *sealing) describe(t, shown *topology.Topology) (all []view.Split) {
	for shard := range t.Shards {
		if !t.Shards[shard].Splitting {
			continue
		}
		split := view.Split{Shard: shard, State: "preparing"}
		if why := s.waits[shard].why; shown.HasSplit(shard) {
			split.State = "finishing"
		} else if why != "" {
			split.State = "waiting: " + why
		}
		all = append(all, split)
	}
	return all
}
