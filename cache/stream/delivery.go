package stream

import (
	"cmp"
	"math"
	"slices"
)

// This file keeps a group's pending entries in the order in which XREADGROUP CLAIM takes them: first the entries that
// XNACK released, in order of release, and then the rest by the time of their last delivery. Ties are broken by id.

// nobody is the number of the pseudo-consumer that owns the released entries. Its keys hold a position instead of an
// id, and their values hold the id.
const nobody = math.MaxUint32 - 1

// Released reports whether the entry has no consumer because XNACK released it. Its Time is then 0.
func (p Pending) Released() bool { return p.consumer == nobody }

func releasedKey(group uint32, position int64) key {
	return ownedKey(group, nobody, ID{Seq: uint64(position)})
}

// releasedOf returns the rank of a group's first released entry, and how many released entries it has.
func (s *Stream) releasedOf(group uint32) (first, n int) {
	if s.released == 0 {
		return 0, 0
	}
	return s.between(releasedKey(group, 0), ownedKey(group+1, 0, ID{}))
}

// Released returns how many of a group's pending entries have no consumer.
func (s *Stream) Released(g Group) int {
	_, n := s.releasedOf(g.number)
	return n
}

// Release takes a pending entry away from its consumer, and appends it to the released entries. p must either come from
// Pending, possibly with a new Count, or not be pending in the group at all.
func (s *Stream) Release(g Group, p Pending) {
	s.disown(g, p)
	end := ownedKey(g.number+1, 0, ID{})
	rank, _ := s.m.Rank(end.k, end.name())
	last, name, _ := s.m.At(rank - 1)
	position := int64(1)
	if _, consumer, id := owner(last, name); consumer == nobody {
		position += int64(id.Seq)
	}
	var room [32]byte
	k := releasedKey(g.number, position)
	s.m.Set(k.k, k.name(), appendID(room[:0], p.ID))
	p.consumer, p.Time = nobody, position
	k = ownedKey(g.number, 0, p.ID)
	s.m.Set(k.k, k.name(), appendPending(room[:0], p))
	s.released++
}

// disown removes all of a pending entry's keys except the one in the group's own list.
func (s *Stream) disown(g Group, p Pending) {
	s.unorder(g, p)
	if p.consumer != 0 && !p.Released() {
		k := ownedKey(g.number, p.consumer, p.ID)
		s.m.Delete(k.k, k.name())
	}
}

// unorder removes a pending entry from the claim order.
func (s *Stream) unorder(g Group, p Pending) {
	switch {
	case p.Released():
		k := releasedKey(g.number, p.stored)
		s.m.Delete(k.k, k.name())
		s.released--
	case p.consumer != 0 && g.ordered:
		k := deliveryKey(g.number, p.stored, p.ID)
		s.m.Delete(k.k, k.name())
	}
}

// order adds entries that were delivered at the same time to the claim order, if the group is Ordered. ids must be
// ascending.
func (s *Stream) order(g Group, time int64, ids []ID) {
	at := func(i int) (uint64, []byte) {
		k := &s.memory.key
		*k = deliveryKey(g.number, time, ids[i])
		return k.k, k.name()
	}
	if !g.ordered || s.m.AddRun(len(ids), at, nil) {
		return
	}
	for i := range ids {
		k, name := at(i)
		s.m.Set(k, name, nil)
	}
}

// Ordered reports whether Order was called for the group.
func (g Group) Ordered() bool { return g.ordered }

// Order makes a group index its pending entries by delivery time from now on. The index is optional, so that groups
// that never use CLAIM don't pay for it, and it is not saved in RDB files. The caller must store the group with
// SetGroup.
func (s *Stream) Order(g *Group) {
	if g.ordered {
		return
	}
	g.ordered = true
	all := slices.DeleteFunc(s.sortedPending(*g), Pending.Released)
	if len(all) == 0 {
		return
	}
	s.m.AddRun(len(all), func(i int) (uint64, []byte) {
		k := &s.memory.key
		*k = deliveryKey(g.number, all[i].Time, all[i].ID)
		return k.k, k.name()
	}, nil)
}

// sortedPending returns a group's pending entries, sorted by time and id.
func (s *Stream) sortedPending(g Group) []Pending {
	all := make([]Pending, 0, s.PendingOf(g, Consumer{}))
	s.EachPending(g, Consumer{}, ID{}, func(p Pending) bool {
		all = append(all, p)
		return true
	})
	slices.SortFunc(all, func(a, b Pending) int {
		return cmp.Or(cmp.Compare(keyTime(a.Time), keyTime(b.Time)),
			cmp.Compare(a.ID.Ms, b.ID.Ms), cmp.Compare(a.ID.Seq, b.ID.Seq))
	})
	return all
}

// EachOldest calls f for a group's pending entries in claim order, until f returns false. f must not change the stream.
// If the group is not Ordered, EachOldest has to sort the entries.
func (s *Stream) EachOldest(g Group, f func(Pending) bool) {
	more := true
	visit := func(id ID) bool {
		p, _ := s.Pending(g, id)
		more = f(p)
		return more
	}
	if first, n := s.releasedOf(g.number); n > 0 {
		s.m.Each(first, n, false, func(_ uint64, _, id []byte) bool { return visit(readID(id)) })
	}
	switch {
	case !more:
	case g.ordered:
		first, n := s.between(deliveryKey(g.number, 0, ID{}), deliveryKey(g.number+1, 0, ID{}))
		s.m.Each(first, n, false, func(_ uint64, name, _ []byte) bool {
			return visit(readID(name[len(name)-idBytes:]))
		})
	default:
		for _, p := range s.sortedPending(g) {
			if !p.Released() && !f(p) {
				return
			}
		}
	}
}

const (
	timeBits        = 43 // enough until the year 2248
	maxOrderedGroup = 1<<(kindAt-timeBits) - 1
)

// keyTime clamps a time to the range that delivery keys can hold. An RDB file may contain a time outside that range.
func keyTime(time int64) uint64 { return uint64(min(max(time, 0), 1<<timeBits-1)) }

// deliveryKey returns a pending entry's key in the index by delivery time. The key's name ends with the id.
func deliveryKey(group uint32, time int64, id ID) (k key) {
	k.k = kindDelivery | uint64(min(group, maxOrderedGroup))<<timeBits
	if group < maxOrderedGroup {
		k.k |= keyTime(time)
	} else {
		k.k |= uint64(group)
		k.add(keyTime(time))
	}
	k.add(id.Ms)
	k.add(id.Seq)
	return k
}
