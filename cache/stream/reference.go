package stream

// References says how deleting an entry affects the consumer groups that refer to it.
type References uint8

const (
	KeepReferences   References = iota // KEEPREF: the entry stays pending in those groups
	DeleteReferences                   // DELREF: the entry is removed from every group's pending list
	OnlyAcknowledged                   // ACKED: the entry is kept until every group has delivered and acknowledged it
)

// readers holds all of a stream's groups.
type readers struct {
	groups    []Group
	delivered ID // all groups have delivered the entries up to this id
}

// readers returns the groups. The result is valid until the next call.
func (s *Stream) readers() readers {
	r := readers{s.memory.groups[:0], MaxID}
	s.EachGroup(func(_ []byte, g Group) {
		if r.groups = append(r.groups, g); g.Last.Less(r.delivered) {
			r.delivered = g.Last
		}
	})
	s.memory.groups = r.groups
	return r
}

// needs reports whether any group has yet to deliver an entry, or still has it pending.
func (s *Stream) needs(r readers, id ID) bool {
	if r.delivered.Less(id) {
		return true
	}
	_, pending := s.pendingIn(r, id)
	return pending
}

// pendingIn returns the first group that has an entry pending.
func (s *Stream) pendingIn(r readers, id ID) (g Group, ok bool) {
	for _, g := range r.groups {
		if _, ok := s.Pending(g, id); ok {
			return g, true
		}
	}
	return g, false
}

// forget removes an entry from every group's pending list, and reports whether any group had it.
func (s *Stream) forget(r readers, id ID) (found bool) {
	for _, g := range r.groups {
		found = s.Acknowledge(g, id) || found
	}
	return found
}

// Outcome is the result of Discard.
type Outcome uint8

const (
	Missing   Outcome = iota // the entry does not exist
	Forgotten                // the entry does not exist, but was pending until now
	Deleted
	Needed // the entry is kept because of OnlyAcknowledged; it may not exist
)

// Discard is like Delete, but treats the groups' references as specified by how.
func (s *Stream) Discard(id ID, how References) Outcome {
	otherwise := Missing
	switch {
	case how == OnlyAcknowledged && s.needs(s.readers(), id):
		return Needed
	case how == DeleteReferences && s.forget(s.readers(), id):
		otherwise = Forgotten
	}
	if s.Delete(id) {
		return Deleted
	}
	return otherwise
}

// TrimWith is like Trim, but treats the groups' references as specified by how. An entry that must be kept doesn't
// protect the entries after it, and it counts toward Trim.Length. As in Redis, Trim.Nodes restricts the trim to whole
// nodes only if how is KeepReferences. lookups estimates the work spent on checking entries against the groups.
func (s *Stream) TrimWith(t Trim, how References) (removed int64, lookups int) {
	return s.TrimEach(t, how, func([]ID) {})
}

// TrimEach is like TrimWith, but also passes the removed ids to visit, which must copy them. It doesn't call visit with
// KeepReferences.
func (s *Stream) TrimEach(t Trim, how References, visit func([]ID)) (removed int64, lookups int) {
	if how == KeepReferences {
		return s.Trim(t), 0
	}
	r, pending := s.readers(), held{}
	for rank, entire := 1, true; entire && rank <= s.Nodes && (t.ByID || s.Length > t.Length); {
		n := s.nodeAt(rank)
		entire = t.covers(&n, s.Length)
		if t.Limit > 0 && removed+n.live > t.Limit || how == OnlyAcknowledged && r.delivered.Less(n.id) {
			break
		}
		gone, ids := s.memory.positions[:0], s.memory.ids[:0]
		for at := s.firstLive(&n); at < n.end() && (t.ByID || s.Length > t.Length); {
			e := n.entry(at)
			if !e.deleted() {
				if t.ByID && !e.ID.Less(t.ID) {
					break
				}
				if lookups += max(1, len(r.groups)); how != OnlyAcknowledged || !s.holds(r, &pending, e.ID) {
					gone, ids = append(gone, at), append(ids, e.ID)
					s.Length--
				}
			}
			at = e.skip()
		}
		s.memory.positions, s.memory.ids = gone, ids
		removed += int64(len(gone))
		visit(ids)
		// Remove a node that has no entries left. Like Trim, keep the first node if the trim doesn't cover all of it.
		// Add handles such an empty node.
		if int64(len(gone)) == n.live && (entire || rank > 1) {
			s.removeNode(rank)
		} else if rank++; len(gone) > 0 {
			s.mark(&n, gone)
		}
		if how == DeleteReferences {
			for _, id := range ids {
				s.forget(r, id)
			}
		}
	}
	if removed > 0 {
		s.First = s.outermost(false)
	}
	return removed, lookups
}
