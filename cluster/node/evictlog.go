package node

import (
	"slices"
	"time"

	"duva/cache"
	"duva/cluster/internal/quota"
)

// With a log, evictions are commands in the log. Before the leader closes an entry, it compares the writes that wait with the room that
// is left, and puts evictions for the difference in front of them. Writes without room wait in the front: see allowance.
//
// The room of a node that stands alone follows from its memory. That of a shard in a cluster follows from the quotas of all nodes that
// hold the shard: see package quota.

// logMemory is the state with which the executor of a log keeps to maxmemory.
type logMemory struct {
	evictions job
	request   request       // of the evictions
	evicting  bool          // the request is under way
	restUntil time.Duration // before which no eviction is proposed, because the last ones were refused, or none was found

	growing int64         // bytes that the entry which is being applied has added so far
	stuck   time.Duration // since when writes wait although nothing is admitted or evicted; 0: they do not
	eased   int64         // the most free memory that the fullest node has had since then

	// Only in a cluster:
	ledger    quota.Ledger
	grants    []quota.Grant
	cold      cache.Coldness // as the leader has measured it
	target    int64          // the growth that the leader wants: see quota.Ledger.Grown
	published shardFigures
}

// Bounds on the evictions of one entry, and on the wait for them.
const (
	proposedText = 256 << 10       // bytes of the keys; the other bound is proposedItems, and two more for each write
	longestStuck = 5 * time.Second // after this time without progress, for example for lack of other leaders, writes get an OOM error
	freedAtOnce  = 64              // slices of cache.Space.Free after an entry: some 6 ms for 32 MB of deleted containers
)

// allow renews the allowance of a log, and puts the evictions that its next entry needs in front of the writes. free is the memory
// that this node has left. choose adds victims with the given bytes to the evictions, up to a number of items, and returns their bytes.
func (a *executor) allow(s *replicated, room quota.Room, free int64, choose func(bytes int64, items int) int64) {
	w, now, under := &s.allowance, a.node.sys.Elapsed(), s.underWay()
	*w = allowance{space: a.space, limit: room.Limit, reach: room.Reach, ahead: under.adds, settled: s.settles() && !s.front.writing(), learned: w.learned}
	need, calls := w.need(&s.writes)
	if need > room.Reach {
		need = max(0, room.Reach)
	}
	short, freed := need+under.adds-under.frees-room.Credit, int64(0)
	if short > 0 && !s.evicting && now >= s.restUntil {
		s.evictions.reset()
		if freed = choose(short, proposedItems+2*calls); freed > 0 {
			s.evictions.build(a.node.layout, a.node.now())
			s.request, s.evicting = request{batch: &s.evictions.batch, shard: s.number, evicts: s, frees: freed}, true
			s.writes.precede(&queue{&s.request, &s.request, 1})
		}
	}
	w.bytes = min(room.Credit, free) - under.adds + under.frees + freed
	if freed >= short {
		w.bytes = max(w.bytes, min(need, freed))
	} else if freed > 0 {
		w.bytes = max(w.bytes, freed*3/4) // maxmemory has been lowered: writes continue while the log shrinks
	} else if s.evicting {
		w.bytes = 0 // a few writes would make the others wait for another round trip
	}
	s.target = s.ledger.Grown() + under.adds - under.frees - freed + need
	if s.stuck != 0 && now-s.stuck > longestStuck && freed == 0 {
		w.reach = 0
	}
	s.terms.full = w.reach <= 0 && w.bytes <= 0
}

// closed notes whether writes still wait for room after the front has closed an entry, or has not. It reports whether they do although no
// eviction is under way.
func (s *replicated) closed(now time.Duration) (starves bool) {
	w := &s.allowance
	switch {
	case w.entry != balance{} || w.bytes > 0 && !w.starved:
		s.stuck = 0
	case w.starved && s.stuck == 0:
		s.stuck = now
	}
	return w.starved && !s.evicting
}

// evictionsEnded notes that the evictions of a log have been applied, or have not.
func (a *executor) evictionsEnded(s *replicated) {
	if s.evicting = false; s.evictions.refused() {
		s.restUntil = a.node.sys.Elapsed() + a.node.sweepPeriod()
	}
}

// weigh returns the memory of the keys. If it is limited, weigh first frees that of deleted containers, so that it counts for the entry
// that has deleted them.
func (a *executor) weigh(s *replicated) int64 {
	if s.allowance.space != nil || a.node.Config().MaxMemory != 0 {
		for i := 0; i < freedAtOnce && a.space.Free(); i++ {
		}
	}
	return int64(a.space.Live())
}

// allowShard is executor.allow for a shard of a member. It does nothing while no entry can be closed.
func (a *shardActor) allowShard(s *replicated) {
	s.terms = terms{level: a.node.level(), streams: streamSettingsOf(a.node.Config())}
	room, free := a.roomOf(s)
	s.noteEasing(a.node.sys.Elapsed())
	switch {
	case room == quota.Unlimited:
		s.allowance = allowance{}
	case (s.leads || s.submits && s.writes.first != nil) && !s.held && s.slot() != nil:
		if a.node.Replicated() {
			room.Floor = 1 // no other shard could give way
		}
		a.allow(s, room, free, func(bytes int64, items int) int64 {
			if room.Floor == quota.Never || a.node.pauses.still() {
				return 0
			}
			freed := a.choose(&s.evictions, s.number, room.Floor, bytes, items)
			if freed == 0 {
				s.restUntil = a.node.sys.Elapsed() + reportRest/2
				a.measure(s) // the nodes must learn that the shard has become warmer
			}
			return freed
		})
	default:
		s.allowance.starved = false
	}
}

