package cache

import "slices"

// noteWiped records that a command has deleted all keys of all databases. The store of the first owner has the record.
func (s *Space) noteWiped() {
	if !slices.ContainsFunc(s.stores, func(st *store) bool {
		return slices.ContainsFunc(st.dicts, func(d *dict) bool { return d.keys > 0 })
	}) {
		s.stores[0].wiped = true
	}
}

// TakeWiped reports whether FLUSHALL or FLUSHDB has left no key since the last call. Call it for the first owner of the
// command's Space.
func (s *Space) TakeWiped() bool {
	st := s.stores[0]
	wiped := st.wiped
	st.wiped = false
	return wiped
}

// noteFlush records that a command has deleted all keys of a database, a shard or a slot.
func (s *Space) noteFlush(c *Call) {
	latest := s.stores[0].flushedAt
	latest.Store(max(latest.Load(), c.Now))
}

// TakeFlush returns the time of the latest such command since the last call, or 0. Any goroutine may call it.
func (s *Space) TakeFlush() (at Millis) {
	for _, st := range s.stores {
		at = max(at, st.flushedAt.Swap(0))
	}
	return at
}
