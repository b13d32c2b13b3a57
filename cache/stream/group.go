package stream

import (
	"bytes"
	"encoding/binary"

	"duva/persist/rdb"
)

// Group is a group of consumers.
type Group struct {
	Last ID    // the last id delivered
	Read int64 // entries read, -1 if unknown

	number  uint32
	ordered bool // see Order
}

// Consumer is a consumer in a group.
type Consumer struct {
	Seen   int64 // when the consumer has last tried to get an entry
	Active int64 // when it has last got a new one or claimed one; Never if it has not

	number uint32 // 0: none
}

// Never is the value of Consumer.Active before the first entry.
const Never = -1

// Pending is an entry that a consumer has received but not acknowledged.
type Pending struct {
	ID    ID
	Time  int64 // of the last delivery
	Count int64 // deliveries

	consumer uint32
	stored   int64 // the Time in the stream, or the position of a released entry
}

// Group returns the group with a name.
func (s *Stream) Group(name []byte) (g Group, ok bool) {
	k := nameKey(0, name)
	v, ok := s.m.Get(k.k, k.name())
	if !ok {
		return g, false
	}
	return readGroup(v), true
}

// appendGroup appends the value of a group's name.
func appendGroup(dst []byte, g Group) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, g.number)
	dst = rdb.AppendNumbers(dst, g.Last.Ms, g.Last.Seq, uint64(g.Read))
	if g.ordered {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func readGroup(v []byte) Group {
	n := func(i int) uint64 { return rdb.Number(v[4:], i) }
	return Group{ID{n(0), n(1)}, int64(n(2)), binary.LittleEndian.Uint32(v), v[len(v)-1] != 0}
}

// Unknown is the value of Group.Read if it is unknown.
const Unknown = -1

// hasGap reports whether XDEL may have deleted an entry at or behind an id.
func (s *Stream) hasGap(id ID) bool {
	return s.Length > 0 && s.Deleted != ID{} && !s.Deleted.Less(id) && !(s.Legacy && s.Deleted.Less(s.First))
}

// readUntil returns how many entries have ever been added up to an id, or Unknown.
func (s *Stream) readUntil(id ID) int64 {
	switch {
	case s.Added == 0:
		return 0
	case s.Length == 0 && !s.Last.Less(id):
		return s.Added
	case !s.Legacy && id != ID{} && id.Less(s.Deleted):
		return Unknown
	case id == s.Last:
		return s.Added
	case s.Last.Less(id), s.Deleted != ID{} && !s.Deleted.Less(s.First):
		return Unknown
	case id.Less(s.First):
		return s.Added - s.Length
	case id == s.First:
		return s.Added - s.Length + 1
	}
	return Unknown
}

// Advance notes that a group has delivered an entry behind its last one.
func (s *Stream) Advance(g *Group, id ID) {
	counted := !g.Last.Less(s.First) && !s.hasGap(g.Last) // no entry between the two is gone
	if s.Legacy {
		counted = !s.hasGap(id)
	}
	if g.Read != Unknown && counted {
		g.Read++
	} else if s.Added > 0 {
		g.Read = s.readUntil(id)
	}
	g.Last = id
}

// Lag returns the number of entries that a group has not delivered yet, if it is known. It is negative if a client has set Read to
// more than there are.
func (s *Stream) Lag(g Group) (n int64, known bool) {
	read := g.Read
	switch {
	case s.Added == 0:
		return 0, true
	case s.Legacy:
	case s.Length == 0, g.Last.Less(s.First) && s.Deleted.Less(s.First):
		return s.Length, true
	}
	if read == Unknown || s.hasGap(g.Last) {
		read = s.readUntil(g.Last)
	}
	return s.Added - read, read != Unknown
}

// AddGroup adds a group whose name is new.
func (s *Stream) AddGroup(name []byte, last ID, read int64) (g Group) {
	g = Group{Last: last, Read: read}
	if rank, _ := s.m.Rank(sectionName<<sectionAt, nil); s.Groups > 0 {
		k, text, _ := s.m.At(rank - 1)
		before, _, _ := owner(k, text)
		g.number = before + 1
	}
	k := ownedKey(g.number, 0, ID{})
	s.m.Set(k.k, k.name(), name)
	var room [29]byte
	k = nameKey(0, name)
	s.m.Set(k.k, k.name(), appendGroup(room[:0], g))
	s.Groups++
	return g
}

// SetGroup stores the numbers of the group with a name.
func (s *Stream) SetGroup(g Group, name []byte) {
	k := nameKey(0, name)
	v, _ := s.m.Edit(k.k, k.name())
	appendGroup(v[:0], g)
}

// DeleteGroup deletes a group with its consumers.
func (s *Stream) DeleteGroup(g Group, name []byte) {
	k := nameKey(0, name)
	s.m.Delete(k.k, k.name())
	s.released -= uint32(s.Released(g))
	s.removeBetween(deliveryKey(g.number, 0, ID{}), deliveryKey(g.number+1, 0, ID{}))
	s.removeBetween(nameKey(g.number+1, nil), nameKey(g.number+2, nil))
	s.removeBetween(ownedKey(g.number, 0, ID{}), ownedKey(g.number+1, 0, ID{}))
	s.Groups--
}

// removeBetween removes the keys from one to another, which stays.
func (s *Stream) removeBetween(from, to key) {
	if first, n := s.between(from, to); n > 0 {
		s.m.Remove(first, n)
	}
}

// between returns the rank of the first key from one on, and the number of keys before another.
func (s *Stream) between(from, to key) (first, n int) {
	first, _ = s.m.Rank(from.k, from.name())
	end, _ := s.m.Rank(to.k, to.name())
	return first, end - first
}

// EachGroup calls f for the groups in the order of their names.
func (s *Stream) EachGroup(f func(name []byte, g Group)) {
	first, n := s.between(nameKey(0, nil), nameKey(1, nil))
	s.m.Each(first, n, false, func(_ uint64, name, v []byte) bool {
		f(name, readGroup(v))
		return true
	})
}

// Consumer returns the consumer with a name.
func (s *Stream) Consumer(g Group, name []byte) (c Consumer, ok bool) {
	k := nameKey(g.number+1, name)
	v, ok := s.m.Get(k.k, k.name())
	if !ok {
		return c, false
	}
	return readConsumer(v), true
}

func readConsumer(v []byte) Consumer {
	return Consumer{int64(rdb.Number(v[4:], 0)), int64(rdb.Number(v[4:], 1)), binary.LittleEndian.Uint32(v)}
}

// appendConsumer appends the value of a consumer's name.
func appendConsumer(dst []byte, c Consumer) []byte {
	return rdb.AppendNumbers(binary.LittleEndian.AppendUint32(dst, c.number), uint64(c.Seen), uint64(c.Active))
}

// Name returns the name of the consumer of a pending entry. That of a released entry is empty.
func (s *Stream) Name(g Group, p Pending) []byte {
	if p.Released() {
		return nil
	}
	k := ownedKey(g.number, p.consumer, ID{})
	name, ok := s.m.Get(k.k, k.name())
	if !ok {
		panic("stream: a consumer is missing")
	}
	return name
}

// AddConsumer adds a consumer whose name is new.
func (s *Stream) AddConsumer(g Group, name []byte, seen int64) (c Consumer) {
	if s.Legacy {
		return s.addConsumer(g, name, seen, seen)
	}
	return s.addConsumer(g, name, seen, Never)
}

func (s *Stream) addConsumer(g Group, name []byte, seen, active int64) (c Consumer) {
	k := ownedKey(g.number, nobody, ID{})
	end, _ := s.m.Rank(k.k, k.name())
	last, text, _ := s.m.At(end - 1)
	_, before, _ := owner(last, text)
	c = Consumer{Seen: seen, Active: active, number: before + 1}
	k = ownedKey(g.number, c.number, ID{})
	s.m.Set(k.k, k.name(), name)
	var room [20]byte
	k = nameKey(g.number+1, name)
	s.m.Set(k.k, k.name(), appendConsumer(room[:0], c))
	return c
}

// See stores when the consumer with a name was seen. ok is false if there is none.
func (s *Stream) See(g Group, name []byte, seen int64) (c Consumer, ok bool) {
	return s.see(g, name, seen, s.Legacy)
}

// SeeActive is See for a consumer that gets entries.
func (s *Stream) SeeActive(g Group, name []byte, seen int64) (c Consumer, ok bool) {
	return s.see(g, name, seen, true)
}

func (s *Stream) see(g Group, name []byte, seen int64, active bool) (c Consumer, ok bool) {
	k := nameKey(g.number+1, name)
	v, ok := s.m.Edit(k.k, k.name())
	if !ok {
		return c, false
	}
	c = readConsumer(v)
	if c.Seen = seen; active {
		c.Active = seen
	}
	appendConsumer(v[:0], c)
	return c, true
}

// ForgetActiveTimes gives each consumer one time, as with Legacy.
func (s *Stream) ForgetActiveTimes() {
	first := nameKey(1, nil)
	for rank, _ := s.m.Rank(first.k, first.name()); rank < s.m.Len(); rank++ {
		k, name, v := s.m.At(rank)
		if c := readConsumer(v); c.Active != c.Seen {
			c.Active = c.Seen
			v, _ = s.m.Edit(k, bytes.Clone(name))
			appendConsumer(v[:0], c)
		}
	}
}

// DeleteConsumer deletes a consumer with its pending entries, and returns their number.
func (s *Stream) DeleteConsumer(g Group, c Consumer, name []byte) (pending int) {
	own, next := ownedKey(g.number, c.number, ID{}), ownedKey(g.number, c.number+1, ID{})
	first, n := s.between(own, next)
	ids := make([]ID, 0, n-1)
	s.m.Each(first+1, n-1, false, func(k uint64, name, _ []byte) bool {
		_, _, id := owner(k, name)
		ids = append(ids, id)
		return true
	})
	if g.ordered {
		for _, id := range ids {
			p, _ := s.Pending(g, id)
			s.unorder(g, p)
		}
	}
	s.removePending(g.number, 0, ids)
	s.removeBetween(own, next)
	k := nameKey(g.number+1, name)
	s.m.Delete(k.k, k.name())
	return len(ids)
}

// Consumers returns the number of consumers in a group.
func (s *Stream) Consumers(g Group) int {
	_, n := s.between(nameKey(g.number+1, nil), nameKey(g.number+2, nil))
	return n
}

// EachConsumer calls f for the consumers of a group in the order of their names.
func (s *Stream) EachConsumer(g Group, f func(name []byte, c Consumer)) {
	first, n := s.between(nameKey(g.number+1, nil), nameKey(g.number+2, nil))
	s.m.Each(first, n, false, func(_ uint64, name, v []byte) bool {
		f(name[nameHead:], readConsumer(v))
		return true
	})
}

// The value of a pending entry has the number of its consumer, the time of the last delivery, and the number of deliveries. A released
// entry has its position in place of the time.

func appendPending(dst []byte, p Pending) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, uint64(p.Time))
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(p.consumer)), uint64(p.Count))
}