// noteEasing lets waiting writes wait on as long as the fullest node gains memory, by the evictions of other shards.
func (s *replicated) noteEasing(now time.Duration) {
	free := quota.Unlimited.Credit
	for _, g := range s.grants {
		free = min(free, g.Report.Free)
	}
	if s.stuck == 0 {
		s.eased = free
	} else if free > s.eased {
		s.stuck, s.eased = now, free
	}
}

// roomOf returns the room of a shard, and the memory that this node has left. The latter is newer than the node's own quota.
func (a *shardActor) roomOf(s *replicated) (room quota.Room, free int64) {
	room, free = quota.Unlimited, quota.Unlimited.Credit
	if len(s.grants) == 0 && a.limits.bytes == 0 {
		return room, free
	}
	own := a.limits.evicts && a.space.EvictableIn(s.number) > 0
	for _, g := range s.grants {
		if g.Report != a.ownReport {
			room = room.Within(g, s.ledger.Grown(), a.limits.evicts, own)
		} else if g.Report.Limit == a.limits.bytes {
			room = room.Within(g, s.ledger.Grown(), true, true)
		}
	}
	if a.limits.bytes != 0 {
		free, room.Limit = a.limits.bytes-a.counted(), min(room.Limit, a.limits.bytes)
		if !own && !(a.limits.evicts && a.node.memory.evictable()) && !a.node.memory.shrinking() {
			room.Reach = min(room.Reach, free)
		}
	}
	return room, free
}

// readReports translates new reports of the nodes into the grants of the actor's shards, and into the needs of those that it follows.
func (a *shardActor) readReports() {
	heard := a.node.quotas.heard.Load()
	if heard == a.heard {
		return
	}
	var before []heardReport
	if a.heard != nil {
		before = *a.heard
	}
	has := func(all []heardReport, r *quota.Report) bool {
		return slices.ContainsFunc(all, func(h heardReport) bool { return h.Report == r })
	}
	a.heard = heard
	for s := range a.logs {
		s.grants = slices.DeleteFunc(s.grants, func(g quota.Grant) bool { return !has(*heard, g.Report) })
		led := s.leads
		for _, h := range *heard {
			row, own := h.Row(s.number), h.from == [20]byte{}
			if own {
				a.ownReport = h.Report
			}
			if row == nil {
				continue
			}
			led = led || row.Leads && !own
			if has(before, h.Report) { // the ledger may have forgotten its index by now
				continue
			}
			if h.Limit != 0 {
				s.grants = append(s.grants, s.ledger.Grant(h.Report, row))
			}
			if row.Leads && !own && !s.leads {
				s.cold, s.target = row.Cold, s.ledger.At(row.Index)+row.Wants
			}
		}
		if !led {
			s.cold, s.target = 0, s.ledger.Grown()
		}
	}
}

// logs visits the shards of an actor of a member.
func (a *shardActor) logs(yield func(*replicated) bool) {
	for shard := a.owner; shard < len(a.node.replicated); shard += a.node.layout.Owners {
		if !yield(a.node.replicated[shard]) {
			return
		}
	}
}

// measure samples the coldness of a shard that this node leads.
func (a *shardActor) measure(s *replicated) {
	if s.cold = 0; a.limits.evicts {
		s.cold = a.space.Coldness(s.number, a.node.now(), a.node.sys.Uint64())
	}
}

// publishFigures publishes the figures of a shard. The actor has published its usage since the last entry of the shard.
func (s *replicated) publishFigures() {
	if s.leads && s.writes.first == nil && !s.writing() {
		s.target = s.ledger.Grown()
	}
	s.published.index.Store(s.index)
	s.published.leads.Store(s.leads)
	s.published.cold.Store(uint64(s.cold))
	s.published.wants.Store(max(0, s.target-s.ledger.Grown()))
}

// relieveShards is relief for a member: it lets each shard that the node leads act on the last reports.
func (a *shardActor) relieveShards() {
	a.readReports()
	if a.limits.bytes != 0 && (a.ownReport == nil || a.ownReport.Limit != a.limits.bytes) {
		a.node.quotas.press()
	}
	now := a.node.sys.Elapsed()
	measures := now-a.measured >= reportRest
	if measures {
		a.measured = now
	}
	for s := range a.logs {
		if s.leads && measures {
			a.measure(s)
		}
		a.advance(s)
	}
	a.publishUsage()
}

// allowWhole is executor.allow for the journal, which holds all shard actors.
func (j *journal) allowWhole() {
	n := j.node
	j.terms = terms{level: Level, streams: streamSettingsOf(n.Config())}
	limit := n.shards[0].limits.bytes
	if limit == 0 {
		j.allowance = allowance{}
		return
	}
	if j.held || j.slot() == nil {
		return
	}
	for _, a := range n.shards {
		a.publishUsage()
	}
	free := limit - n.memory.counted(limit)
	if j.applying {
		free -= j.opened.frees // the memory shows some of these evictions already
	}
	room := quota.Room{Credit: free, Reach: free, Limit: limit}
	if n.memory.evictable() || n.memory.shrinking() {
		room.Reach = limit
	}
	j.allow(&j.replicated, room, free, func(bytes int64, items int) (freed int64) {
		if n.pauses.still() || n.askCrowded() {
			return 0
		}
		for range 2 * len(n.shards) { // each actor that has no cold keys left corrects its coldness
			a := n.coldestOf(n.owners)
			if a == nil || freed >= bytes || len(j.evictions.items) >= items {
				break
			}
			freed += a.choose(&j.evictions, cache.AllShards, n.memory.floor(), min(bytes-freed, max(chargedFrom, bytes/int64(len(n.shards)))), items)
			a.measureAll()
		}
		return freed
	})
}
