package cache

import (
	"cmp"
	"encoding/binary"

	"duva/cache/evict/lhd"
)

// Each replica sees all writes, but only its own reads. Replicas that serve reads therefore send each other lists of
// the keys that were read:
//
//	| database (varint) | length of key (varint) | counter (one byte) | key | ...
//
// An item's clock bits show whether a read needs to be reported, so no separate table is needed for deduplication.
// Under LRU, the list has the first read of each key since the last list, with a counter of 0. Under LFU, it has each
// read that changes the key's LFU counter or its minute, with the new counter. Under LHD, it has each read that changes
// the key's state, with a counter of 0, and each miss on an evicted key, with missedRead as the counter.

// missedRead is the counter value that marks a miss. It is so low that it has little effect on a replica that uses LFU.
// A replica that uses LRU treats it as a hit.
const missedRead = 1

// readList holds a store's reads since the last call to Space.TakeReads.
type readList struct {
	bytes []byte // reads beyond the capacity are dropped; the hottest keys tend to come first
	since uint32 // the LRU timestamp at which the list was started

	// Under LHD, the first hit in the previous list and in this one. Other replicas may not have received either list
	// yet.
	earlierHit, firstHit listedHit
}

// listedHit is the tick at which a listed hit happened.
type listedHit struct {
	tick   lhd.Tick
	exists bool
}

const readHeadBytes = 2*binary.MaxVarintLen32 + 1 // maximum size of an entry, excluding its key

// TakeReads returns the list of reads since the previous call, for other replicas to pass to ReceiveReads. The argument
// next is the buffer for the following list, and its capacity limits that list's size. A nil buffer stops the
// recording. The Space must have a single owner (shard actor).
func (s *Space) TakeReads(now Millis, next []byte) (list []byte) {
	st := s.stores[0]
	list, st.reads = st.reads.bytes, readList{bytes: next[:0], since: st.stamp(now), earlierHit: st.reads.firstHit}
	return list
}

// lookAlone is like look, for a call that other replicas don't run. It adds the read to the list if necessary.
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
		// The hit itself may have advanced the clock, so take the hit's tick from the item's state.
		if !list.firstHit.exists {
			now := st.lhd.shared.tick()
			list.firstHit = listedHit{now - lhd.Tick(lhd.State(after).Age(now)), true}
		}
	case list.since < before && before < after:
		return // the key was already listed, reported by a peer or written since the last list
	}
	list.add(it.d.db, key, counter)
}

// reportedUntil returns the tick up to which other replicas know about this replica's hits.
func (l *readList) reportedUntil(now lhd.Tick) lhd.Tick {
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

// ReceiveReads records another replica's reads as accesses at time now. The list may be truncated at any byte. The
// Space must have a single owner, which must own all of the keys.
func (s *Space) ReceiveReads(now Millis, list []byte) {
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

// recordReads records a batch of reads, most of which were already looked up by hash. It doesn't compare the keys,
// because that would double the CPU cache misses. A rare collision only credits the access to the wrong key.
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

// heardRead is a read that another replica served.
type heardRead struct {
	Key
	db, counter int
}

// parse sets r to the first read in list, and returns the rest. It returns nil if list does not begin with a complete
// read, or if that read's database number is out of range.
func (r *heardRead) parse(st *store, list []byte) (rest []byte) {
	read, key, rest := CutRead(list)
	db, _ := binary.Uvarint(read)
	if read == nil || db >= uint64(st.layout.Databases) {
		return nil
	}
	r.Key, r.db, r.counter = st.layout.Key(key), int(db), int(read[len(read)-len(key)-1])
	return rest
}

// CutRead splits a list from Space.TakeReads after its first read, and also returns that read's key. All results are
// nil if the list does not begin with a complete read. Any concatenation of reads is a valid list.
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
