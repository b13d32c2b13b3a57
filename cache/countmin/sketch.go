package countmin

import (
	"encoding/binary"
	"math"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

var le = binary.LittleEndian

const (
	headerBytes  = 16
	counterBytes = 4
	maxCounters  = (module.MaxBytes - headerBytes) / counterBytes
)

// shape holds the dimensions of a sketch.
type shape struct{ width, depth uint32 }

// shapeOf returns false if the sketch would be empty or too large to store.
func shapeOf(width, depth uint64) (shape, bool) {
	return shape{uint32(width), uint32(depth)}, width > 0 && depth > 0 && width <= maxCounters/depth
}

func (s shape) counters() int { return int(s.width) * int(s.depth) }

// length returns the length of the value.
func (s shape) length() int { return headerBytes + counterBytes*s.counters() }

func (s shape) layout() sketch.Table {
	return sketch.Table{Start: headerBytes, CellBytes: counterBytes, Width: s.width, Depth: s.depth}
}

// header is the first part of a value.
type header struct {
	shape
	total int64 // the sum of all increments, which stops at math.MaxInt64
}

func (h header) appendTo(b []byte) []byte {
	return le.AppendUint64(le.AppendUint32(le.AppendUint32(b, h.width), h.depth), uint64(h.total))
}

func decodeHeader(b []byte) header {
	return header{shape{le.Uint32(b), le.Uint32(b[4:])}, int64(le.Uint64(b[8:]))}
}

// table is a sketch that a command has opened.
type table struct {
	sketch.View
	header
}

// open opens the sketch at a key, or replies with an error.
func (t *table) open(c *module.Call, key int) bool {
	v, ok := sketch.Existing(c, key, Type, errNoKey)
	if ok {
		t.View = sketch.ViewOf(c, v)
		t.header = decodeHeader(t.Slice(0, headerBytes))
	}
	return ok
}

// count returns an item's estimated count.
func (t *table) count(item []byte) uint32 {
	lowest := uint32(math.MaxUint32)
	for at := range t.Cells(t.layout(), item) {
		lowest = min(lowest, t.Uint32(at))
	}
	return lowest
}

// add increments an item, and returns its estimated count. Counters stop at math.MaxUint32. The caller stores the
// header.
func (t *table) add(item []byte, n int64) uint32 {
	lowest := uint32(math.MaxUint32)
	for at := range t.Cells(t.layout(), item) {
		sum := uint32(min(uint64(t.Uint32(at))+uint64(n), math.MaxUint32))
		t.PutUint32(at, sum)
		lowest = min(lowest, sum)
	}
	t.total += min(n, math.MaxInt64-t.total)
	return lowest
}
