package stream

import (
	"encoding/binary"

	"duva/cache/types"
	"duva/persist/rdb"
)

// span is a range of ranks in the map.
type span struct{ first, n int }

// spans returns where the elements are, in the order of a dump: the entries with the head, the groups, and the state of XADD IDMP.
func (s *Stream) spans() (all [3]span) {
	all[0].n = s.Nodes + 2
	all[1].first, all[1].n = s.between(key{k: sectionGroup << sectionAt}, key{k: sectionName << sectionAt})
	if s.idempotent {
		all[2].first, all[2].n = s.between(key{k: kindWindow}, key{k: kindProducerName})
	}
	return all
}

// Size returns the number of elements that Each visits.
func (s *Stream) Size() int {
	all := s.spans()
	return all[0].n + all[1].n + all[2].n
}

// Each calls visit for n elements of the stream from a rank on, in the form of package rdb, until visit returns false. The
// numbers of groups, consumers and producers are not in them.
func (s *Stream) Each(rank, n int, visit func(*rdb.Element) bool) {
	for _, part := range s.spans() {
		if some := min(n, part.n-rank); some > 0 {
			if !s.each(part.first+rank, some, visit) {
				return
			}
			n -= some
		}
		rank = max(0, rank-part.n)
	}
}

// each is Each for ranks of the map. It returns the last result of visit.
func (s *Stream) each(rank, n int, visit func(*rdb.Element) bool) (more bool) {
	var text [1 + 16]byte
	var long, value []byte
	var e rdb.Element
	s.m.Each(rank, n, false, func(k uint64, name, v []byte) bool {
		switch k >> sectionAt {
		case sectionNode:
			if k == 0 && len(name) == 0 {
				text[0] = rdb.StreamStart
				e.Text, value = text[:1], rdb.AppendNumbers(value[:0], uint64(s.Nodes))
				e.Value = value
				break
			}
			e.Text, e.Value = appendID(append(text[:0], rdb.StreamNode), idOf(k, name, idBits, seqBits)), v
		case section:
			if k != kindHead {
				long, value = s.appendIdempotence(long[:0], value[:0], k)
				e.Text, e.Value = long, value
				break
			}
			h := &s.Head
			value = rdb.AppendNumbers(value[:0], uint64(h.Length), h.Last.Ms, h.Last.Seq, h.First.Ms, h.First.Seq, h.Deleted.Ms, h.Deleted.Seq,
				uint64(h.Added), uint64(h.Groups))
			text[0] = rdb.StreamHead
			e.Text, e.Value = text[:1], value
		case sectionGroup:
			group, consumer, id := owner(k, name)
			switch {
			case id == ID{} && consumer == 0:
				g, _ := s.Group(v)
				long = append(append(long[:0], rdb.StreamGroup), v...)
				value = rdb.AppendNumbers(value[:0], g.Last.Ms, g.Last.Seq, uint64(g.Read), uint64(s.PendingOf(g, Consumer{})))
				e.Text, e.Value = long, value
			case id == ID{}:
				g := Group{number: group}
				c, _ := s.Consumer(g, v)
				long = append(append(long[:0], rdb.StreamConsumer), v...)
				value = rdb.AppendNumbers(value[:0], uint64(c.Seen), uint64(c.Active), uint64(s.PendingOf(g, c)), uint64(s.Consumers(g)))
				e.Text, e.Value = long, value
			case consumer == 0:
				p := readPending(id, v)
				value = rdb.AppendNumbers(value[:0], uint64(p.Time), uint64(p.Count))
				e.Text, e.Value = appendID(append(text[:0], rdb.StreamPending), id), value
			case consumer == nobody:
				value = rdb.AppendNumbers(value[:0], uint64(s.Released(Group{number: group})))
				e.Text, e.Value = append(append(text[:0], rdb.StreamReleased), v...), value
			default:
				e.Text, e.Value = appendID(append(text[:0], rdb.StreamOwned), id), nil
			}
		}
		more = visit(&e)
		return more
	})
	return more
}

