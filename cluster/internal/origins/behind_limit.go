package origins

import (
	"slices"
	"time"

	"duva/cache"
	"duva/cluster/internal/commit"
)

// If the writes that an origin does not have yet need too much memory, clients wait before they write more: for the timeout of the
// origin at most. Then their writes fail.

// originMemory is the memory that the unsent writes of one line need in one log.
type originMemory struct {
	pattern string
	of      *originActor // nil: the settings have no such line
	bytes   int64
	counted int64 // in originActor.backlog

	setAside, countedSetAside int64 // the number of refused writes, and its part in originActor.aside
}

// countUnsent publishes how much memory the unsent and the refused writes of a log need, and the number of the refused ones if this
// node leads the log.
func (n *Engine) countUnsent(l *backlogs, leads bool) {
	all := int64(0)
	for i := range l.memory {
		l.memory[i].bytes, l.memory[i].setAside = 0, 0
	}
	for _, b := range l.all {
		i := slices.IndexFunc(l.memory, func(m originMemory) bool { return m.pattern == b.pattern })
		if i < 0 {
			i = len(l.memory)
			l.memory = append(l.memory, originMemory{pattern: b.pattern, of: n.behindOrigin(b.pattern)})
		}
		l.memory[i].bytes += b.Bytes()
		if leads {
			l.memory[i].setAside += int64(len(b.Refused()))
		}
		all += b.Bytes() + b.RefusedBytes()
	}
	if all != l.counted {
		n.unsentBytes.Add(all - l.counted)
		n.server.CountUnsent(all - l.counted)
		l.counted = all
	}
	for i := range l.memory {
		m := &l.memory[i]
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

// fullOrigin returns the origin whose backlog has no room for the writes of a batch, or nil. The caller holds the owners of the keys.
func (n *Engine) fullOrigin(b *cache.Batch) *originActor {
	if !n.behind || n.unsentBytes.Load() < n.leastBacklog {
		return nil // nearly always
	}
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write == 0 || c.Marks&cache.Loaded != 0 {
			continue
		}
		for i := range c.Keys {
			k := &c.Keys[i]
			line := n.loaderOf(k).table.Line(k.Bytes)
			writes := line >= 0 && c.InZero(i) && (c.Alters(i) || n.loaderOf(k).retimes(c))
			if writes && n.origins[line].cfg.Behind && n.origins[line].backlog.Load() >= n.origins[line].cfg.Backlog {
				return n.origins[line]
			}
		}
	}
	return nil
}

// holdBack makes a request wait if an origin has no room for its writes, or for a split or a cleanup.
func (n *Engine) holdBack(s *Log, turn *commit.Request) bool {
	r := requestOf(turn)
	if r.FromClient == false {
		return false
	}
	if n.fullOrigin(r.Batch) == nil && !n.awaitsSplit(s, r.Batch) && !n.awaitsCleanup(s, r.Batch) {
		return false
	}
	n.hold(s, turn)
	return true
}

// hold keeps a request until releaseHeld lets it continue.
func (n *Engine) hold(s *Log, r *commit.Request) {
	if s.heldBack.Len() == 0 {
		n.releaseAfter(s, time.Millisecond)
	}
	s.heldBack.Push(r)
}

func (n *Engine) releaseAfter(s *Log, pause time.Duration) {
	s.after(pause, func() { n.releaseHeld(s, pause) })
}

// releaseHeld returns requests that may continue to their log. The writes of those that have waited too long fail.
func (n *Engine) releaseHeld(s *Log, pause time.Duration) {
	held := s.heldBack
	s.heldBack = commit.Queue{}
	for r := held.Pop(); r != nil; r = held.Pop() {
		o := n.fullOrigin(r.Batch)
		switch {
		case o == nil && n.awaitsRow(s, requestOf(r)), n.awaitsSplit(s, r.Batch), n.awaitsCleanup(s, r.Batch):
			s.heldBack.Push(r)
		case o == nil || !s.Leads():
			s.Add(r)
		case n.now()-r.Batch.First.Now < o.cfg.Timeout.Milliseconds():
			s.heldBack.Push(r)
		default:
			s.Refuse(r, cache.Backlog)
		}
	}
	if s.heldBack.Len() > 0 {
		n.releaseAfter(s, min(2*pause, heldPeriod))
	}
	s.proceed()
}
