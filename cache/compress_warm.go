package cache

import (
	"sync/atomic"

	"duva/cache/internal/dictcodec"
)

// Values in repeated use are warm, and commands find them raw:
//
//   - A value or leaf that is read repeatedly keeps its decoded copy. So a read changes no record.
//   - A value that is written stays raw, and is compressed when it cools: see compress_edits.go.
//
// The memory that this adds does not count towards maxmemory, so it causes neither an eviction nor an OOM error.
// Instead, all owners share a pool, which the two exceptions below can exceed by a half in all: see compress_pool.go.
// Beyond the pool, a read keeps no copy, and an edit cools other values.
const (
	ownPart      = 4   // of the pool, which is divided among the owners, so that each can keep its last edits
	hotPart      = 4   // of the pool, which hot values may add
	warmOverhead = 128 // bytes of a warmValue and its place in the index
	shortestCopy = 192 // a shorter value is decoded as fast as its copy is found

	// Numbers of recent uses.
	warmUses = 2
	hotUses  = 1<<useBits - 1

	// Seconds without a use after which a value cools. The short time holds after a single edit, and
	// while the pool is full.
	shortWarmth = 2
	longWarmth  = 10
)

// cellID is the ref of a cell. Its upper half is the id of the annex, or 0.
type cellID uint64

// warmValue describes a compressed cell with a copy, or else a raw record.
type warmValue struct {
	cell    cellID
	copy    []byte // never changes, so replies and cuts may keep it
	lastUse uint32 // warmValues.second
	reused  bool
	marked  bool  // it has been used since limitEdits last passed it
	bytes   int32 // that it takes of the pool

	// Only for a raw record.
	spared         int32 // the part of its memory that does not count
	length, memory int32 // of the value and the record when they were compressed; 0: they were not
	dictionary     *dictcodec.Dictionary
}

// warmValues has the warm values of a store.
type warmValues struct {
	all   []warmValue
	index cellIndex
	found cellSlot // of the last result of find

	bytes, spared int // sums
	outside       int // bytes of the copies and seekIndexes, and the overhead
	records       int // number of values without a copy

	seekIndexes  map[cellID]dictcodec.Index // see allowancePart
	indexBytes   int                        // of them all
	indexRefused bool                       // one has found no room
	noteBytes    int                        // the part of spared that is the sum of grownForNotes

	total     *atomic.Int64 // about the bytes of all owners
	published int           // the store's part of total
	pool      int           // see LimitWarmValues; 0: it has not been called

	second    uint32
	unchecked int  // the values below this index are still to be checked in this second
	blind     bool // values are decoded for no client, so that is no use

	// uses has a tag and a count for the cold values that were used last. A collision makes a value begin anew.
	uses *[1 << usesBits]uint16
}

const (
	usesBits = 13
	useBits  = 4
)

// countUse returns the number of recent uses of a cold value, including this one. name need not be unique.
func (w *warmValues) countUse(name uint32) int {
	if w.uses == nil {
		w.uses = new([1 << usesBits]uint16)
	}
	// The hash changes with time, which ends old counts and parts values that collide.
	h := mix(uint64(name)^stateSalt, uint64(w.second/longWarmth+1)*stateSalt)
	counter, tag := &w.uses[h>>(64-usesBits)], uint16(h)&^hotUses
	if *counter&^hotUses != tag {
		*counter = tag
	}
	if *counter&hotUses < hotUses {
		*counter++
	}
	return int(*counter & hotUses)
}

// find returns the warm value of a cell, or nil. It is valid until a value is added or forgotten.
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

// moved follows a cell that the slabs have moved.
func (w *warmValues) moved(from, to cellID) {
	w.moveSeekIndex(from, to)
	if v := w.find(from); v != nil {
		w.index.remove(w.found)
		w.index.add(cellSlot{to.hash(), w.found.at})
		v.cell = to
	}
}

// ownWarmBytes returns the bytes that a store may keep in a full pool.
func (st *store) ownWarmBytes() int { return st.warmPool() / ownPart / st.layout.Owners }

// warmRoom returns the free bytes of the pool, which may be negative.
func (st *store) warmRoom() int {
	w := &st.compression.warm
	return st.warmPool() - int(w.total.Load()) - (w.bytes - w.published)
}

// warms counts a use of a cold value, and reports whether it is to become warm.
func (st *store) warms(name uint32, length int) bool {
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

// keepWarm adds a value, or replaces that of the same cell.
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

// forgetWarm removes the warm value of a cell, if there is one. It compresses nothing.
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

// count adds a value to the sums, or subtracts it if the sign is -1.
func (w *warmValues) count(v *warmValue, sign int) {
	w.bytes += sign * int(v.bytes)
	w.spared += sign * int(v.spared)
	w.outside += sign * (len(v.copy) + warmOverhead)
	if v.copy == nil {
		w.records += sign
	}
}

// publishWarm updates the total. Small changes wait, because all owners write to it.
func (st *store) publishWarm() {
	w := &st.compression.warm
	if more := w.bytes - w.published; max(more, -more)*st.layout.Owners > st.warmPool()/64 {
		w.total.Add(int64(more))
		w.published = w.bytes
	}
}

// everySecond begins a check of all values, unless the last one is still under way.
func (w *warmValues) everySecond() {
	w.second++
	if w.indexRefused && w.second%longWarmth == 0 { // those that nobody reads any more have to give way
		w.dropSeekIndexes()
	}
	if w.unchecked == 0 {
		w.unchecked = len(w.all)
	}
	if len(w.all) == 0 {
		w.all, w.index = nil, nil
	}
}

// checkWarm checks the next few values until one has to cool, and returns the work.
func (st *store) checkWarm() (work int) {
	w, room, pool := &st.compression.warm, st.warmRoom(), st.warmPool()
	full, shrunk := room < pool/16, st.poolOverdrawn()
	for ; w.unchecked > 0 && work < 4*visitWork; work++ {
		w.unchecked--
		v := &w.all[w.unchecked]
		idle := w.second - v.lastUse
		if idle >= longWarmth || idle >= shortWarmth && (full || !v.reused) || shrunk {
			return work + st.cool(v, item.compressInSlices)
		}
	}
	return work
}

// sparedBytes returns the part of the cells and blobs that values take only because they are warm, or have notes.
func (st *store) sparedBytes() int {
	if st.compression == nil {
		return 0
	}
	return st.compression.warm.spared
}
