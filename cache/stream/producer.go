package stream

import (
	"duva/persist/rdb"
)

// This file holds the state for XADD IDMP. A producer gives each message a name, which Redis calls its idempotent id.
// The stream remembers each producer's latest names along with their entry ids, so that a message that is resent is not
// added twice.

// Window limits the names that a stream remembers.
type Window struct {
	Seconds int64 // how long a name is kept, measured from the time in its entry's id
	Names   int64 // how many names are kept per producer
}

// DefaultWindow is the window of a stream that has not been given one.
var DefaultWindow = Window{rdb.StreamWindowSeconds, rdb.StreamWindowNames}

// Idempotence holds a stream's window and counters.
type Idempotence struct {
	Window
	Producers, Remembered int64 // the number of producers, and of their remembered names
	Added, Duplicates     int64 // named messages ever added, and duplicates ever detected
	Expired               int64 // names that have expired but are still stored; only set by Stream.Idempotence

	numbers uint64 // the highest producer number ever assigned
	oldest  uint64 // a lower bound on the times in the kindAge keys
	changed bool   // Save must store these fields
}

// idempotence returns the counters as stored, including names that have expired. It only reads them once per open
// stream.
func (s *Stream) idempotence() *Idempotence {
	d := &s.messages
	switch {
	case d.Window != Window{}:
	case s.idempotent:
		v, _ := s.m.Get(kindWindow, nil)
		n := func(i int) int64 { return int64(rdb.Number(v, i)) }
		*d = Idempotence{
			Window: Window{n(0), n(1)}, Producers: n(2), Remembered: n(3), Added: n(4), Duplicates: n(5),
			numbers: uint64(n(6)), oldest: uint64(n(7)),
		}
	default:
		d.Window = DefaultWindow
	}
	return d
}

// changeIdempotence is like idempotence, but marks the counters as changed.
func (s *Stream) changeIdempotence() *Idempotence {
	d := s.idempotence()
	d.changed = true
	return d
}

// saveIdempotence stores the counters. If they have their initial values, no keys are stored for them, so that the
// stream fits an older RDB format.
func (s *Stream) saveIdempotence() {
	const size = 8 * 8
	d := &s.messages
	d.changed = false
	initial := *d == Idempotence{Window: DefaultWindow, numbers: d.numbers, oldest: d.oldest}
	switch {
	case initial && s.idempotent:
		s.removeBetween(key{k: kindWindow}, key{k: kindDelivery})
	case !initial && !s.idempotent:
		s.m.Set(kindWindow, nil, make([]byte, size))
		s.m.Set(kindCounters, nil, nil)
	}
	if s.idempotent = !initial; s.idempotent {
		v, _ := s.m.Edit(kindWindow, nil)
		rdb.AppendNumbers(v[:0], uint64(d.Seconds), uint64(d.Names), uint64(d.Producers), uint64(d.Remembered),
			uint64(d.Added), uint64(d.Duplicates), d.numbers, d.oldest)
	}
}

// Idempotence returns the counters as of now, excluding names that have expired.
func (s *Stream) Idempotence(now int64) Idempotence {
	d := *s.idempotence()
	if d.Producers == 0 {
		return d
	}
	first, n := s.between(key{k: kindAge}, key{k: kindDelivery})
	s.m.Each(first, n, false, func(k uint64, name, _ []byte) bool {
		if !d.expired(k&kindMask, now) {
			return false
		}
		p, _ := s.producer(name)
		for ; p.count > 0 && d.expired(s.oldest(&p).Ms, now); p.first, p.count = p.first+1, p.count-1 {
			d.Expired++
		}
		if p.count == 0 {
			d.Producers--
		}
		return true
	})
	d.Remembered -= d.Expired
	return d
}

// Window returns the window of the stream.
func (s *Stream) Window() Window { return s.idempotence().Window }

// expired reports whether a name has expired by now. ms is the time in its entry's id.
func (w Window) expired(ms uint64, now int64) bool {
	return now >= w.Seconds*1000 && ms <= uint64(now-w.Seconds*1000)
}

