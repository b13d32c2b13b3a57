package script

import (
	"crypto/sha256"
	"sync/atomic"
	"unique"

	"duva/cache"
)

// Source is the text of a script or library, which a log stores once for all its calls. It is safe for concurrent use.
type Source struct {
	// Sum is the SHA-256 of the text. SHA-1 won't do: a client could send colliding texts and make replicas diverge.
	Sum [sha256.Size]byte

	text   unique.Handle[string] // interned, so that all shards share one copy
	digest []byte                // see Digest
	rows   [6]atomic.Pointer[cache.Command]
}

// NewSource returns a Source that holds a copy of the script's code.
func NewSource(text []byte) *Source {
	return &Source{Sum: sha256.Sum256(text), text: unique.Make(string(text)), digest: []byte(Digest(text))}
}

// Text returns the text.
func (s *Source) Text() string { return s.text.Value() }

// Row returns a copy of a command definition from Commands, bound so that it runs this source. Args[1] of its calls
// must come from LoggedWithoutSource.
func (s *Source) Row(of *cache.Command) *cache.Command {
	place := &s.rows[indexOf(of)]
	if place.Load() == nil {
		row := *of
		row.Handler = s
		place.Store(&row)
	}
	return place.Load()
}

// SourceOf returns the Source of a call, or nil if it has none worth storing. A plain script qualifies only from its
// second run on, because some clients generate a new script for every call.
func SourceOf(c *cache.Call) *Source {
	s, _ := Of(c.Cmd)
	switch {
	case s == nil:
		return nil
	case s.library != nil:
		return s.library.source
	case s.hasRun.Load():
		return s.ownSource()
	}
	return nil
}

// ownSource returns the Source of a script that is not a function.
func (s *Script) ownSource() *Source {
	if s.source.Load() == nil {
		s.source.CompareAndSwap(nil, NewSource(s.Text))
	}
	return s.source.Load()
}

// scriptOf is like Load, but takes a Source, and can usually avoid reading the text.
func (s *Store) scriptOf(source *Source) (*Script, error) {
	if known := s.Find(source.digest); known != nil && known.ownSource().Sum == source.Sum {
		return known, nil
	}
	return s.Load([]byte(source.Text()))
}

// libraryOf is like Library, but takes a Source, and can usually avoid reading the text.
func (s *Store) libraryOf(source *Source) (*Library, error) {
	s.mutex.RLock()
	known := s.bySum[source.Sum]
	s.mutex.RUnlock()
	if known != nil {
		return known, nil
	}
	return s.Library([]byte(source.Text()))
}