func readPending(id ID, v []byte) Pending {
	consumer, n := binary.Uvarint(v[8:])
	count, _ := binary.Uvarint(v[8+n:])
	p := Pending{ID: id, Count: int64(count), consumer: uint32(consumer), stored: int64(binary.LittleEndian.Uint64(v))}
	if !p.Released() {
		p.Time = p.stored
	}
	return p
}

// Pending returns the pending entry with an id.
func (s *Stream) Pending(g Group, id ID) (p Pending, ok bool) {
	if id == (ID{}) {
		return p, false
	}
	k := ownedKey(g.number, 0, id)
	v, ok := s.m.Get(k.k, k.name())
	if !ok {
		return p, false
	}
	return readPending(id, v), true
}

// Deliver makes entries pending ones of a consumer. Their ids differ. Each of them is the result of Pending or EachPending with new numbers, or
// else the group must not have it among its pending ones.
func (s *Stream) Deliver(g Group, c Consumer, entries ...Pending) {
	for len(entries) > 0 {
		before, time, ids := entries[0].consumer, entries[0].Time, s.memory.ids[:0]
		for i, p := range entries {
			if p.consumer != before || p.Time != time || i > 0 && p.ID.Less(ids[i-1]) {
				break
			}
			s.unorder(g, p)
			p.consumer = c.number
			var room [32]byte
			k := ownedKey(g.number, 0, p.ID)
			s.m.Set(k.k, k.name(), appendPending(room[:0], p))
			ids = append(ids, p.ID)
		}
		s.memory.ids, entries = ids, entries[len(ids):]
		if s.order(g, time, ids); before == c.number {
			continue
		}
		if before != 0 && before != nobody {
			s.removePending(g.number, before, ids)
		}
		if !s.addPending(g.number, c.number, ids, nil) {
			for _, id := range ids {
				k := ownedKey(g.number, c.number, id)
				s.m.Set(k.k, k.name(), nil)
			}
		}
	}
}

