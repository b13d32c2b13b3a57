package cache

// The events overwritten and type_changed say that a whole value has replaced another one. Commands that change a value, such as INCR and
// APPEND, do not cause them.

// occupant returns the name of the type of a value that is about to be replaced. It returns "" if there is none, or if nobody listens.
func (s *Space) occupant(c *Call, db int, k *Key) string {
	if s.store(k).notify&(EventOverwritten|EventTypeChanged) == 0 {
		return ""
	}
	return s.typeIn(c, db, k)
}

func (s *Space) typeIn(c *Call, db int, k *Key) string {
	if it, found := s.findAt(db, k, c.Now); found {
		return it.typeNumber().name()
	}
	return ""
}

// overwrote notes the events after a key has got a new value. old is from occupant.
func (s *Space) overwrote(c *Call, db int, k *Key, old string) {
	if old == "" {
		return
	}
	s.eventIn(c, db, k, EventOverwritten, "overwritten")
	if s.typeIn(c, db, k) != old {
		s.eventIn(c, db, k, EventTypeChanged, "type_changed")
	}
}

// overwrite is put with these events.
func (s *Space) overwrite(c *Call, k *Key, v value, deadline Millis) {
	old := s.occupant(c, c.DB, k)
	s.put(c, c.DB, k, v, deadline)
	if old != "" {
		s.overwrote(c, c.DB, k, old)
	}
}
