package origincache

import (
	"slices"
	"time"

	"duva/cache"
	"duva/cluster/internal/commit"
)

// If the writes that an origin does not have yet need too much memory, clients wait before they write more: for the
// timeout of the origin at most. Then their writes fail.

// originMemory is the memory that the unsent writes of one origin need in one log.
type originMemory struct {
	pattern string
	of      *originActor // nil: the settings have no such origin
	bytes   int64
	counted int64 // in originActor.backlog

	setAside, countedSetAside int64 // the number of refused writes, and its part in originActor.setAside
}

// countUnsent publishes how much memory the unsent and the refused writes of a log need, and the number of the refused
// ones if this node leads the log.
func (l *Log) countUnsent() {
	e, bs, all := l.engine, &l.backlogs, int64(0)
	ours := len(bs.all) > 0 && l.port.Ours()
	for i := range bs.memory {
		bs.memory[i].bytes, bs.memory[i].setAside = 0, 0
	}
	for _, b := range bs.all {
		i := slices.IndexFunc(bs.memory, func(m originMemory) bool { return m.pattern == b.pattern })
		if i < 0 {
			i = len(bs.memory)
			bs.memory = append(bs.memory, originMemory{pattern: b.pattern, of: e.behindOrigin(b.pattern)})
		}
		bs.memory[i].bytes += b.Bytes()
		if ours {
			bs.memory[i].setAside += int64(len(b.Refused()))
		}
		all += b.Bytes() + b.RefusedBytes()
	}
	if all != bs.counted {
		e.unsentBytes.Add(all - bs.counted)
		bs.counted = all
	}
	for i := range bs.memory {
		m := &bs.memory[i]
		if m.of != nil && m.bytes != m.counted {
			m.of.backlog.Add(m.bytes - m.counted)
		}
		if m.of != nil && m.setAside != m.countedSetAside {
			m.of.setAside.Add(m.setAside - m.countedSetAside)
		}
		m.counted, m.countedSetAside = m.bytes, m.setAside
	}
}

// heldPeriod is the longest time between two looks at the clients that wait.
const heldPeriod = 10 * time.Millisecond

// fullOrigin returns the origin whose backlog has no room for the writes of a batch, or nil. The caller holds the
// owners of the keys.
func (e *Engine) fullOrigin(b *cache.Batch) *originActor {
	if !e.behind || e.unsentBytes.Load() < e.leastBacklog {
		return nil // nearly always
	}
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write == 0 || c.Marks&cache.Loaded != 0 {
			continue
		}
		for i := range c.Keys {
			k := &c.Keys[i]
			id := e.loaderOf(k).table.Line(k.Bytes)
			writes := id >= 0 && c.InZero(i) && (c.Alters(i) || e.loaderOf(k).retimes(c))
			if writes && e.origins[id].cfg.Behind && e.origins[id].backlog.Load() >= e.origins[id].cfg.Backlog {
				return e.origins[id]
			}
		}
	}
	return nil
}

// HoldBack reports whether it has taken over a client's request, which the node was about to add to the pipeline. It
// does so if an origin has no room for the writes, or if the request has to wait for a split or a cleanup. It adds the
// request itself later, or refuses it.
func (l *Log) HoldBack(r *commit.Request) bool {
	if l.hook == nil || !senderOf(r).FromClient() {
		return false
	}
	if l.engine.fullOrigin(r.Batch) == nil && !l.awaitsSplit(r.Batch) && !l.awaitsCleanup(r.Batch) {
		return false
	}
	l.hold(r)
	return true
}

// hold keeps a request until releaseHeld lets it continue.
func (l *Log) hold(r *commit.Request) {
	if l.heldBack.Len() == 0 {
		l.releaseAfter(time.Millisecond)
	}
	l.heldBack.Push(r)
}

// releaseAfter calls releaseHeld after a pause.
func (l *Log) releaseAfter(pause time.Duration) {
	l.port.After(pause, func() { l.releaseHeld(pause) })
}

// ReleaseAll passes the requests that HoldBack has kept to the pipeline. The node calls it when it has sealed the log,
// which then returns them to their clients.
func (l *Log) ReleaseAll() {
	for l.heldBack.Len() > 0 {
		l.Add(l.heldBack.Pop())
	}
}

// releaseHeld returns requests that may continue to their log. The writes of those that have waited too long fail.
func (l *Log) releaseHeld(pause time.Duration) {
	held := l.heldBack
	l.heldBack = commit.Queue{}
	for r := held.Pop(); r != nil; r = held.Pop() {
		o := l.engine.fullOrigin(r.Batch)
		switch {
		case o == nil && l.awaitsRow(r), l.awaitsSplit(r.Batch), l.awaitsCleanup(r.Batch):
			l.heldBack.Push(r)
		case o == nil || !l.Leads():
			l.Add(r)
		case l.engine.now()-r.Batch.First.Now < o.cfg.Timeout.Milliseconds():
			l.heldBack.Push(r)
		default:
			l.Refuse(r, cache.Backlog)
		}
	}
	if l.heldBack.Len() > 0 {
		l.releaseAfter(min(2*pause, heldPeriod))
	}
	l.proceed()
}