// removePending removes the keys of pending entries, whose ids ascend: those of a consumer, or with 0 those of the group. It removes
// neighbours together.
func (s *Stream) removePending(group, consumer uint32, ids []ID) {
	for len(ids) > 0 {
		k, n := ownedKey(group, consumer, ids[0]), 0
		if len(ids) == 1 {
			s.m.Delete(k.k, k.name())
			return
		}
		rank, _ := s.m.Rank(k.k, k.name())
		s.m.Each(rank, len(ids), false, func(k uint64, name, _ []byte) bool {
			if _, _, id := owner(k, name); id == ids[n] {
				n++
				return n < len(ids)
			}
			return false
		})
		if n == 0 {
			panic("stream: a pending entry is missing")
		}
		s.m.Remove(rank, n)
		ids = ids[n:]
	}
}

// DeliverNew delivers entries to a consumer for the first time. Their ids ascend.
func (s *Stream) DeliverNew(g Group, c Consumer, ids []ID, time int64) {
	var room [32]byte
	first := Pending{Time: time, Count: 1, consumer: c.number}
	if s.addPending(g.number, 0, ids, appendPending(room[:0], first)) {
		s.addPending(g.number, c.number, ids, nil)
		s.order(g, time, ids)
		return
	}
	for _, id := range ids { // after XGROUP SETID, a consumer may have some of them already
		p, _ := s.Pending(g, id)
		p.ID, p.Time, p.Count = id, time, 1
		s.Deliver(g, c, p)
	}
}