// SetWindow sets the window. If that changes it, the stream forgets all names.
func (s *Stream) SetWindow(w Window) {
	if s.Window() == w {
		return
	}
	d := s.changeIdempotence()
	s.removeBetween(key{k: kindProducer}, key{k: kindCounters})
	s.removeBetween(key{k: kindProducerName}, key{k: kindDelivery})
	d.Window, d.Producers, d.Remembered = w, 0, 0
}

// producer is the value stored under a producer's name. Its messages are at count consecutive positions, starting at
// first.
type producer struct {
	number       uint64
	first, count uint64
	oldest       uint64 // the time in the first message's id, as in the kindAge key, or 0 if there is none
}

// The keys of a producer's messages form a ring of slots after the producer's own key:
//
//	kind | producer number (44 bits) | messageMark | slot (14 bits)
const (
	numberAt    = 15
	messageMark = 1 << (numberAt - 1)
	slots       = messageMark // more than rdb.MaxStreamWindowNames
)

// key returns the key of the message at a position.
func (p *producer) key(position uint64) uint64 {
	return kindProducer | p.number<<numberAt | messageMark | position%slots
}

// rankOf returns how many of the producer's messages have keys that sort before message key k.
func (p *producer) rankOf(k uint64) uint64 {
	slot, first := k%slots, p.first%slots
	if slot < first {
		return slot
	}
	return slot - first + max(first+p.count, slots) - slots // messages that wrapped around sort first
}

// lookup returns the numeric key that maps a message's name to its entry id.
func (p *producer) lookup(name []byte) uint64 {
	return kindMessageName | p.number<<numberAt | hashName(name)>>(64-numberAt)
}

func producerKey(name []byte) uint64 { return kindProducerName | hashName(name)>>(64-kindAt) }

// hashName is the FNV-1a hash with a final multiplication. It only serves to avoid comparing names: the order of
// replies and RDB files doesn't depend on it.
func hashName(name []byte) uint64 {
	h := uint64(0xcbf29ce484222325)
	for _, c := range name {
		h = (h ^ uint64(c)) * 0x100000001b3
	}
	return h * 0x9e3779b97f4a7c15
}

func (s *Stream) producer(name []byte) (p producer, ok bool) {
	v, ok := s.m.Get(producerKey(name), name)
	if !ok {
		return p, false
	}
	return producer{rdb.Number(v, 0), rdb.Number(v, 1), rdb.Number(v, 2), rdb.Number(v, 3)}, true
}

// addProducer adds a producer without messages.
func (s *Stream) addProducer(d *Idempotence, name []byte) producer {
	d.numbers++
	d.Producers++
	d.oldest = 0
	p := producer{number: d.numbers}
	var room [32]byte
	s.m.Set(producerKey(name), name, rdb.AppendNumbers(room[:0], p.number, 0, 0, 0))
	s.m.Set(kindProducer|p.number<<numberAt, nil, name)
	s.m.Set(kindAge, name, nil)
	return p
}

// setProducer stores a producer, or removes it if it has no messages.
func (s *Stream) setProducer(d *Idempotence, name []byte, p producer) {
	if p.count == 0 {
		s.m.Delete(producerKey(name), name)
		s.m.Delete(kindProducer|p.number<<numberAt, nil)
		s.m.Delete(kindAge|p.oldest, name)
		d.Producers--
		return
	}
	if oldest := min(s.oldest(&p).Ms, kindMask); oldest != p.oldest {
		s.m.Delete(kindAge|p.oldest, name)
		s.m.Set(kindAge|oldest, name, nil)
		p.oldest, d.oldest = oldest, min(d.oldest, oldest)
	}
	v, _ := s.m.Edit(producerKey(name), name)
	rdb.AppendNumbers(v[:0], p.number, p.first, p.count, p.oldest)
}

// oldest returns the entry id of a producer's oldest message.
func (s *Stream) oldest(p *producer) ID {
	v, _ := s.m.Get(p.key(p.first), nil)
	return readID(v)
}

// dropOldest forgets a producer's oldest message.
func (s *Stream) dropOldest(d *Idempotence, p *producer) {
	k := p.key(p.first)
	v, _ := s.m.Get(k, nil)
	name := append(s.memory.text[:0], v[idBytes:]...)
	s.memory.text = name
	s.m.Delete(p.lookup(name), name)
	s.m.Delete(k, nil)
	p.first++
	p.count--
	d.Remembered--
}

