package origincache

import (
	"slices"
	"time"

	"duva/cache"
)

// To an origin, a split looks like a leadership change. The child shards inherit the backlogs for their keys, and their
// leaders block late writes from the parent's leader (see writerFencing). A split is therefore safe at any time.
// PrepareSplit exists only so that clients see no errors, and so that a transaction's writes reach the origin together.

// drainTime limits how long PrepareSplit delays writes. After that, the split is postponed. It is well below
// commit.Patience and an origin's default timeout, either of which would make the writes fail.
const drainTime = 500 * time.Millisecond

// Reasons why a shard cannot be split yet.
const (
	originLags  = "its origin has not taken all writes yet"
	leaderMoved = "its leader has changed"
)

// PrepareSplit holds back a shard's writes to its origins until all earlier writes have reached them. It calls ready
// once, on an actor, with "" if the leader may seal the log now, or otherwise with the reason why it may not. The
// caller must always call resume once, even after a successful split. Any goroutine may call PrepareSplit and resume.
func (e *Engine) PrepareSplit(shard int, ready func(obstacle string)) (resume func()) {
	l := e.server.Log(shard)
	if l == nil {
		e.shards[0].port.Hold(func() { ready(leaderMoved) })
		return func() {}
	}
	d := &drain{engine: e, log: l, report: ready, until: e.sys.Elapsed() + drainTime}
	l.port.After(0, d.step)
	return func() { l.port.After(0, d.end) }
}

// drain is one call of PrepareSplit. It belongs to the actor of its log.
type drain struct {
	originPause
	report func(obstacle string)
	until  time.Duration

	holds   bool // this drain is counted in Log.drains
	flushed bool // all writes that were already in the log have been applied
}

// step reschedules itself until the origins are ready, or cannot become ready in time.
func (d *drain) step() {
	switch {
	case d.resumed || !d.log.Leads():
		d.fail(leaderMoved)
	case d.originStuck():
		d.fail(originLags)
	case d.emptyBacklogs() && d.pauseAll():
		d.report("")
	case d.engine.sys.Elapsed() >= d.until:
		d.fail(originLags)
	default:
		d.log.port.After(pauseCheck, d.step)
	}
}

// originStuck reports whether an origin is down, far behind or no longer configured, so that writes would wait in vain.
func (d *drain) originStuck() bool {
	e := d.engine
	stuck := slices.ContainsFunc(d.log.backlogs.all, func(b *backlog) bool {
		return b.Len() > 0 && (b.to == nil || e.now()-b.Oldest() > 2*drainTime.Milliseconds())
	})
	d.log.eachQueue(allOrigins, func(_ *Shard, _ int, q **writeQueue) { stuck = stuck || (*q).Stuck() })
	return stuck
}

// emptyBacklogs holds back new write-behind writes, and reports whether all earlier ones have reached the origins.
func (d *drain) emptyBacklogs() bool {
	if !d.engine.behind {
		return true
	}
	if !d.holds {
		d.holds = true
		d.log.drains++
		d.log.submitRecord(emptyRecord(d.engine.now()), nil, func(bool) { d.flushed = true })
	}
	return d.flushed && !slices.ContainsFunc(d.log.backlogs.all, func(b *backlog) bool { return b.Len() > 0 })
}

// fail lets the writes continue, and reports why the log must not be sealed.
func (d *drain) fail(obstacle string) {
	d.end()
	d.report(obstacle)
}

// end lets the writes continue.
func (d *drain) end() {
	if d.resumed {
		return
	}
	if d.holds {
		d.log.drains--
	}
	d.resume()
}

// awaitsSplit reports whether a batch must wait because it may add to a backlog that PrepareSplit is draining.
func (l *Log) awaitsSplit(b *cache.Batch) bool {
	if l.drains == 0 || !l.Leads() {
		return false
	}
	for c := b.First; c != nil; c = c.Next {
		for i := 0; i < len(c.Keys) && c.Cmd.Flags&cache.Write != 0; i++ {
			cfg := l.engine.configOf(&c.Keys[i])
			if cfg != nil && cfg.Behind && c.InZero(i) {
				return true
			}
		}
	}
	return false
}

// Split moves a sealed log's replicated state to its children. The shard's owner calls it once the children exist.
func (l *Log) Split(children []*Log) {
	from := l.backlogs
	l.Clear()
	l.Deliver() // updates the memory accounting
	for _, child := range children {
		child.backlogs.leaders = slices.Clone(from.leaders)
		for _, b := range from.all {
			part := b.Part(child.Number, func(key []byte) bool { return l.engine.inLog(child.Number, key) })
			child.backlogs.all = append(child.backlogs.all, &backlog{Backlog: part, pattern: b.pattern})
		}
		child.Deliver()
	}
}

// AddLog registers a log that is created at run time, by a split or its reversal. The node calls it after Log.Init and
// before Server.Log starts returning the new log.
func (s *Shard) AddLog(l *Log) {
	if s.loader == nil {
		return
	}
	e, ld := s.engine, s.loader
	l.setPreamble()
	l.attachHook()
	earlier := e.server.Log(l.Number) // non-nil if the shard existed before UnsplitShards
	if earlier != nil {
		l.position = earlier.position
		return
	}

	l.position = len(ld.pending.updates)
	ld.pending.updates = append(ld.pending.updates, &updateQueue{loader: ld, log: l.Number})
	for id, o := range e.origins {
		if o.cfg.Through {
			ld.queues.byOrigin[id] = append(ld.queues.byOrigin[id], ld.queues.newQueue(id, l.Number))
		}
	}
}

// descendants returns l itself, or its current descendants if its shard has split. The caller holds the log's shard
// actor.
func (l *Log) descendants() []*Log {
	if !l.Sealed() {
		return []*Log{l}
	}
	first, end := l.engine.layout.FirstSlot(l.Number), l.engine.layout.EndSlot(l.Number)
	return slices.DeleteFunc(slices.Clone(l.shard.logs), func(other *Log) bool {
		return l.engine.layout.FirstSlot(other.Number) < first || l.engine.layout.EndSlot(other.Number) > end
	})
}
