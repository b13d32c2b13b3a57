package cache

import (
	"bytes"

	"duva/persist/rdb"
	"duva/resp"
)

// The copy of a key that has an origin may have two kinds of deadline. A firm one is that of the value itself: the
// origin or a client has set it, and it holds even while the origin is down. Any other one only says when the cache
// drops its copy. The mark stays with an item for as long as the item has a deadline.

// FirmPrefix stands before the type in a Load whose deadline is firm. A log may have it from level 5 on.
const FirmPrefix = "firm-"

// firmPlaces has a bit for each place of a page. A place has no bit left, and most servers have no origins, so these
// lie beside the pages. A bit is valid if metaDeadline is set.
type firmPlaces [pagePlaces / 64]uint64

// firmPlacesBytes is the memory of an element of store.firm, with its part of the map.
const firmPlacesBytes = 40

func (st *store) isFirm(pn, i uint32) bool {
	return st.firm != nil && st.firm[pn][i%pagePlaces/64]>>(i%64)&1 != 0
}

func (st *store) setFirm(pn, i uint32, firm bool) {
	if st.isFirm(pn, i) == firm {
		return
	}
	if st.firm == nil {
		st.firm = map[uint32]firmPlaces{}
	}
	bits := st.firm[pn]
	bits[i%pagePlaces/64] ^= 1 << (i % 64)
	st.firm[pn] = bits
}

func (it item) firm() bool { return it.s.meta&metaDeadline != 0 && it.d.st.isFirm(it.pn, it.i) }

// IsFirm reports whether a key in database 0 has a firm deadline. It may have passed.
func (s *Space) IsFirm(k *Key) bool {
	it := s.locate(0, k)
	return it.ok() && it.firm()
}

// retime replaces the deadline of a key in database 0 without a notice to anybody. The key need not exist.
func (s *Space) retime(k *Key, deadline Millis, firm bool) {
	if it := s.locate(0, k); it.ok() {
		it.setDeadline(deadline)
		it.d.st.setFirm(it.pn, it.i, firm && deadline != 0)
		it.d.st.reindex(0, k.Bytes)
		it.d.st.noteChange(0, k, true)
	}
}

// markFirm gives items that have just been created their firm deadlines.
func (s *Space) markFirm(l *Items) {
	for i := l.Cursor(); l.anyFirm && i.Next(); {
		if i.Firm && i.DB == 0 {
			k := s.layout.Key(i.Key)
			s.retime(&k, i.Deadline, true)
		}
	}
}

// Retime replaces the deadline of a key, if it exists.
func (d *Draft) Retime(k *Key, deadline Millis, firm bool) { d.space.retime(k, deadline, firm) }

// IsFirm reports whether a key has a firm deadline.
func (d *Draft) IsFirm(k *Key) bool { return d.space.IsFirm(k) }

// Retimes reports whether a call sets or removes the deadline of its key, and does not change the value.
func (c *Call) Retimes() bool {
	cmd := c.Cmd.facts()
	return cmd.hasPrivate(retimesKey) || cmd.Has(MayRetime) && len(c.Args) > 2
}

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
