package cache

import (
	"cmp"
	"encoding/binary"

	"duva/cache/internal/lhd"
)

// Each replica sees all writes, but only its own reads. So replicas that serve reads list the keys for each other:
//
//	| database (varint) | length of key (varint) | LFU counter, or 0 (1) | key | ...
//
// The clock bits of an item show whether a read is news, so the list needs no table. Under LRU it has the first read of
// each key since the last list, and under LFU each read that changes the counter or its minute. Under LHD it has
// each read that changes the state, and each miss of an evicted key, with missedRead as its counter.

// missedRead is too low to have an effect on a replica that uses LFU. One with LRU takes it for a hit.
const missedRead = 1

// readList has the reads of a store since the last Space.TakeReads.
type readList struct {
	bytes []byte // reads that would exceed the capacity are left out; the hottest keys tend to come first
	since uint32 // the stamp of that time

	// Under LHD, the first hits of the list before this one, and of this one. Other replicas may not know them yet.
	earlierHit, firstHit listedHit
}

// listedHit is the time of a hit in a list.
type listedHit struct {
	tick   lhd.Tick
	exists bool
}

const readHeadBytes = 2*binary.MaxVarintLen32 + 1 // of a read before its key, at most

// TakeReads returns the list of the reads since its last call, for HearReads of other replicas. The next list uses the
// capacity of next; nil ends the listing. The Space must have a single owner.
func (s *Space) TakeReads(now Millis, next []byte) (list []byte) {
	st := s.stores[0]
	list, st.reads = st.reads.bytes, readList{bytes: next[:0], since: st.stamp(now), earlierHit: st.reads.firstHit}
	return list
}

// lookAlone is look for a call that other replicas do not run.
func (it item) lookAlone(c *Call, key []byte) {
	st, before := it.d.st, it.s.meta>>metaClock
	it.look(c)
	after, list := it.s.meta>>metaClock, &st.reads
	if after == before {
		return
	}
	counter := byte(0)
	switch {
	case st.lfu:
		counter = byte(after)
	case st.lhd != nil:
		if !list.firstHit.exists { // the hit itself may have ended its tick
			now := st.lhd.shared.tick()
			list.firstHit = listedHit{now - lhd.Tick(lhd.State(after).Age(now)), true}
		}
	case list.since < before && before < after:
		return // the key has been listed, heard of or written since the last list
	}
	list.add(it.d.db, key, counter)
}

// toldUntil returns the tick up to which other replicas know the hits of this one.
func (l *readList) toldUntil(now lhd.Tick) lhd.Tick {
	return cmp.Or(l.earlierHit, l.firstHit, listedHit{now, true}).tick
}

// add adds a read, if there is room.
func (l *readList) add(db int, key []byte, counter byte) {
	if cap(l.bytes)-len(l.bytes) >= readHeadBytes+len(key) {
		b := binary.AppendUvarint(l.bytes, uint64(db))
		b = binary.AppendUvarint(b, uint64(len(key)))
		l.bytes = append(append(b, counter), key...)
	}
}

// HearReads records the reads of another replica as accesses at the time now. The list may be cut off at any byte.
// The Space must have a single owner, which has all these keys.
func (s *Space) HearReads(now Millis, list []byte) {
	st := s.stores[0]
	var reads [stageKeys]heardRead
	for len(list) > 0 && st.eviction.Order != LeastModified {
		n := 0
		for ; n < len(reads); n++ {
			list = reads[n].parse(st, list)
			if list == nil {
				break
			}
			st.stages.addKey(s, reads[n].db, &reads[n].Key)
		}
		s.recordReads(now, reads[:n], st.stages.findPlaces())
		st.stages.n = 0
	}
}

// recordReads records some reads, of which most have been found by their hashes. It does not compare their keys,
// which would double the waits for memory. After a rare collision, a key just seems to be in use in place of another.
func (s *Space) recordReads(now Millis, reads []heardRead, found []staged) {
	st := s.stores[0]
	for i := range reads {
		r := &reads[i]
		var at *place
		if len(found) > 0 && found[0].hash == r.Hash && found[0].d.db == r.db {
			at, found = found[0].place, found[1:]
		} else {
			at = s.locate(r.db, &r.Key).s
		}
		if st.curve.Tracks(r.Hash) {
			st.curve.Touched(curveKey(r.db, &r.Key))
			st.foldCurveIfDue(now)
		}
		switch {
		case st.lhd != nil:
			st.lhd.heard(r, at)
		case at == nil:
		case st.lfu:
			at.setClock(uint32(now/60_000)&minuteMask<<8 | uint32(max(r.counter, st.frequency(at, now))))
		default:
			at.setClock(st.stamp(now))
		}
	}
}

// heardRead is a read of another replica.
type heardRead struct {
	Key
	db, counter int
}

// parse sets r to the first read of a list. It returns nil if the list does not begin with a complete read.
func (r *heardRead) parse(st *store, list []byte) (rest []byte) {
	read, key, rest := CutRead(list)
	db, _ := binary.Uvarint(read)
	if read == nil || db >= uint64(st.layout.Databases) {
		return nil
	}
	r.Key, r.db, r.counter = st.layout.Key(key), int(db), int(read[len(read)-len(key)-1])
	return rest
}

// CutRead splits a list of Space.TakeReads after its first read, and also returns the key of that read. All results are
// nil if the list does not begin with a complete read. Any series of reads is a list again.
func CutRead(list []byte) (read, key, rest []byte) {
	_, n := binary.Uvarint(list)
	if n <= 0 {
		return nil, nil, nil
	}
	length, m := binary.Uvarint(list[n:])
	if m <= 0 || length >= uint64(len(list)-n-m) {
		return nil, nil, nil
	}
	from := n + m + 1
	end := from + int(length)
	return list[:end], list[from:end], list[end:]
}
