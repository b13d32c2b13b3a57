package commit

import (
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/entry"
)

// An entry's commands are given their time before they run. Two rules keep clients from noticing.
//
// First, each script gets its own microsecond, called its tick. The leader assigns ticks in log order and records them
// in the entry.Timing, so replicas agree on them without any state. A replica only remembers the last tick, in case it
// becomes the leader while its clock is behind.
//
// Second, if an entry may run long, the next entry is not given its time until that one has been applied. Otherwise a
// TTL could expire before the command that sets it has run. Commands share an entry until their combined work is
// expected to be long. For scripts, that is only a forecast, which saves resending commands; checkpoint.go explains
// what happens if it is wrong.

// timingOf returns the Timing for the entry being built.
func (p *Pipeline) timingOf(e *proposal) entry.Timing {
	if !p.filling.scripts && !p.filling.long {
		return entry.Timing{}
	}
	t := entry.Timing{Long: p.filling.long, Confined: true}
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if entry.IsScript(c) {
				t.Scripts++
				t.Confined = t.Confined && (usesOnlyItsKeys(c) || !proposed(c))
			}
		}
	}
	t.First = p.takeTicks(t.Scripts)
	return t
}

// retime stamps another node's entry with this leader's time, so that times in the log never decrease.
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

// takeTicks reserves n ticks for the next entry, and returns the first.
func (p *Pipeline) takeTicks(n uint32) int64 {
	began := p.clock * 1000
	if p.tick > began+maxAhead*1000 { // the clock has been set back
		p.tick = 0
	}
	first := max(min(p.Env.Micros(), began+999), began, p.tick, 1)
	p.tick = first + int64(n)
	return first
}

// stampTicks assigns ticks to a batch's scripts in the open entry.
func (c *committed) stampTicks(r *Request) {
	for call := r.Batch.First; call != r.last.Next; call = call.Next {
		if entry.IsScript(call) {
			call.Tick = c.tick
			c.tick++
		}
	}
}

// filling describes the entry being built.
type filling struct {
	scripts bool       // the entry may contain scripts
	long    bool       // the entry may run long
	work    cache.Work // the expected work of its commands

	bound cache.Mebibytes // memory bound for its commands, or 0 until one of them needs it
	spare cache.Mebibytes // see cache.Call.Spare
	adds  int64           // bytes that its commands are expected to add on top of their arguments

	// For the current client's calls so far:
	copied    int64      // estimated size of their replies, if memory is limited
	built     cache.Work // the work needed to read what they may add; see cache.Space.ForeseeAfter
	uncounted bool       // one is a read-only script that may run long; no checkpoint can count its work
}

// add adds the work of a command or transaction, and reports whether the entry must end after it.
func (f *filling) add(work cache.Work) (long bool) {
	f.work = min(f.work+work, cache.LongWork)
	return work > 0 && f.work == cache.LongWork
}

// examine returns the expected work of a call for the next entry, and records whether it is a script.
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
	return max(s.Foresee(), minScriptWork)
}

// minScriptWork is the minimum work assumed for an unbounded script. It is the most that a script with a forecast of 0
// does, so a run of quick scripts never ends an entry at a checkpoint.
const minScriptWork = 40_000

// awaitsLong reports whether an entry that may run long is in flight or being applied. It only knows about entries that
// this node has proposed, or has appended for another node.
func (p *Pipeline) awaitsLong() bool {
	if p.long == 0 {
		return false
	}
	for i := range p.entries {
		if e := &p.entries[i]; e.id == p.long && e.parts.first != nil {
			return true
		}
	}
	_, forwarded := p.forwarded[p.long]
	return forwarded || p.committed.opened && p.committed.id == p.long
}
