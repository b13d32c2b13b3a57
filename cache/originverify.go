package cache

import (
	"bytes"

	"duva/persist/rdb"
	"duva/resp"
)

// SomeLoaded returns the keys of about n values from origins. They lie next to each other, at a place that the seed
// chooses. It looks at n pages of each owner at most. The keys are valid until the Space changes.
func (s *Space) SomeLoaded(n int, seed uint64, now Millis) (keys [][]byte) {
	for _, st := range s.stores {
		pages := uint64(st.pageEnd)
		for step := uint64(0); step < min(pages, uint64(n)) && len(keys) < n; step++ {
			pn := uint32((seed%pages + step) % pages)
			if !st.pages.inUse(pn) || st.head(pn).count == 0 {
				continue
			}
			d := st.owner(pn)
			if d.shard == nil || d.db != 0 {
				continue
			}
			for i, p := range st.pages.at(pn).each {
				if p.meta&metaLoaded != 0 && !d.item(pn, i).due(now) {
					keys = append(keys, d.item(pn, i).key())
				}
			}
		}
	}
	return keys
}

// Fingerprint returns a hash of the value of a key in database 0, or zero if there is none. Its deadline and its
// encoding do not count, and the call is no access.
func (s *Space) Fingerprint(k *Key, now Millis) [20]byte {
	var d digest
	if it, ok := s.findAt(0, k, now); ok {
		it.digestValue(&d, now)
	}
	return d
}

// Fingerprint returns the Space.Fingerprint that a key would have after a command Load. The draft must lack the key.
func (d *Draft) Fingerprint(k *Key, load [][]byte, now Millis) (sum [20]byte) {
	d.WithLoaded(k, load, now, func(s *Space) { sum = s.Fingerprint(k, now) })
	return sum
}

// WithLoaded calls read with a Space in which a command Load has stored a key. The draft must lack the key.
func (d *Draft) WithLoaded(k *Key, load [][]byte, now Millis, read func(*Space)) {
	defer d.Drop(k)
	d.changed = nil
	d.space.Do(&Call{Cmd: &Load, Args: load, Keys: []Key{*k}, Now: now, Reply: new(resp.Reply), Verdict: Accepted})
	read(d.space)
}

// Contents returns a copy of a string in database 0, or the elements of a list, or the fields of a hash with their
// values. ok is false for other types, and for a missing key. The call is no access.
func (s *Space) Contents(k *Key, now Millis) (text []byte, elements [][2][]byte, ok bool) {
	it, ok := s.findAt(0, k, now)
	if !ok {
		return nil, nil, false
	}
	switch it.kind().named() {
	case KindString:
		var digits [32]byte
		return append([]byte{}, it.bytes(&digits)...), nil, true
	case KindList, KindHash:
		c := it.container()
		it.row().each(&c, 0, it.row().len(&c), func(e *rdb.Element) bool {
			elements = append(elements, [2][]byte{bytes.Clone(e.Text), bytes.Clone(e.Value)})
			return true
		})
	}
	return nil, elements, elements != nil
}
