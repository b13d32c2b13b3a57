package cache

import "bytes"

// A stale copy is a value from an origin that may be outdated: see MakeStale. No command sees it, as if it had expired. But
// it stays for some time, and can be used again if the origin does not work.
//
// Its deadline is negative: the time at which it is deleted, with a minus. So it is due for all readers, which costs them
// nothing.

// lasts returns the time at which an item with a deadline is deleted.
func lasts(deadline Millis) Millis { return max(deadline, -deadline) }

// Loaded notes that a key has the value that its origin has. This ends when a client changes the value, but see
// OriginEdits.
func (s *Space) Loaded(k *Key, now Millis) {
	it, ok := s.findAt(0, k, now)
	if ok {
		it.s.meta |= metaLoaded
	}
}

// LoadedItems is Loaded for those of some items that have the values of their origins.
func (s *Space) LoadedItems(l *Items) {
	i := l.Cursor()
	if l.block.Loaded {
		i = l.Keys()
	}
	for i.Next() {
		if i.Loaded && i.DB == 0 {
			k := s.layout.Key(i.Key)
			s.Loaded(&k, 0)
		}
	}
}

// IsLoaded reports whether a key has the value that its origin has, as far as the cache knows.
func (s *Space) IsLoaded(k *Key) bool {
	it := s.locate(0, k)
	return it.ok() && it.s.meta&metaLoaded != 0
}

// overwrittenLevel is the first level at which a value counts as loaded until a call has really changed it.
const overwrittenLevel = 6

// overwritten notes that a call has changed a key in database 0. A value with another TTL is still that of its origin.
func (s *Space) overwritten(c *Call, k *Key) {
	if c.Cmd == nil || !c.Cmd.demand.writes || c.Retimes() || c.Cmd.hasPrivate(retimesFields) ||
		c.Below(overwrittenLevel) {
		return
	}
	it := s.locate(0, k)
	if !it.ok() || it.s.meta&metaLoaded == 0 {
		return
	}
	if o, ok := it.d.st.origins.(OriginEdits); ok && !c.Below(editsLevel) && o.Edits(k.Bytes) {
		it.d.st.setFirm(it.pn, it.i, it.deadline() != 0)
	} else {
		it.s.meta &^= metaLoaded
	}
}

// OriginEdits is the part of Origins that learns of changes to loaded values.
type OriginEdits interface {
	// Edits notes that a call has changed a loaded value, and reports whether it counts as loaded all the same. Its
	// deadline is firm then.
	Edits(key []byte) (staysCopy bool)
}

// editsLevel is the level from which OriginEdits counts.
const editsLevel = 7

// overwrites takes the place of overwritten below its level. It runs before a call, and concerns all its keys.
func (s *Space) overwrites(c *Call) {
	if !c.Cmd.demand.writes || c.Verdict > Accepted || !c.Below(overwrittenLevel) {
		return
	}
	for i := range c.Keys {
		if c.InZero(i) {
			if it := s.locate(0, &c.Keys[i]); it.ok() {
				it.s.meta &^= metaLoaded
			}
		}
	}
}

// MakeStale makes stale copies of all values in database 0 that are from an origin. until returns when a copy is deleted, or
// false if the key shall stay as it is. It must not keep the key. MakeStale does not pause, so that no value is missed while items move
// between pages.
func (s *Space) MakeStale(now Millis, until func(key []byte, deadline Millis) (Millis, bool)) {
	for _, st := range s.stores {
		for pn := range st.pageEnd {
			if !st.pages.inUse(pn) || st.head(pn).count == 0 {
				continue
			}
			d := st.owner(pn)
			if d.shard == nil || d.db != 0 {
				continue
			}
			for i, p := range st.pages.at(pn).each {
				it := d.item(pn, i)
				if p.meta&metaLoaded == 0 || it.due(now) {
					continue
				}
				end, ok := until(it.key(), it.deadline())
				if !ok {
					continue
				}
				it.setDeadline(-end)
				st.reindex(0, it.key())
				it.sendDeadline()
				if st.watcher != nil {
					k := s.layout.Key(it.key())
					st.watcher.Changed(0, 0, &k, now)
				}
			}
		}
	}
}

// Outdate makes a stale copy of a value, which is deleted at the time end.
func (s *Space) Outdate(k *Key, now, end Millis) {
	it, ok := s.findAt(0, k, now)
	if ok {
		it.s.meta |= metaLoaded
		it.setDeadline(-end)
		it.d.st.reindex(0, k.Bytes)
		it.sendDeadline()
	}
}

// Outdate makes a stale copy of a value: outdate key end. end is the time at which it is deleted. The shard actor issues this
// command; clients cannot.
var Outdate = Command{
	Name: "outdate", Arity: 3, Flags: Write, FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "RM delete",
	private: upkeep | unrecorded,
	Run: func(s *Space, c *Call) {
		s.Outdate(&c.Keys[0], c.Now, ownNumber(c, 2))
		s.changed(c, &c.Keys[0])
		c.Reply.OK()
	},
}

// Spare takes the place of ExpireDue while an origin is down: spare key end. It makes a stale copy of an expired value from the origin,
// which is deleted at the time end. Any other value stays as it is, because a client may have written it meanwhile. The shard actor issues
// this command from level 4 on; clients cannot.
var Spare = Command{
	Name: "spare", Arity: 3, Flags: Write, FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "RM delete", private: upkeep,
	fate: Kept,
	Run: func(s *Space, c *Call) {
		k, end := &c.Keys[0], ownNumber(c, 2)
		if it := s.locate(0, k); it.ok() && it.due(c.Now) && it.deadline() > 0 && it.s.meta&metaLoaded != 0 {
			it.setDeadline(-end)
			s.changed(c, k)
		}
		c.Reply.OK()
	},
}

// HasStale reports whether there is a stale copy of a key.
func (s *Space) HasStale(k *Key, now Millis) bool { return s.staleCopy(k, now).ok() }

// StaleCopy returns the value of the stale copy of a key in the format of DUMP, and the time at which it is deleted.
func (s *Space) StaleCopy(k *Key, now Millis) (payload []byte, end Millis, ok bool) {
	it := s.staleCopy(k, now)
	if !it.ok() {
		return nil, 0, false
	}
	return bytes.Clone(it.payload(&it.d.st.payloads)), lasts(it.deadline()), true
}

// Hidden returns the value and the deadline of a key that no command sees, because it has expired or is a stale copy, but that was not
// deleted yet.
func (s *Space) Hidden(k *Key, now Millis) (payload []byte, deadline Millis, ok bool) {
	it := s.locate(0, k)
	if !it.ok() || !it.due(now) {
		return nil, 0, false
	}
	return bytes.Clone(it.payload(&it.d.st.payloads)), it.deadline(), true
}

// staleCopy returns the stale copy of a key, or the zero item.
func (s *Space) staleCopy(k *Key, now Millis) item {
	it := s.locate(0, k)
	if !it.ok() || it.deadline() >= 0 || lasts(it.deadline()) <= now {
		return item{}
	}
	return it
}
