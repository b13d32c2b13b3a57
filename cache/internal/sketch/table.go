package sketch

import (
	"iter"

	"duva/cache/internal/murmur"
	"duva/cache/internal/prefetch"
)

// Table describes a part of a value that holds cells, row after row. An item has one cell in each row. Its column is
// the item's MurmurHash2 with the row's number as the seed, modulo the width.
type Table struct {
	Start, CellBytes int
	Width, Depth     uint32
}

// rowsAtOnce is the number of rows whose cache misses overlap.
const rowsAtOnce = 8

// Cells yields the offsets of an item's cells, and reports the work of accessing them.
func (w *View) Cells(t Table, item []byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		var offsets [rowsAtOnce]int
		for row := uint32(0); row < t.Depth; row += rowsAtOnce {
			for _, at := range w.locate(t, item, row, &offsets) {
				if !yield(at) {
					return
				}
			}
		}
	}
}

// locate returns the offsets of an item's cells in some rows, starting with the given one.
func (w *View) locate(t Table, item []byte, row uint32, offsets *[rowsAtOnce]int) []int {
	rows := min(t.Depth-row, rowsAtOnce)
	w.Spend(int(rows) * HashWork(item))
	var hashes [rowsAtOnce]uint32
	murmur.Sum32s(hashes[:rows], item, row)
	for i, hash := range hashes[:rows] {
		offsets[i] = t.Start + t.CellBytes*int((row+uint32(i))*t.Width+hash%t.Width)
		w.Prefetch(offsets[i])
	}
	return offsets[:rows]
}

// Prefetch starts to load the byte at an offset into the CPU's cache.
func (w *View) Prefetch(at int) {
	if at < len(w.head) {
		prefetch.Value(&w.head[at])
	}
}
