package cache

// find returns the item of a key if it exists and has not expired at c.Now. It changes no counters.
func (s *Space) find(c *Call, k *Key) (item, bool) { return s.findAt(c.DB, k, c.Now) }

// findAt is find for any database and time.
func (s *Space) findAt(db int, k *Key, now Millis) (item, bool) {
	if d := s.first(k).home(db, k).dict(db); d != nil { // this is locate, which the compiler does not inline
		if pn, i, ok := d.find(k.Hash, k.Bytes); ok {
			if it := d.item(pn, i); !it.due(now) {
				return it, true
			}
		}
	}
	return item{}, false
}

// locate returns the item of a key, even if it has expired. If there is none, it returns the zero item.
func (s *Space) locate(db int, k *Key) item {
	if d := s.first(k).home(db, k).dict(db); d != nil {
		if pn, i, ok := d.find(k.Hash, k.Bytes); ok {
			return d.item(pn, i)
		}
	}
	return item{}
}

// lookupRead is find for reading commands: it counts a hit or a miss and records the access.
func (s *Space) lookupRead(c *Call, k *Key) (item, bool) {
	it, ok := s.find(c, k)
	st := s.store(k)
	st.countRead(k, ok)
	if st.curve.Tracks(k.Hash) || k.awaited {
		st.trackRead(c, k, it)
	}
	if !ok {
		st.misses++
		if st.lhd != nil {
			st.lhd.missedHere(c, k)
		}
		c.missed = true
		s.event(c, k, EventMissed, "keymiss")
		return it, false
	}
	st.hits++
	if st.compression != nil && c.Reply != nil && c.Reply.HasParts() {
		it.offerDictionary(c.Reply)
	}
	switch { // a copy of item.look, which the compiler does not inline
	case c.Marks&NoTouch != 0:
	case st.reads.bytes != nil:
		it.lookAlone(c, k.Bytes)
	case st.lfu:
		st.count(it.s, c)
	case st.lhd != nil:
		st.lhd.hit(it.s)
	case st.eviction.Order != LeastModified:
		it.s.setClock(st.stamp(c.Now))
	}
	return it, true
}

// peek is lookupRead for commands that read information about an item but not its value. It counts a hit or a miss
// but records no access, so it does not affect OBJECT IDLETIME.
func (s *Space) peek(c *Call, k *Key) (item, bool) {
	it, ok := s.find(c, k)
	st := s.store(k)
	st.countRead(k, ok)
	if st.curve.Tracks(k.Hash) || k.awaited {
		st.trackRead(c, k, it)
	}
	if ok {
		st.hits++
	} else {
		st.misses++
		c.missed = true
		s.event(c, k, EventMissed, "keymiss")
	}
	return it, ok
}
