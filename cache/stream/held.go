package stream

// held lists the next entries that a trim must keep because one group has them pending. A trim visits entries in
// order, so one search of the pending list serves many of them.
type held []ID

const mostHeld = 128

// has reports whether the list has an id, and drops the smaller ones.
func (h *held) has(id ID) bool {
	for len(*h) > 0 && (*h)[0].Less(id) {
		*h = (*h)[1:]
	}
	return len(*h) > 0 && (*h)[0] == id
}

// holds is like needs, for ids that ascend from call to call. The pending lists must not change in between.
func (s *Stream) holds(r readers, h *held, id ID) bool {
	if r.delivered.Less(id) || h.has(id) {
		return true
	}
	g, pending := s.pendingIn(r, id)
	if pending && len(*h) == 0 {
		rank, n := s.between(ownedKey(g.number, 0, id), ownedKey(g.number, 1, ID{}))
		ids := s.memory.held[:0]
		s.m.Each(rank, min(n, mostHeld), false, func(k uint64, name, _ []byte) bool {
			_, _, next := owner(k, name)
			ids = append(ids, next)
			return true
		})
		s.memory.held, *h = ids, ids
	}
	return pending
}
