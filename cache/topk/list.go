package topk

import (
	"bytes"
	"encoding/binary"
	"math"

	"duva/cache/internal/murmur"
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

var le = binary.LittleEndian

const (
	headerBytes = 28
	cellBytes   = 8
	entryBytes  = 16

	countField = 4 // offset of the count in a cell or an entry
)

// header is the first part of a value.
type header struct {
	k, width, depth uint32
	free            uint32 // offset of the spare room after the names
	live            uint32 // total length of the names that entries refer to
	decay           float64
}

// newHeader returns the header of an empty list, or false if a dimension is 0 or the list is too large to store.
func newHeader(k, width, depth uint64, decay float64) (header, bool) {
	const most = module.MaxBytes
	h := header{k: uint32(k), width: uint32(width), depth: uint32(depth), decay: decay}
	if min(k, width, depth) == 0 || max(k, width, depth) > most {
		return h, false
	}
	names := headerBytes + width*depth*cellBytes + k*(entryBytes+1)
	h.free = uint32(names)
	return h, names <= most
}

func validDecay(decay float64) bool { return decay > 0 && decay <= 1 }

func (h *header) appendTo(b []byte) []byte {
	for _, n := range [...]uint32{h.k, h.width, h.depth, h.free, h.live} {
		b = le.AppendUint32(b, n)
	}
	return le.AppendUint64(b, math.Float64bits(h.decay))
}

func (h *header) decode(b []byte) {
	h.k, h.width, h.depth = le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:])
	h.free, h.live, h.decay = le.Uint32(b[12:]), le.Uint32(b[16:]), math.Float64frombits(le.Uint64(b[20:]))
}

func (h *header) table() sketch.Table {
	return sketch.Table{Start: headerBytes, CellBytes: cellBytes, Width: h.width, Depth: h.depth}
}

// entryAt, tagAt and namesAt return offsets in the value.
func (h *header) entryAt(i int) int {
	return headerBytes + cellBytes*int(h.width*h.depth) + entryBytes*i
}
func (h *header) tagAt(i int) int { return h.entryAt(int(h.k)) + i }
func (h *header) namesAt() int    { return h.tagAt(int(h.k)) }

// entry is an element of the heap.
type entry struct {
	fingerprint, count uint32
	start, length      uint32 // of the name; start is 0 if the entry is unused
}

func (e entry) used() bool { return e.start != 0 }

func (e entry) tag() byte {
	if !e.used() {
		return 0
	}
	return tagOf(e.fingerprint)
}

func (e entry) appendTo(b []byte) []byte {
	b = le.AppendUint32(le.AppendUint32(b, e.fingerprint), e.count)
	return le.AppendUint32(le.AppendUint32(b, e.start), e.length)
}

func decodeEntry(b []byte) entry {
	return entry{le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:]), le.Uint32(b[12:])}
}

func fingerprintOf(item []byte) uint32 { return murmur.Sum32(item, 1919) }

func tagOf(fingerprint uint32) byte { return max(byte(fingerprint), 1) }

// list is a Top-K list that a command has opened.
type list struct {
	sketch.View
	header
}

func (l *list) init(c *module.Call, v module.Value) {
	l.View = sketch.ViewOf(c, v)
	l.decode(l.Slice(0, headerBytes))
}

// open opens the list at the call's key, or replies with an error.
func (l *list) open(c *module.Call) bool {
	v, ok := sketch.Existing(c, 0, Type, errNoKey)
	if ok {
		l.init(c, v)
	}
	return ok
}

func (l *list) entry(i int) entry    { return decodeEntry(l.Slice(l.entryAt(i), entryBytes)) }
func (l *list) countOf(i int) uint32 { return l.Uint32(l.entryAt(i) + countField) }
func (l *list) name(e entry) []byte  { return l.Slice(int(e.start), int(e.length)) }

