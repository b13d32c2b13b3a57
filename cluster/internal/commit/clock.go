package commit

import (
	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// The times of a log's entries do not fall, or a key that one command saw as expired would return for the next one. So
// after an entry from a clock that was ahead, the log's clock stands still until the real time has caught up, and every
// TTL lasts that much longer.
//
// Beyond mostAhead, the leader therefore sets the clock back before it accepts another write. It proposes an
// entry.Rewind, at which each replica deletes the keys that were expired by the old clock. Other keys keep their
// expiry times. The entry counts only at the index for which it was proposed: anywhere else it might follow another
// rewind, and delete keys that were written since.

// mostAhead is well above the difference between the clocks that the members of a cluster use.
const mostAhead cache.Millis = 2000

// Time returns the time at which a command takes effect now.
func (p *Pipeline) Time() cache.Millis {
	now := p.Env.Now()
	if p.clock-now > mostAhead && p.idle() {
		p.clock = p.logged // entries that were never applied do not count
	}
	return max(now, p.clock)
}

// AppliedTime returns the latest time of an entry that has been applied.
func (p *Pipeline) AppliedTime() cache.Millis { return p.logged }

// idle reports whether no entry that this Pipeline knows is in flight.
func (p *Pipeline) idle() bool { return len(p.guests) == 0 && !p.proposing() && p.settled() }

// awaitsRewind reports whether writes have to wait until the clock is set back. It proposes that as soon as it can.
func (p *Pipeline) awaitsRewind() bool {
	now := p.Env.Now()
	if p.logged-now <= mostAhead || !p.leads || !p.Env.ClockAgreed() {
		return false
	}
	p.Log.Prepare()
	if p.Terms.Level < level.Rewind {
		return false
	}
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

// rewindFailed notes that the log has not taken the rewind. The next attempt waits for Retry.
func (p *Pipeline) rewindFailed(end End) {
	p.rewind, p.held = 0, true
	if end != DiskFull {
		return
	}
	for r := p.writes.Pop(); r != nil; r = p.writes.Pop() {
		p.Refuse(r, cache.DiskFull)
	}
	for _, s := range p.lobby {
		p.Cluster.Decline(s.From, entry.ID(s.Data), DiskFull)
	}
	p.lobby = nil
}

// setBack applies the rewind in the open entry. from is the time that the log had reached.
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
	if p.HearsHome { // other nodes ask for events by the index of their entry
		events := space.Events(rewind)[earlier:]
		for i := range events {
			events[i].Logged.Index = rewind.Logged.Index
		}
	}
	p.clock, p.logged, p.tick = p.committed.time, p.committed.time, 0
}

// forgetClock drops a clock that is far ahead when a snapshot replaces the keys, which may be from after a rewind.
func (p *Pipeline) forgetClock() {
	if p.clock-p.Env.Now() > mostAhead {
		p.clock = 0
	}
	p.logged = 0
}
