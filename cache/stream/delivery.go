package stream

import (
	"cmp"
	"math"
	"slices"
)

// This file orders the pending entries of a group as XREADGROUP CLAIM takes them: first those that XNACK has released, in the order of
// their release, and then the others by the time of their last delivery. Among those of the same time, the id decides.

// nobody is the number of the consumer that has the released entries. Its keys have a position in place of an id, and the id as their value.
const nobody = math.MaxUint32 - 1

// Released reports whether the entry has no consumer, because XNACK has released it. Its Time is 0.
func (p Pending) Released() bool { return p.consumer == nobody }

func releasedKey(group uint32, position int64) key {
	return ownedKey(group, nobody, ID{Seq: uint64(position)})
}

// releasedOf returns the rank of the first released entry of a group, and the number of these entries.
func (s *Stream) releasedOf(group uint32) (first, n int) {
	if s.released == 0 {
		return 0, 0
	}
	return s.between(releasedKey(group, 0), ownedKey(group+1, 0, ID{}))
}

// Released returns the number of pending entries of a group that have no consumer.
func (s *Stream) Released(g Group) int {
	_, n := s.releasedOf(g.number)
	return n
}

// Release takes a pending entry from its consumer, and makes it the last of the released ones. p is the result of Pending with a new Count,
// or else the group must not have it among its pending entries.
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

// disown removes all keys of a pending entry except that of the group.
func (s *Stream) disown(g Group, p Pending) {
	s.unorder(g, p)
	if p.consumer != 0 && !p.Released() {
		k := ownedKey(g.number, p.consumer, p.ID)
		s.m.Delete(k.k, k.name())
	}
}

// unorder removes a pending entry from the order of claims.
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

// order adds entries with ascending ids that were delivered at one time to the order of claims.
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

// Order makes a group keep its pending entries in the order of their deliveries from now on. Groups that nobody claims from do not pay for
// this order, and it is in no dump. The caller stores the group with SetGroup.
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

// sortedPending returns the pending entries of a group by their times and ids.
func (s *Stream) sortedPending(g Group) []Pending {
	all := make([]Pending, 0, s.PendingOf(g, Consumer{}))
	s.EachPending(g, Consumer{}, ID{}, func(p Pending) bool {
		all = append(all, p)
		return true
	})
	slices.SortFunc(all, func(a, b Pending) int {
		return cmp.Or(cmp.Compare(keyTime(a.Time), keyTime(b.Time)), cmp.Compare(a.ID.Ms, b.ID.Ms), cmp.Compare(a.ID.Seq, b.ID.Seq))
	})
	return all
}

// EachOldest calls f for the pending entries of a group in the order of claims, until f returns false. f must not change the stream. If the
// group is not Ordered, EachOldest has to sort the entries.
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
		s.m.Each(first, n, false, func(_ uint64, name, _ []byte) bool { return visit(readID(name[len(name)-idBytes:])) })
	default:
		for _, p := range s.sortedPending(g) {
			if !p.Released() && !f(p) {
				return
			}
		}
	}
}

const (
	timeBits         = 43 // enough until the year 2248
	mostOrderedGroup = 1<<(kindAt-timeBits) - 1
)

// keyTime returns a time as the keys of deliveries have it. Only a dump can contain one outside of their range.
func keyTime(time int64) uint64 { return uint64(min(max(time, 0), 1<<timeBits-1)) }

// deliveryKey returns the key of a pending entry in the order of deliveries. Its name ends with the id.
func deliveryKey(group uint32, time int64, id ID) (k key) {
	k.k = kindDelivery | uint64(min(group, mostOrderedGroup))<<timeBits
	if group < mostOrderedGroup {
		k.k |= keyTime(time)
	} else {
		k.k |= uint64(group)
		k.add(keyTime(time))
	}
	k.add(id.Ms)
	k.add(id.Seq)
	return k
}
