package commit

import (
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// These limit the entries that the reader of a socket applies at a time. Waking a worker takes less time than applying
// more, or than a longer search for scripts.
const (
	briefBytes    = 16 << 10 // of any commands, and of scripts without loops: about a millisecond
	searchedWords = 1 << 10  // of further entries, which may have a few large values
	searchedBytes = 1 << 20
)

// MayStall reports whether Apply may keep its goroutine for long with some entries. No result depends on the answer.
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

// runsUnbounded reports whether a batch that waits for an entry has an unbounded script. If that only reads, the entry
// does not contain it.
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