// addPending adds keys for pending entries: see Map.AddRun.
func (s *Stream) addPending(group, consumer uint32, ids []ID, value []byte) bool {
	return s.m.AddRun(len(ids), func(i int) (uint64, []byte) {
		k := &s.memory.key
		*k = ownedKey(group, consumer, ids[i])
		return k.k, k.name()
	}, value)
}

// Acknowledge removes a pending entry, and reports whether it was there.
func (s *Stream) Acknowledge(g Group, id ID) bool {
	p, ok := s.Pending(g, id)
	if !ok {
		return false
	}
	k := ownedKey(g.number, 0, id)
	s.m.Delete(k.k, k.name())
	s.disown(g, p)
	return true
}

// PendingOf returns the number of pending entries of a consumer, or with the zero Consumer that of a group.
func (s *Stream) PendingOf(g Group, c Consumer) int {
	_, n := s.between(ownedKey(g.number, c.number, ID{}), ownedKey(g.number, c.number+1, ID{}))
	return n - 1
}

// EachPending calls f for the pending entries from an id on, until f returns false: those of a consumer, or with the zero
// Consumer those of a group. f must not change the stream.
func (s *Stream) EachPending(g Group, c Consumer, from ID, f func(Pending) bool) {
	if from == (ID{}) {
		from.Seq = 1
	}
	first, n := s.between(ownedKey(g.number, c.number, from), ownedKey(g.number, c.number+1, ID{}))
	s.m.Each(first, n, false, func(k uint64, name, v []byte) bool {
		_, _, id := owner(k, name)
		if c.number == 0 {
			return f(readPending(id, v))
		}
		p, _ := s.Pending(g, id)
		return f(p)
	})
}

// PendingEnds returns the ids of the first and the last pending entry of a group, which has at least one.
func (s *Stream) PendingEnds(g Group) (first, last ID) {
	rank, n := s.between(ownedKey(g.number, 0, ID{}), ownedKey(g.number, 1, ID{}))
	for i, id := range [...]*ID{&first, &last} {
		k, name, _ := s.m.At(rank + 1 + i*(n-2))
		_, _, *id = owner(k, name)
	}
	return first, last
}
