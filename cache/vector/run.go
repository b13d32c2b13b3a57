package vector

import (
	"slices"
	"unsafe"
)

// runBytes limits a run, which is an allocation with consecutive blocks of a list. If each block were allocated alone,
// the TLB misses would make a scan take half as long again.
const runBytes = 32 << 10

// spareSlots is the number of free slots that remain after a list drops a block, so that it need not grow again soon.
const spareSlots = lanes / 4

// grow appends an empty block.
func (l *list) grow(dim int) {
	l.blocks = append(l.blocks, nil)
	l.reallocate(len(l.blocks)-1, dim)
	b := l.blocks[len(l.blocks)-1]
	for lane := range b.offset {
		b.offset[lane] = unused
	}
	if l.detailed {
		l.details = append(l.details, newDetails(dim))
	}
}

// shrink drops the last block.
func (l *list) shrink(dim int) {
	last := len(l.blocks) - 1
	if l.blocks = slices.Delete(l.blocks, last, last+1); l.detailed {
		l.details = slices.Delete(l.details, last, last+1)
	}
	l.reallocate(last, dim)
}

// reallocate copies the last run to memory of the right size, after block n has been added or dropped.
func (l *list) reallocate(n, dim int) {
	words := blockBytes(dim) / 4
	blocks := l.blocks[n-n%max(runBytes/blockBytes(dim), 1):]
	run := make([]uint32, len(blocks)*words)
	for i, b := range blocks {
		if b != nil {
			copy(run[i*words:], unsafe.Slice((*uint32)(unsafe.Pointer(b)), words))
		}
		blocks[i] = (*block)(unsafe.Pointer(&run[i*words]))
	}
}
