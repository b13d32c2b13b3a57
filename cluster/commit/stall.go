package commit

import (
	"duva/cache/script"
	"duva/cluster/commit/entry"
	"duva/cluster/level"
)

// Limits for MayStall, which decides whether a worker applies entries instead of the goroutine that read them from a
// socket.
const (
	briefBytes = 16 << 10 // entries up to this total size take about a millisecond, unless they are marked Long
	// Other entries are searched for scripts, up to this many arguments and bytes. Beyond that, waking a worker is
	// cheaper than searching.
	searchedWords = 1 << 10
	searchedBytes = 1 << 20
)

// MayStall reports whether applying entries may block the calling goroutine for a long time. It only affects
// scheduling, never results.
func (p *Pipeline) MayStall(entries []Entry) bool {
	words, length := searchedWords, 0
	for _, e := range entries {
		length += len(e.Data)
		timing := entry.TimingOf(e.Data)
		if length > searchedBytes || timing.Scripts > 0 && p.runsUnbounded(entry.ID(e.Data)) {
			return true
		}
		// From level.Durations on, an entry with an unbounded script is marked Long, however quick the script has been
		// so far.
		brief := length <= briefBytes && !timing.Long && entry.HeaderOf(e.Data).Level >= level.Durations
		if !brief && entry.HasScript(e.Data, &words) {
			return true
		}
	}
	return false
}

// runsUnbounded reports whether a batch waiting for entry id contains an unbounded script. The entry alone doesn't
// tell, because it omits read-only scripts.
func (p *Pipeline) runsUnbounded(id uint64) bool {
	parts := p.committed.parts
	for i := range p.entries {
		if p.entries[i].id == id {
			parts = p.entries[i].parts
		}
	}
	for r := parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != nil; c = c.Next {
			if script.Unbounded(c.Cmd, c.Args) {
				return true
			}
		}
	}
	return false
}