// expire forgets up to limit of a producer's oldest messages, for as long as they have expired. It returns how many it
// forgot.
func (s *Stream) expire(d *Idempotence, name []byte, p *producer, now, limit int64) (n int64) {
	for ; n < limit && p.count > 0 && d.expired(s.oldest(p).Ms, now); n++ {
		s.dropOldest(d, p)
	}
	s.setProducer(d, name, *p)
	return n
}

// sweptNames is the maximum number of names that one Sweep forgets. XADD calls Sweep and adds at most one name, so
// expired names don't pile up.
const sweptNames = 8

// Sweep frees a few expired names, which eventually also frees the producers that have stopped sending.
func (s *Stream) Sweep(now int64) {
	if !s.idempotent {
		return
	}
	d := s.idempotence()
	for left := int64(sweptNames); left > 0 && d.Producers > 0 && d.expired(d.oldest, now); {
		rank, _ := s.m.Rank(kindAge, nil)
		k, stored, _ := s.m.At(rank)
		if d.oldest, d.changed = k&kindMask, true; !d.expired(d.oldest, now) {
			break
		}
		name := append(s.memory.name[:0], stored...)
		s.memory.name = name
		p, _ := s.producer(name)
		left -= max(1, s.expire(d, name, &p, now, left))
	}
}

// Recall returns the id of the entry that a producer added under name. It also forgets the producer's expired names.
func (s *Stream) Recall(producerName, name []byte, now int64) (id ID, ok bool) {
	p, ok := s.producer(producerName)
	if !ok {
		return id, false
	}
	if d := s.idempotence(); d.expired(p.oldest, now) {
		s.expire(s.changeIdempotence(), producerName, &p, now, d.Names)
	}
	v, ok := s.m.Get(p.lookup(name), name)
	if !ok {
		return id, false
	}
	return readID(v), true
}

// CountDuplicate counts a message that Recall identified as a duplicate.
func (s *Stream) CountDuplicate() { s.changeIdempotence().Duplicates++ }

// Remember stores the entry id for a name that Recall doesn't know. If the producer then has too many names, its oldest
// one is forgotten.
func (s *Stream) Remember(producerName, name []byte, id ID) {
	d := s.changeIdempotence()
	d.Added++
	s.remember(d, producerName, name, id)
}

// remember is like Remember, but doesn't update Added. It returns false if the producer already has the name.
func (s *Stream) remember(d *Idempotence, producerName, name []byte, id ID) bool {
	p, ok := s.producer(producerName)
	if !ok {
		p = s.addProducer(d, producerName)
	}
	v := append(appendID(s.memory.text[:0], id), name...)
	s.memory.text = v
	if !s.m.Set(p.lookup(name), name, v[:idBytes]) {
		return false
	}
	s.m.Set(p.key(p.first+p.count), nil, v)
	d.Remembered++
	if p.count++; int64(p.count) > d.Names {
		s.dropOldest(d, &p)
	}
	s.setProducer(d, producerName, p)
	return true
}

// loadIdempotence is the part of Load that handles rdb.StreamWindow and the element kinds after it.
func (s *Stream) loadIdempotence(part rdb.StreamPart, text, value []byte) bool {
	d, n := s.changeIdempotence(), func(i int) int64 { return int64(rdb.Number(value, i)) }
	switch part {
	case rdb.StreamWindow:
		d.Window = Window{n(0), n(1)}
	case rdb.StreamProducer:
		if _, twice := s.producer(text); twice {
			return false
		}
		s.addProducer(d, text)
	case rdb.StreamMessage:
		stored, _ := s.m.Get(kindProducer|d.numbers<<numberAt, nil)
		s.memory.name = append(s.memory.name[:0], stored...)
		if !s.remember(d, s.memory.name, text, ID{uint64(n(0)), uint64(n(1))}) {
			return false
		}
	case rdb.StreamCounters:
		d.Added, d.Duplicates = n(0), n(1)
	}
	s.Save()
	return true
}
