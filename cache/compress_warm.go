package cache

import (
	"sync/atomic"

	"duva/cache/compress/dictcodec"
)

// Frequently used values are "warm": they are kept decompressed so that commands don't have to decode them. A value
// "cools" when it stops being warm.
//
//   - A value or leaf that is read repeatedly gets a decoded copy, so reads never modify a record.
//   - A value that is edited stays raw, and is compressed when it cools; see compress_edits.go.
//
// The extra memory does not count toward maxmemory, so it never causes an eviction or an OOM error. Instead, it comes
// from a pool that all owners (shard actors) share; see compress_pool.go. When the pool is full, an edit cools other
// values, and a read keeps a copy only if the value is "hot", that is, read very often. The two allowances below,
// ownPart and hotPart, can together exceed the pool's size by half.
const (
	ownPart      = 4   // each owner is guaranteed an equal share of 1/4 of the pool, to keep its last edits
	hotPart      = 4   // hot values may exceed the pool by 1/4
	warmOverhead = 128 // bytes for a warmValue and its index entry
	shortestCopy = 192 // decoding a shorter value is as fast as looking up its copy

	// The number of recent accesses that makes a value warm or hot.
	warmUses = 2
	hotUses  = 1<<useBits - 1

	// A warm value cools after this many idle seconds. The short timeout applies to a value that has not been used
	// since the edit that made it warm, and to all values while the pool is nearly full.
	shortIdleLimit = 2
	longIdleLimit  = 10
)

// cellID identifies a cell. The lower half is its ref, and the upper half is the ID of its annex (per-container arena),
// or 0.
type cellID uint64

// warmValue tracks a value that is kept decompressed: either a compressed cell with a decoded copy, or a raw record.
type warmValue struct {
	cell    cellID
	copy    []byte // immutable, so replies and snapshots may retain it
	lastUse uint32 // warmValues.second at the last access
	reused  bool
	marked  bool  // accessed since the clock hand in coolNext last passed it
	bytes   int32 // charged to the pool

	// The remaining fields apply only to raw records.
	spared         int32 // bytes that don't count toward maxmemory
	length, memory int32 // value length and record size when last compressed; 0 if never, or for a large hash
	dictionary     *dictcodec.Dictionary
}

// warmValues holds a store's warm (frequently used and therefore decompressed) values.
type warmValues struct {
	all   []warmValue
	index cellIndex
	found cellSlot // index entry for the last result of find

	bytes, spared int // sums of these fields over every warmValue; spared also includes editLogBytes
	outside       int // bytes outside the slabs and blobs: copies, seek indexes and overhead
	records       int // number of raw records, as opposed to copies

	seekIndexes  map[cellID]dictcodec.Index // for partial reads; see compress_parts.go
	indexBytes   int                        // total size of seekIndexes
	indexRefused bool                       // an index could not be cached for lack of room
	editLogBytes int                        // memory that edit logs add to their records

	total     *atomic.Int64 // approximate sum of the bytes field over all owners
	published int           // this store's contribution to total
	pool      int           // set by LimitWarmValues; 0 until then

	second    uint32
	unchecked int  // values below this index are still waiting for checkWarm
	blind     bool // background work is decoding values, which doesn't count as an access

	// uses holds a tag and an access count for recently accessed cold values. A collision resets the count.
	uses *[1 << usesBits]uint16
}

const (
	usesBits = 13
	useBits  = 4
)

// countUse records an access to a cold value, and returns its number of recent accesses including this one. The name
// argument identifies the value, but need not be unique.
func (w *warmValues) countUse(name uint32) int {
	if w.uses == nil {
		w.uses = new([1 << usesBits]uint16)
	}
	// The hash changes over time, which expires old counts and separates values that collide.
	h := mix(uint64(name)^stateSalt, uint64(w.second/longIdleLimit+1)*stateSalt)
	counter, tag := &w.uses[h>>(64-usesBits)], uint16(h)&^hotUses
	if *counter&^hotUses != tag {
		*counter = tag
	}
	if *counter&hotUses < hotUses {
		*counter++
	}
	return int(*counter & hotUses)
}

// find returns the warmValue for a cell, or nil. The pointer is valid until a value is added or removed.
func (w *warmValues) find(cell cellID) *warmValue {
	if len(w.all) == 0 {
		return nil
	}
	hash := cell.hash()
	for i := w.index.first(hash); w.index[i].hash != 0; i = w.index.next(i) {
		if s := w.index[i]; s.hash == hash && w.all[s.at].cell == cell {
			w.found = s
			return &w.all[s.at]
		}
	}
	return nil
}

