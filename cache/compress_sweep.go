package cache

import (
	"bytes"

	"duva/cache/internal/dense"
)

// compressionSweep visits all items of a store after its plan has changed, and gives each its new dictionary.
type compressionSweep struct {
	runs  bool
	next  uint64 // counts the places of all pages
	moves uint64 // splits and merges of pages when it began
	again bool   // it is the second pass, for the items that have moved to visited pages
}

// The work of a slice, in bytes of values, takes about 0.2 ms.
const (
	compressionSlice = 12 << 10
	visitWork        = 16 // to look at an item
)

func (st *store) beginCompressionSweep(again bool) {
	st.compression.sweep = compressionSweep{runs: true, moves: st.splits + st.merges, again: again}
}

// Compress compresses a slice of the values that wait for it. It reports whether that has freed memory or is about
// to, and whether more values wait. The Space must have a single owner.
func (s *Space) Compress() (freed, more bool) {
	st := s.stores[0]
	z := st.compression
	if z == nil || !z.waits() {
		return false, false
	}
	before := st.itemBytes()
	for work := 0; work < compressionSlice && z.waits(); work += visitWork {
		switch {
		case z.long != nil:
			work += st.continueLong()
		case z.hasStaleEdit():
			work += z.compressEdit(item.compressInSlices)
		default:
			work += st.sweepPlace()
		}
		st.endDecoding()
	}
	st.settleCells()
	st.recycle()
	return st.itemBytes() < before || z.long != nil, z.waits()
}

func (z *compression) hasStaleEdit() bool { return len(z.edits.list) > 0 && !z.edits.list[0].fresh }

func (z *compression) waits() bool { return z.sweep.runs || z.long != nil || z.hasStaleEdit() }

// longValue is a copy of a value whose compression takes several slices.
type longValue struct {
	itemName
	dense.Job
}

// compressInSlices is compressWith, but it leaves a long value to the next slices.
func (it item) compressInSlices(d *dense.Dictionary) {
	st := it.d.st
	if it.length() <= 2*compressionSlice {
		it.compressWith(d)
	} else if value, most := it.beginCompression(d); value != nil {
		name := itemName{it.s.hash, it.d, bytes.Clone(it.key())}
		st.compression.long = &longValue{name, dense.Job{Dictionary: d, Value: bytes.Clone(value), Most: most}}
		st.dropped += uint64(len(value))
	}
}

// continueLong takes the long value one slice further, and returns that work.
func (st *store) continueLong() (work int) {
	z, v := st.compression, st.compression.long
	if compressed, done := z.encoder.Continue(&v.Job, compressionSlice); done {
		z.long = nil
		// A command may have replaced or edited the value meanwhile.
		if it, _, ok := v.find(); ok && compressed != nil && it.length() == len(v.Value) &&
			bytes.Equal(st.value(it.s), v.Value) {
			it.storeCompressed(v.Dictionary, compressed, len(v.Value))
		}
	}
	return compressionSlice
}

// sweepPlace takes the sweep one place further, and returns the length of the value that it has worked on.
func (st *store) sweepPlace() (bytes int) {
	z := st.compression
	pn, i := uint32(z.sweep.next/pagePlaces), uint32(z.sweep.next%pagePlaces)
	switch {
	case pn >= st.pageEnd && !z.sweep.again && z.sweep.moves != st.splits+st.merges:
		st.beginCompressionSweep(true)
	case pn >= st.pageEnd:
		z.sweep, z.learning.changed, st.sparse = compressionSweep{}, true, true
	case !st.hasItems(pn):
		z.sweep.next += uint64(pagePlaces - i)
	default:
		if z.sweep.next++; st.pages.at(pn).used(i) {
			return st.owner(pn).item(pn, i).recompress()
		}
	}
	return 0
}

// hasItems reports whether a page belongs to a database, and has not been flushed.
func (st *store) hasItems(pn uint32) bool { return st.pages.inUse(pn) && st.owner(pn).shard != nil }

// recompress follows the present plan for an item, and returns the length of its value if that was work.
func (it item) recompress() (bytes int) {
	form, ok := it.form()
	if !ok || it.patchwork() {
		return 0
	}
	plan := it.d.st.compression.plan
	has, wanted := it.dictionary(), plan.For(form, it.key())
	if plan.Retires(has) {
		it.expand()
	} else if wanted == has || wanted == nil {
		return 0
	}
	it.compressInSlices(wanted)
	return min(it.length(), longestCompressed)
}

// tendCompression is the part of the periodic sweep.
func (st *store) tendCompression(now Millis) {
	z := st.compression
	if z == nil {
		return
	}
	st.endDecoding()
	if second := now / 1000; second != z.learning.second {
		z.learning.everySecond(st, second)
		for i := range z.edits.list {
			z.edits.list[i].fresh = false
		}
	}
}
