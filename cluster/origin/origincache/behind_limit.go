package origincache

import (
	"slices"
	"time"

	"duva/cache"
	"duva/cluster/commit"
)

// This file implements backpressure for write-behind. If an origin's unsent writes use too much memory, further writes
// wait for up to the origin's timeout, and then fail.

// originMemory tracks the memory that one origin's unsent writes use in one log.
type originMemory struct {
	pattern string
	of      *originActor // nil if the origin is no longer configured
	bytes   int64
	counted int64 // bytes currently included in originActor.backlog

	// setAside is the number of refused writes, and countedSetAside is how many of them originActor.setAside currently
	// includes.
	setAside, countedSetAside int64
}

// countUnsent publishes the memory used by the log's unsent and refused writes. If this node leads the log, it also
// publishes the number of refused writes.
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

// heldPeriod is the maximum interval at which held requests are rechecked.
const heldPeriod = 10 * time.Millisecond

// fullOrigin returns an origin that the batch writes to and whose backlog is full, or nil. The caller holds the keys'
// shard actors.
func (e *Engine) fullOrigin(b *cache.Batch) *originActor {
	if !e.behind || e.unsentBytes.Load() < e.minBacklog {
		return nil // the common case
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

// HoldBack intercepts a client's request that the node is about to add to the pipeline, and reports whether it took it.
// It takes a request that writes to a full backlog, or that must wait for a shard split or for a new leader's cleanup.
// The Log later adds the request to the pipeline itself, or refuses it.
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

// releaseAfter calls releaseHeld after a delay.
func (l *Log) releaseAfter(pause time.Duration) {
	l.port.After(pause, func() { l.releaseHeld(pause) })
}

// ReleaseAll adds all requests held by HoldBack to the pipeline. The node calls it after sealing the log, so the
// pipeline returns them to their clients.
func (l *Log) ReleaseAll() {
	for l.heldBack.Len() > 0 {
		l.Add(l.heldBack.Pop())
	}
}

// releaseHeld adds the held requests that can now proceed to the log, and fails the writes of those that have timed
// out. pause is the delay that preceded this call.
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