func (w *warmValues) use(v *warmValue) {
	if !w.blind {
		v.lastUse, v.reused, v.marked = w.second, true, true
	}
}

// moved updates the bookkeeping after the slabs have moved a cell.
func (w *warmValues) moved(from, to cellID) {
	w.moveSeekIndex(from, to)
	if v := w.find(from); v != nil {
		w.index.remove(w.found)
		w.index.add(cellSlot{to.hash(), w.found.at})
		v.cell = to
	}
}

// ownWarmBytes returns the store's guaranteed share, which it may keep even when the pool is full.
func (st *store) ownWarmBytes() int { return st.warmPool() / ownPart / st.layout.Owners }

// warmRoom returns the pool's free space in bytes, which may be negative.
func (st *store) warmRoom() int {
	w := &st.compression.warm
	return st.warmPool() - int(w.total.Load()) - (w.bytes - w.published)
}

// shouldWarm records an access to a cold value, and reports whether the value should become warm.
func (st *store) shouldWarm(name uint32, length int) bool {
	w := &st.compression.warm
	if w.blind {
		return false
	}
	uses := w.countUse(name)
	if uses < warmUses {
		return false
	}
	room := st.warmRoom()
	if uses == hotUses {
		room += st.warmPool() / hotPart
	}
	return length+warmOverhead <= room
}

// keepWarm adds v, replacing any warmValue for the same cell.
func (st *store) keepWarm(v *warmValue) {
	w := &st.compression.warm
	v.lastUse = w.second
	if old := w.find(v.cell); old != nil {
		w.count(old, -1)
		*old = *v
	} else {
		if 2*len(w.all) >= len(w.index) {
			w.index = w.index.doubled()
		}
		w.index.add(cellSlot{v.cell.hash(), int32(len(w.all))})
		w.all = append(w.all, *v)
	}
	w.count(v, 1)
	st.publishWarm()
}

// forgetWarm removes a cell's warmValue, if any, without compressing the value.
func (st *store) forgetWarm(cell cellID) {
	w := &st.compression.warm
	v := w.find(cell)
	if v == nil {
		return
	}
	st.dropped += uint64(len(v.copy))
	w.count(v, -1)
	last := len(w.all) - 1
	w.index.remove(w.found)
	if int(w.found.at) != last {
		*v = w.all[last]
		w.index.remove(cellSlot{v.cell.hash(), int32(last)})
		w.index.add(cellSlot{v.cell.hash(), w.found.at})
	}
	w.all[last] = warmValue{}
	w.all, w.unchecked = w.all[:last], min(w.unchecked, last)
	st.publishWarm()
}

// count adds v to the totals, or subtracts it if sign is -1.
func (w *warmValues) count(v *warmValue, sign int) {
	w.bytes += sign * int(v.bytes)
	w.spared += sign * int(v.spared)
	w.outside += sign * (len(v.copy) + warmOverhead)
	if v.copy == nil {
		w.records += sign
	}
}

// publishWarm updates the shared total. Small changes are deferred to reduce contention between owners.
func (st *store) publishWarm() {
	w := &st.compression.warm
	if more := w.bytes - w.published; max(more, -more)*st.layout.Owners > st.warmPool()/64 {
		w.total.Add(int64(more))
		w.published = w.bytes
	}
}

// everySecond starts an idle check of all warm values, unless the previous check is still in progress.
func (w *warmValues) everySecond() {
	w.second++
	if w.indexRefused && w.second%longIdleLimit == 0 { // make room by dropping indexes that may no longer be read
		w.dropSeekIndexes()
	}
	if w.unchecked == 0 {
		w.unchecked = len(w.all)
	}
	if len(w.all) == 0 {
		w.all, w.index = nil, nil
	}
}

// checkWarm checks the next few warm values, stopping after the first one that it has to cool. It returns the work
// done.
func (st *store) checkWarm() (work int) {
	w, room, pool := &st.compression.warm, st.warmRoom(), st.warmPool()
	full, shrunk := room < pool/16, st.poolOverdrawn()
	for ; w.unchecked > 0 && work < 4*visitWork; work++ {
		w.unchecked--
		v := &w.all[w.unchecked]
		idle := w.second - v.lastUse
		if idle >= longIdleLimit || idle >= shortIdleLimit && (full || !v.reused) || shrunk {
			return work + st.cool(v, item.compressInSlices)
		}
	}
	return work
}

// sparedBytes returns the cell and blob memory that is exempt from maxmemory, because values use it only to stay warm
// or for edit logs.
func (st *store) sparedBytes() int {
	if st.compression == nil {
		return 0
	}
	return st.compression.warm.spared
}
