package commit

import (
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// These limit how much the goroutine that reads a socket applies at a time. Beyond them, waking a worker is cheaper
// than applying the entries or searching them for scripts.
const (
	briefBytes    = 16 << 10 // ordinary commands and scripts without loops: about a millisecond
	searchedWords = 1 << 10  // for searching the other entries, which may contain a few large values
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
		// From this level on, an entry with an unbounded script is Long, however quick the script has been so far.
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
