package origins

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
func (n *Engine) PrepareSplit(shard int, ready func(obstacle string)) (resume func()) {
	s := n.logOf(shard)
	if s == nil {
		n.shards[0].inTurn(func() { ready(leaderMoved) })
		return func() {}
	}
	d := &drain{originPause: originPause{engine: n, log: s}, report: ready, until: n.sys.Elapsed() + drainTime}
	s.after(0, d.step)
	return func() { s.after(0, d.end) }
}

// drain is one call of PrepareSplit. It belongs to the actor of its log.
type drain struct {
	originPause
	report func(obstacle string)
	until  time.Duration

	holds   bool // it counts in division.drains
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
		d.log.after(pauseCheck, d.step)
	}
}

// originStuck reports whether an origin is down or far behind, so that writes would wait in vain.
func (d *drain) originStuck() bool {
	n := d.engine
	stuck := slices.ContainsFunc(d.log.backlogs.all, func(b *backlog) bool {
		return b.Len() > 0 && (b.to == nil || n.now()-b.Oldest() > 2*drainTime.Milliseconds())
	})
	n.eachQueue(d.log, -1, func(_ *Shard, _ int, out **writeQueue) { stuck = stuck || (*out).Stuck() })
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
		barrier := cache.Call{Cmd: recordCommand, Now: d.engine.now(), Args: emptyRecord, Marks: cache.Loaded}
		d.engine.sendReport(d.log, newSystemBatch(d.log.Number, barrier), func(bool) { d.flushed = true })
	}
	return d.flushed && !slices.ContainsFunc(d.log.backlogs.all, func(b *backlog) bool { return b.Len() > 0 })
}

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
func (n *Engine) awaitsSplit(s *Log, b *cache.Batch) bool {
	if s.drains == 0 || !s.Leads() {
		return false
	}
	for c := b.First; c != nil; c = c.Next {
		for i := 0; i < len(c.Keys) && c.Cmd.Flags&cache.Write != 0; i++ {
			line := n.configOf(&c.Keys[i])
			if line != nil && line.Behind && c.InZero(i) {
				return true
			}
		}
	}
	return false
}

// splitBacklogs moves the replicated state of origins from a parent to its children, which are present by now.
func (n *Engine) splitBacklogs(parent *Log, children []*Log) {
	from := parent.backlogs
	parent.backlogs.clear()
	n.deliver(parent) // it counts their memory
	for _, s := range children {
		s.backlogs.leaders = slices.Clone(from.leaders)
		for _, b := range from.all {
			part := b.Part(s.Number, func(key []byte) bool { return n.inLog(s.Number, key) })
			s.backlogs.all = append(s.backlogs.all, &backlog{Backlog: part, pattern: b.pattern})
		}
		n.deliver(s)
	}
}

// addLog connects the origins with a log that begins while the node runs.
func (l *loader) addLog(s *Log) {
	n := l.shard.engine
	n.setPreamble(s)
	n.attachHook(s)
	earlier := n.logOf(s.Number) // from before UnsplitShards
	if earlier != nil {
		s.position = earlier.position
		return
	}

	s.position = len(l.pending.updates)
	l.pending.updates = append(l.pending.updates, &updateQueue{loader: l, log: s.Number})
	for line, o := range n.origins {
		if o.cfg.Through {
			l.queues.byOrigin[line] = append(l.queues.byOrigin[line], l.queues.newQueue(line, s.Number))
		}
	}
}

// descendants returns a log, or its present descendants if its shard has split. The caller holds its owner.
func (n *Engine) descendants(s *Log) []*Log {
	if !s.Sealed() {
		return []*Log{s}
	}
	first, end := n.layout.FirstSlot(s.Number), n.layout.EndSlot(s.Number)
	return slices.DeleteFunc(slices.Clone(s.shard.port.Logs()), func(other *Log) bool {
		return n.layout.FirstSlot(other.Number) < first || n.layout.EndSlot(other.Number) > end
	})
}
