package commit

import (
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// The commands of an entry get their time before they run. Two rules keep clients from noticing that.
//
// Each script has a microsecond of its own, its tick. The leader hands them out in the order of the log, and writes
// them into the entry.Timing. So a replica needs no state to agree on them. It only remembers the last one, in case
// that it becomes the leader with a clock that is behind.
//
// If an entry may run long, the next one gets its time only when that one has been applied. Otherwise a TTL could end
// before its command has run. Commands share an entry until they are expected to run long together. For a script that
// is only a forecast, which saves resending: checkpoint.go says what happens if it is wrong.

// timingOf returns the Timing of an entry that is being closed.
func (p *Pipeline) timingOf(e *proposal) entry.Timing {
	if p.Terms.Level < level.Timing || !p.filling.scripts && !p.filling.long {
		return entry.Timing{}
	}
	t := entry.Timing{Long: p.filling.long, Confined: p.Terms.Level >= level.FollowerLeases}
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if entry.IsScript(c) {
				t.Scripts++
				t.Confined = t.Confined && (namesItsKeys(c) || !proposed(c))
			}
		}
	}
	t.First = p.takeTicks(t.Scripts)
	return t
}

// retime gives the entry of another node its time in the log of this leader, so that times never fall.
func (p *Pipeline) retime(data []byte) {
	p.clock = p.Time()
	entry.SetTime(data, p.clock)
	t := entry.TimingOf(data)
	if t.Scripts > 0 {
		entry.SetFirst(data, p.takeTicks(t.Scripts))
	}
	if t.Long {
		p.long = entry.ID(data)
	}
}

// takeTicks returns the first of n ticks for the next entry.
func (p *Pipeline) takeTicks(n uint32) int64 {
	began := p.clock * 1000
	if p.tick > began+mostAhead*1000 { // the clock has been set back
		p.tick = 0
	}
	first := max(min(p.Env.Micros(), began+999), began, p.tick, 1)
	p.tick = first + int64(n)
	return first
}

// stampTicks gives the scripts of a batch in the open entry their ticks.
func (c *committed) stampTicks(r *Request) {
	for call := r.Batch.First; call != r.last.Next; call = call.Next {
		if entry.IsScript(call) {
			call.Tick = c.tick
			c.tick++
		}
	}
}

// filling describes the entry that is being filled.
type filling struct {
	scripts bool       // it may have scripts
	long    bool       // it may run long
	work    cache.Work // that its commands are expected to take

	bound cache.Mebibytes // of its commands; 0: none has needed it yet
	spare cache.Mebibytes // goes with bound
	adds  int64           // bytes that they are expected to add beside their arguments

	// Of the calls of the present client so far:
	copied    int64      // bytes of their replies, if memory is limited
	built     cache.Work // a measure of the values that they may have built: see cache.Space.ForeseeAfter
	uncounted bool       // one is a script that may run long, but only here, so no checkpoint can follow it
}

// add counts the work of a command or transaction, and reports whether the entry has to end with it.
func (f *filling) add(work cache.Work) (long bool) {
	f.work = min(f.work+work, cache.LongWork)
	return work > 0 && f.work == cache.LongWork
}

// examine notes whether a call for the next entry is a script, and returns the work that it is expected to take.
func (p *Pipeline) examine(c *cache.Call) cache.Work {
	f := &p.filling
	if !entry.IsScript(c) {
		work, builds := p.executor.space.ForeseeAfter(c, f.built)
		f.built = min(f.built+builds, cache.LongWork)
		return work
	}
	f.scripts = true
	s, _ := script.Of(c.Cmd)
	switch {
	case s == nil:
		return 0
	case !script.Unbounded(c.Cmd, c.Args):
		return s.Foresee()
	case c.Cmd.Flags&cache.Write == 0:
		f.uncounted = true
		return s.Foresee()
	}
	f.long, f.built = true, cache.LongWork
	return max(s.Foresee(), leastScriptWork)
}

// leastScriptWork is the most that a script does whose forecast is 0. So many quick ones end no entry at a checkpoint.
const leastScriptWork = 40_000

// awaitsLong reports whether an entry that may run long is in flight, or is being applied.
func (p *Pipeline) awaitsLong() bool {
	if p.long == 0 {
		return false
	}
	for i := range p.entries {
		if e := &p.entries[i]; e.id == p.long && e.parts.first != nil {
			return true
		}
	}
	_, guest := p.guests[p.long]
	return guest || p.committed.opened && p.committed.id == p.long
}
