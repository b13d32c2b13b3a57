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
		s.evict(p, len(text))
	}
	p.add(len(text))
	e.kept = keep
	s.byText[e.text], s.byName[e.digest] = e, e
	return s.attach(e, script)
}

// evict makes room in a pool for a text of some length. The caller holds the lock.
func (s *Store) evict(p *pool, length int) {
	all := make([]*entry, 0, p.texts)
	for _, e := range s.byText {
		if e.kept == (p == &s.kept) {
			all = append(all, e)
		}
	}
	sortByLastUse(all)
	for _, e := range all {
		if p.texts <= maxScripts/2 && p.bytes <= maxTexts/2 && p.fits(length) {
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
