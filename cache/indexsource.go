package cache

import (
	"duva/cache/internal/json"
	"duva/cache/internal/search"
	"duva/cache/types"
)

// indexSource is database 0 of one store at one time, as a search.Source.
type indexSource struct {
	space Space
	now   Millis
	it    item            // of the open key; zero if it does not exist
	hash  types.Container // of the item, if isHash
	uses  uint64
}

func (s *indexSource) Open(key []byte) search.Value {
	k := s.space.layout.Key(key)
	v := search.Value{KeyHash: k.Hash}
	var found bool
	if s.it, found = s.space.findAt(0, &k, s.now); !found {
		return v
	}
	v.Deadline = s.it.deadline()
	if s.isHash() {
		s.hash = s.it.hash()
		v.Type, v.Fields = search.Hash, s.hash.Len()
		if _, end := s.it.fieldDeadlines(); end != 0 && lives(v.Deadline, end) {
			v.Deadline = end
		}
	} else if text, ok := s.it.moduleBytes(json.Type); ok {
		v.Type, v.JSON = search.JSON, text
	}
	return v
}

func (s *indexSource) Expect(keys [][]byte) {
	var w *stages
	for _, key := range keys {
		k := s.space.layout.Key(key)
		w = &s.space.store(&k).stages
		w.addKey(&s.space, 0, &k)
	}
	if w != nil {
		w.walk()
	}
}

func (s *indexSource) isHash() bool { return s.it.ok() && s.it.kind().named() == KindHash }

func (s *indexSource) Field(name []byte) (value []byte, deadline Millis, ok bool) {
	if !s.isHash() {
		return nil, 0, false
	}
	return getField(&s.hash, name, s.now)
}

func (s *indexSource) EachField(visit func(name, value []byte) bool) {
	if !s.isHash() {
		return
	}
	v := &s.hash
	if !v.Expiring() {
		v.AsHash().Each(0, v.Len(), visit)
		return
	}
	h := v.AsExpiringHash()
	h.Each(0, h.Fields(), func(name, value []byte, deadline Millis) bool { return !lives(deadline, s.now) || visit(name, value) })
}

func (s *indexSource) Touch() {
	s.uses++
	if s.it.ok() {
		s.it.lookAlone(&Call{Now: s.now, Seed: s.uses}, s.it.key())
	}
}
