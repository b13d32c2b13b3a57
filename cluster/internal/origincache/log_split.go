package origincache

import (
	"slices"
	"time"

	"duva/cache"
)

// To an origin, a split is a change of the leader: the children inherit the outboxes that their leaders must close, and
// the backlogs of their keys. That is safe at any time. PrepareSplit only spares the clients errors, and keeps the
// writes of one transaction in one store.

// drainTime limits the time for which PrepareSplit delays writes. Then the split waits. It is well below
// commit.Patience and the default timeout of an origin, after which such writes would fail.
const drainTime = 500 * time.Millisecond

// Obstacles to a split.
const (
	originLags  = "its origin has not taken all writes yet"
	leaderMoved = "its leader has changed"
)

// PrepareSplit holds back the writes of a shard for its origins, until these have all earlier ones. It calls ready
// once, in a turn of an actor: with "" if the leader may seal the log now, or else with the reason why not. Call resume
// once in any case, also after the split. Any goroutine may call both.
func (e *Engine) PrepareSplit(shard int, ready func(obstacle string)) (resume func()) {
	l := e.server.Log(shard)
	if l == nil {
		e.shards[0].port.Hold(func() { ready(leaderMoved) })
		return func() {}
	}
	d := &drain{originPause: originPause{engine: e, log: l}, report: ready, until: e.sys.Elapsed() + drainTime}
	l.port.After(0, d.step)
	return func() { l.port.After(0, d.end) }
}

// drain is one call of PrepareSplit. It belongs to the actor of its log.
type drain struct {
	originPause
	report func(obstacle string)
	until  time.Duration

	holds   bool // it counts in Log.drains
	flushed bool // the writes that had entered the log before have been applied
}

// step repeats itself until the origins are ready, or cannot be in time.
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

// originStuck reports whether an origin is down or far behind, so that writes would wait in vain.
func (d *drain) originStuck() bool {
	e := d.engine
	stuck := slices.ContainsFunc(d.log.backlogs.all, func(b *backlog) bool {
		return b.Len() > 0 && (b.to == nil || e.now()-b.Oldest() > 2*drainTime.Milliseconds())
	})
	d.log.eachQueue(allOrigins, func(_ *Shard, _ int, q **writeQueue) { stuck = stuck || (*q).Stuck() })
	return stuck
}

// emptyBacklogs holds back further writes with `write behind`, and reports whether the origins have all earlier ones.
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

// awaitsSplit reports whether a batch has to wait, because it may add to a backlog that PrepareSplit empties.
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

// Split moves the replicated state of a sealed log to its children. The owner of the shard calls it when they are
// present.
func (l *Log) Split(children []*Log) {
	from := l.backlogs
	l.Clear()
	l.Deliver() // it counts their memory
	for _, child := range children {
		child.backlogs.leaders = slices.Clone(from.leaders)
		for _, b := range from.all {
			part := b.Part(child.Number, func(key []byte) bool { return l.engine.inLog(child.Number, key) })
			child.backlogs.all = append(child.backlogs.all, &backlog{Backlog: part, pattern: b.pattern})
		}
		child.Deliver()
	}
}

// AddLog connects the origins with a log that begins while the node runs, after a split or its reversal. The node calls
// it after Log.Init, while Server.Log does not return the log yet.
func (s *Shard) AddLog(l *Log) {
	if s.loader == nil {
		return
	}
	e, ld := s.engine, s.loader
	l.setPreamble()
	l.attachHook()
	earlier := e.server.Log(l.Number) // from before UnsplitShards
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

// descendants returns a log, or its present descendants if its shard has split. The caller holds its owner.
func (l *Log) descendants() []*Log {
	if !l.Sealed() {
		return []*Log{l}
	}
	first, end := l.engine.layout.FirstSlot(l.Number), l.engine.layout.EndSlot(l.Number)
	return slices.DeleteFunc(slices.Clone(l.shard.logs), func(other *Log) bool {
		return l.engine.layout.FirstSlot(other.Number) < first || l.engine.layout.EndSlot(other.Number) > end
	})
}
