package commit

import (
	"duva/cache"
	"duva/cluster/commit/entry"
)

// Entry times never decrease, or a key that one command saw as expired could reappear for the next. So after an entry
// from a clock that was ahead, the log's clock stands still until real time catches up, and every TTL lasts that much
// longer.
//
// The one exception is a rewind. If the log's clock is more than maxAhead ahead of the time that most members agree on,
// the leader sets it back before accepting another write. It proposes an entry.Rewind, which makes each replica delete
// the keys that had expired according to the old clock. Other keys keep their expiration times. The entry is only valid
// at the index that it was proposed for: anywhere else, it might follow another rewind and delete keys that were
// written since then.

// maxAhead is how far the log's clock may be ahead before it is rewound. It is well above the skew between the clocks
// that cluster members use.
const maxAhead cache.Millis = 2000

// Time returns the timestamp for a command that takes effect now.
func (p *Pipeline) Time() cache.Millis {
	now := p.Env.Now()
	if p.clock-now > maxAhead && p.idle() {
		p.clock = p.logged // ignore entries that were never applied
	}
	return max(now, p.clock)
}

// AppliedTime returns the latest time of the entries applied since the last rewind or Reset.
func (p *Pipeline) AppliedTime() cache.Millis { return p.logged }

// idle reports whether the Pipeline knows of no entry that is in flight or unapplied.
func (p *Pipeline) idle() bool { return len(p.forwarded) == 0 && !p.proposing() && p.settled() }

// awaitsRewind reports whether writes must wait for the log's clock to be set back. It proposes the rewind as soon as
// it can.
func (p *Pipeline) awaitsRewind() bool {
	now := p.Env.Now()
	if p.logged-now <= maxAhead || !p.leads || !p.Env.ClockAgreed() {
		return false
	}
	p.Log.Prepare()
	if p.rewind == 0 && !p.held && p.idle() {
		p.rewind = p.Env.Random() | 1
		p.writer.Start(now, p.rewind, p.Terms, nil, 0)
		p.writer.Rewind(p.logged, p.index+1)
		if _, ok := p.Log.Propose(p.rewind, p.writer.Finish()); !ok {
			p.Ended(p.rewind, Busy)
		}
	}
	return true
}

// rewindFailed handles a rewind that the log did not accept. The next attempt waits for Retry.
func (p *Pipeline) rewindFailed(end End) {
	p.rewind, p.held = 0, true
	if end != DiskFull {
		return
	}
	for r := p.writes.Pop(); r != nil; r = p.writes.Pop() {
		p.Refuse(r, cache.DiskFull)
	}
	for _, s := range p.forwardQueue {
		p.Cluster.Decline(s.From, entry.ID(s.Data), DiskFull)
	}
	p.forwardQueue = nil
}

// setBack applies the open entry's rewind. from is the time that the log's clock had reached.
func (p *Pipeline) setBack(from cache.Millis) {
	shard, marks := p.Number, cache.Unheard
	if p.Cluster == nil {
		shard = cache.AllShards
	}
	if p.leads || p.Publishes {
		marks = 0
	}
	space, rewind := p.executor.space, &cache.Call{Logged: p.committed.logged}
	earlier := len(space.Events(rewind))
	space.HearHome(p.HearsHome)
	space.ExpireAll(shard, from, marks)
	space.HearHome(false)
	if p.HearsHome { // other nodes request these events by the index of their entry
		events := space.Events(rewind)[earlier:]
		for i := range events {
			events[i].Logged.Index = rewind.Logged.Index
		}
	}
	p.clock, p.logged, p.tick = p.committed.time, p.committed.time, 0
}

// forgetClock resets the log's clock if it is far ahead. It is called when a snapshot replaces the keys, because the
// snapshot may have been taken after a rewind.
func (p *Pipeline) forgetClock() {
	if p.clock-p.Env.Now() > maxAhead {
		p.clock = 0
	}
	p.logged = 0
}