func (l *list) setEntry(i int, e entry) {
	l.Write(l.entryAt(i), e.appendTo(make([]byte, 0, entryBytes)))
	l.Write(l.tagAt(i), []byte{e.tag()})
}

// searchWork is the work of find.
func (l *list) searchWork() int { return int(l.k) / 1024 }

// work estimates the work of looking up every step-th argument.
func (l *list) work(args [][]byte, step int) int64 {
	return sketch.HashWorkOf(args, step)*int64(l.depth+1) + int64(len(args)/step)*int64(l.searchWork())
}

// find returns the position of an item in the heap, or -1.
func (l *list) find(item []byte, fingerprint uint32) int {
	l.Spend(sketch.HashWork(item) + l.searchWork())
	for i := 0; i < int(l.k); {
		tags := l.Run(l.tagAt(i), int(l.k)-i)
		skipped := bytes.IndexByte(tags, tagOf(fingerprint))
		if skipped < 0 {
			i += len(tags)
			continue
		}
		i += skipped
		if e := l.entry(i); e.fingerprint == fingerprint && bytes.Equal(l.name(e), item) {
			return i
		}
		i++
	}
	return -1
}

// sink stores e at position i, or further down if it is too large for that. With equal counts, e takes the first step
// down but no others. That decides which item is expelled next, so it must be as in RedisBloom.
func (l *list) sink(i int, e entry) {
	for first := true; 2*i+1 < int(l.k); first = false {
		child := 2*i + 1
		if child+1 < int(l.k) && l.countOf(child+1) < l.countOf(child) {
			child++
		}
		next := l.entry(child)
		if next.count > e.count || next.count == e.count && !first {
			break
		}
		l.setEntry(i, next)
		i = child
	}
	l.setEntry(i, e)
}

// estimate returns the highest count among an item's cells. For an item in the heap, counts below that of the root are
// out of date and are ignored.
func (l *list) estimate(item []byte) (highest uint32) {
	fingerprint := fingerprintOf(item)
	for at := range l.Cells(l.table(), item) {
		if cell := l.Slice(at, cellBytes); le.Uint32(cell) == fingerprint {
			highest = max(highest, le.Uint32(cell[countField:]))
		}
	}
	if highest < l.countOf(0) && l.find(item, fingerprint) >= 0 {
		return 0
	}
	return highest
}

// count adds n to an item's cells, and returns the highest count among those that the item owns afterwards.
func (l *list) count(item []byte, fingerprint, n uint32, d *dice) (highest uint32) {
	for at := range l.Cells(l.table(), item) {
		cell := l.Slice(at, cellBytes)
		owner, count := le.Uint32(cell), le.Uint32(cell[countField:])
		switch {
		case count == 0:
			owner, count = fingerprint, n
		case owner == fingerprint:
			count += min(n, math.MaxUint32-count)
		default:
			var left uint32
			if count, left = d.wear(count, n, l.decay); count == 0 {
				owner, count = fingerprint, left
			}
		}
		if owner == fingerprint {
			l.PutUint32(at, owner)
			highest = max(highest, count)
		}
		l.PutUint32(at+countField, count)
		l.Spend(d.work())
	}
	return highest
}

// add counts an item n times, and replies with the item that it expels from the heap, or nil.
func (l *list) add(c *module.Call, item []byte, n uint32, d *dice) {
	fingerprint := fingerprintOf(item)
	estimate := l.count(item, fingerprint, n, d)
	if estimate < l.countOf(0) {
		c.Reply.Null()
		return
	}
	if i := l.find(item, fingerprint); i >= 0 {
		e := l.entry(i)
		e.count = estimate
		l.sink(i, e)
		c.Reply.Null()
		return
	}
	root := l.entry(0)
	if root.used() {
		c.Reply.Bulk(l.name(root))
	} else {
		c.Reply.Null()
	}
	l.sink(0, entry{fingerprint, estimate, l.replaceName(c, root, item), uint32(len(item))})
}