// appendIdempotence appends the text and the value of the element for a key from kindWindow to kindCounters.
func (s *Stream) appendIdempotence(text, value []byte, k uint64) (_, _ []byte) {
	switch k {
	case kindWindow:
		d := s.idempotence()
		return append(text, rdb.StreamWindow), rdb.AppendNumbers(value, uint64(d.Seconds), uint64(d.Names), uint64(d.Producers))
	case kindCounters:
		d := s.idempotence()
		return append(text, rdb.StreamCounters), rdb.AppendNumbers(value, uint64(d.Added), uint64(d.Duplicates))
	}
	name, _ := s.m.Get(k&^(1<<numberAt-1), nil)
	p, _ := s.producer(name)
	if k&messageMark == 0 {
		return append(append(text, rdb.StreamProducer), name...), rdb.AppendNumbers(value, p.count)
	}
	v, _ := s.m.Get(p.key(p.first+p.rankOf(k)), nil)
	id := readID(v)
	return append(append(text, rdb.StreamMessage), v[idBytes:]...), rdb.AppendNumbers(value, id.Ms, id.Seq)
}

func appendID(dst []byte, id ID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, id.Ms), id.Seq)
}

// Load adds an element from Each or from a dump. They come in the order of Each. It returns false if an element cannot be there.
func Load(v *types.Container, memory *Memory, e *rdb.Element) bool {
	part, text := e.Text[0], e.Text[1:]
	m := v.AsMap()
	switch part {
	case rdb.StreamStart:
		return m.Set(0, nil, nil)
	case rdb.StreamNode:
		k := nodeKey(readID(text))
		return m.Set(k.k, k.name(), e.Value)
	case rdb.StreamHead:
		n := func(i int) uint64 { return rdb.Number(e.Value, i) }
		s := Stream{m: m, memory: memory, Head: Head{int64(n(0)), ID{n(1), n(2)}, ID{n(3), n(4)}, ID{n(5), n(6)}, int64(n(7)), 0, 0}}
		if memory == nil {
			s.memory = new(Memory)
		}
		for range m.Len() - 1 {
			s.countAddedNode()
		}
		added := m.Set(headKey.k, nil, make([]byte, headBytes))
		s.Save()
		return added
	}
	s, _ := Open(v, memory)
	if part >= rdb.StreamWindow {
		return s.loadIdempotence(part, text, e.Value)
	}
	end, _ := m.Rank(sectionName<<sectionAt, nil)
	last, name, _ := m.At(end - 1)
	group, consumer, _ := owner(last, name)
	g := Group{number: group}
	switch part {
	case rdb.StreamGroup:
		if _, twice := s.Group(text); twice {
			return false
		}
		s.AddGroup(text, ID{rdb.Number(e.Value, 0), rdb.Number(e.Value, 1)}, int64(rdb.Number(e.Value, 2)))
		s.Save()
	case rdb.StreamPending:
		k := ownedKey(group, 0, readID(text))
		p := Pending{Time: int64(rdb.Number(e.Value, 0)), Count: int64(rdb.Number(e.Value, 1))}
		return m.Set(k.k, k.name(), appendPending(nil, p))
	case rdb.StreamConsumer:
		if _, twice := s.Consumer(g, text); twice {
			return false
		}
		s.addConsumer(g, text, int64(rdb.Number(e.Value, 0)), int64(rdb.Number(e.Value, 1)))
	case rdb.StreamOwned, rdb.StreamReleased:
		p, ok := s.Pending(g, readID(text))
		if !ok || p.consumer != 0 {
			return false
		}
		if part == rdb.StreamOwned {
			s.Deliver(g, Consumer{number: consumer}, p)
			break
		}
		s.Release(g, p)
		s.Save()
	}
	return true
}

func readID(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }
