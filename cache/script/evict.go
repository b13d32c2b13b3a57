package script

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"slices"
	"sync/atomic"
)

// Limits of each pool. Beyond one of them, the store evicts the half of that pool that was used least recently.
// Clients send a text again when they learn that the server does not know it, as after a restart.
const (
	maxScripts = 50_000   // each takes entryBytes beside its text
	maxTexts   = 64 << 20 // bytes of all texts
)

// pool counts texts that can evict only each other.
type pool struct{ texts, bytes int }

func (p *pool) fits(bytes int) bool { return p.texts < maxScripts && p.bytes+bytes <= maxTexts }
func (p *pool) add(bytes int)       { p.texts, p.bytes = p.texts+1, p.bytes+bytes }
func (p *pool) remove(bytes int)    { p.texts, p.bytes = p.texts-1, p.bytes-bytes }
func (p *pool) memory() int64       { return int64(p.bytes + p.texts*entryBytes) }

// entry is a script that clients can call. The mutex of the store guards kept, script and scriptBytes.
type entry struct {
	text   string
	digest [sha1.Size]byte
	kept   bool         // it is in the pool Store.kept
	used   atomic.Int64 // Store.added at its last use

	script      *Script // nil: it must be compiled again
	scriptBytes int
}

// entryBytes is the memory of an entry and of its places in the maps of the store.
const entryBytes = 160

// touch notes the use of a script. It writes nothing while no new scripts arrive.
func (s *Store) touch(e *entry) {
	if now := s.added.Load(); e.used.Load() != now {
		e.used.Store(now)
	}
}

// add stores a script, or moves it to the pool of the kept ones. It returns the script that the store has for the text.
func (s *Store) add(text string, script *Script, keep bool) *Script {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	e := s.byText[text]
	switch {
	case e == nil:
		e = &entry{text: text, digest: sha1.Sum(script.Text)}
	case e.kept || !keep:
		return s.attach(e, script)
	default:
		s.passing.remove(len(script.Text))
	}
	p := &s.passing
	if keep {
		p = &s.kept
	}
	if !p.fits(len(text)) {
		s.evict(p, func() bool { return p.texts <= maxScripts/2 && p.bytes <= maxTexts/2 && p.fits(len(text)) })
	}
	s.trimTexts()
	p.add(len(text))
	e.kept = keep
	s.byText[e.text], s.byName[e.digest] = e, e
	return s.attach(e, script)
}

// leastScripts is the number of scripts from EVAL that stay under any limit of LimitTexts. Redis keeps as many.
const leastScripts = 500

// LimitTexts limits the memory of the texts that have not come by SCRIPT LOAD; 0: only the limits of the pool apply.
// Beyond it, the store evicts the eighth that was used least recently, but keeps 500 scripts.
func (s *Store) LimitTexts(bytes int64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.textLimit = bytes
	s.trimTexts()
}

// LimitedBytes returns the memory of the texts that are within the limit of LimitTexts.
//
// Deprecated: Use Memory.
func (s *Store) LimitedBytes() int64 {
	_, limited, _ := s.Memory()
	return limited
}

// Memory divides the bytes of Size. limited is within LimitTexts, programs is what LimitPrograms limits, and kept is the
// rest.
func (s *Store) Memory() (kept, limited, programs int64) {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	limited = min(s.passing.memory(), s.textLimit)
	kept = s.kept.memory() + s.passing.memory() - limited + int64(s.libraryBytes)
	return kept, limited, int64(s.programs.bytes)
}

// trimTexts carries out LimitTexts. The caller holds the lock.
func (s *Store) trimTexts() {
	within := func(bytes int64) bool { return s.passing.texts <= leastScripts || s.passing.memory() <= bytes }
	if s.textLimit != 0 && !within(s.textLimit) {
		s.evict(&s.passing, func() bool { return within(s.textLimit - s.textLimit/8) })
	}
}

// evict forgets the least recently used scripts of a pool until that is enough. The caller holds the lock.
func (s *Store) evict(p *pool, enough func() bool) {
	all := make([]*entry, 0, p.texts)
	for _, e := range s.byText {
		if e.kept == (p == &s.kept) {
			all = append(all, e)
		}
	}
	sortByLastUse(all)
	for _, e := range all {
		if enough() {
			break
		}
		delete(s.byText, e.text)
		delete(s.byName, e.digest)
		p.remove(len(e.text))
		s.evicted++
	}
	s.dropPrograms(func(e *entry) bool { return s.byText[e.text] == nil })
}

// sortByLastUse puts the least recently used entry first.
func sortByLastUse(entries []*entry) {
	type candidate struct {
		entry *entry
		used  int64 // a copy, because Find needs no lock
	}
	all := make([]candidate, len(entries))
	for i, e := range entries {
		all[i] = candidate{e, e.used.Load()}
	}
	slices.SortFunc(all, func(a, b candidate) int {
		if a.used != b.used {
			return cmp.Compare(a.used, b.used)
		}
		return bytes.Compare(a.entry.digest[:], b.entry.digest[:])
	})
	for i, c := range all {
		entries[i] = c.entry
	}
}
