package cache

import (
	"encoding/binary"

	"duva/cache/internal/slab"
	"duva/cache/stream"
	"duva/cache/types"
)

// containers is the memory of a store for large containers: lists, hashes and others whose elements do not fit into their
// record. It implements types.Memory. A block lies in a cell of the slabs:
//
//	+------------+-----------------------+=======+
//	| number (4) | blockMark | bytes (4) | block |
//	+------------+-----------------------+=======+
//	               where a record has the length of its value, which is never so large
//
// A block that is too large for a cell is a blob. Its cell has no bytes, but the number of the blob.
// For a compressed leaf see compress_blocks.go.
//
// After FLUSHALL the store gets other containers, and the views of the old ones keep the old memory: see store.retire.
type containers struct {
	*types.Store
	st    *store
	cells refPool // by number of the block, - 1
	run   []byte  // the value that a command changes: see Space.openWrite
	none  [8]byte // the value of a container that does not exist
	views int     // number of views that have not been released

	annexes annexes
	annex   *annex // nil unless these are the blocks of an annex
	leaves  compressedCells

	remainders []*Remainder // of long replies
	job        *Job         // whose slice runs; nil: no job runs

	element []byte // see hold
	streams stream.Memory
	mapCall *mapCall // reused by the calls of mapTypes; may be nil
	ranks   []uint32 // scratch memory of LREM

	prefix  []byte // see leafCompressor.Prefix
	decoded int    // bytes that have been read from compressed leaves; tests measure work by it
}

const (
	blockHeader = 8
	blockMark   = 1 << 31
	blockTried  = 1 << 28   // beside blockMark in a raw block: it has not shrunk enough
	keptRun     = 256 << 10 // a longer buffer for a value or an element is dropped after its use
	keptRanks   = 16 << 10
)

func newContainers(st *store) *containers {
	m := &containers{st: st, streams: stream.NewMemory()}
	m.Store = types.NewStore(m, elementHash, func(b []byte) uint32 { return uint32(hash(b, st.indexKey)) })
	m.ReuseDigits()
	m.annexes.home = m
	if st.layout.Owners > 1 {
		m.UseAnnexes(&m.annexes, annexBytes)
	}
	return m
}

// SetIndexKey sets the key of the hash by which large sorted sets find their members, and which orders ZSCAN,
// and SCAN in scripts from a log. At first it is Layout.HashKey. Replicas with the same key accept the cursors of each
// other. The Space must have no items.
func (s *Space) SetIndexKey(key [2]uint64) {
	for _, st := range s.stores {
		st.indexKey = key
	}
}

// elementHash gives the order of large hashes and sets. Snapshots hold it, and replicas with different versions of the
// program must agree, so it never changes.
func elementHash(b []byte) uint32 { return uint32(hash(b, [2]uint64{})) }

// Alloc implements types.Memory.
func (m *containers) Alloc(n int) uint32 {
	block := m.cells.take() + 1
	m.place(block, n)
	return block
}

// place gives a block a new cell, whose content is undefined.
func (m *containers) place(block uint32, n int) {
	large := blockHeader+n > slab.MaxCell
	size := n
	if large {
		size = 4
	}
	r := m.st.slabs.Alloc(blockHeader + size)
	cell := m.st.slabs.At(r)
	binary.LittleEndian.PutUint32(cell, block)
	if large {
		binary.LittleEndian.PutUint32(cell[4:], blockMark)
		binary.LittleEndian.PutUint32(cell[blockHeader:], m.st.newBlob(m.st.makeBlob(n)))
	} else {
		binary.LittleEndian.PutUint32(cell[4:], uint32(blockMark|slab.CellFor(blockHeader+n)-blockHeader))
	}
	*m.cells.at(block - 1) = r
}

// At implements types.Memory.
func (m *containers) At(block uint32) []byte {
	cell := m.st.slabs.At(*m.cells.at(block - 1))
	n := binary.LittleEndian.Uint32(cell[4:8]) &^ (blockMark | blockTried)
	if n > 0 && n < isCompressed {
		return cell[blockHeader : blockHeader+n]
	}
	if n != 0 {
		return m.decode(block)
	}
	return m.st.blobs.at(binary.LittleEndian.Uint32(cell[blockHeader:])).b
}

// Resize implements types.Memory. The old cell keeps its content until the end of the command.
func (m *containers) Resize(block uint32, n int) {
	old, r := m.At(block), *m.cells.at(block - 1)
	if large := blockHeader+n > slab.MaxCell; large && len(old) == n || !large && len(old) == slab.CellFor(blockHeader+n)-blockHeader {
		return
	}
	m.place(block, n)
	copy(m.At(block), old)
	m.release(r)
}

// Free implements types.Memory.
func (m *containers) Free(block uint32) {
	m.release(*m.cells.at(block - 1))
	m.cells.give(block - 1)
}

// Swap implements types.Memory.
func (m *containers) Swap(a, b uint32) {
	x, y := m.cells.at(a-1), m.cells.at(b-1)
	*x, *y = *y, *x
	binary.LittleEndian.PutUint32(m.st.slabs.At(*x), a)
	binary.LittleEndian.PutUint32(m.st.slabs.At(*y), b)
}

func (m *containers) release(r ref) {
	cell := m.st.slabs.At(r)
	if vlen := binary.LittleEndian.Uint32(cell[4:]); vlen&isCompressed != 0 {
		m.releaseCompressed(r, vlen)
	} else if vlen&^blockTried == blockMark {
		m.st.freeBlob(binary.LittleEndian.Uint32(cell[blockHeader:]))
	}
	m.st.slabs.Release(r)
}

// moved updates the place of a block whose cell was moved by the slabs. It returns false if the cell has a record.
func (m *containers) moved(to ref) bool {
	cell := m.st.slabs.At(to)
	if binary.LittleEndian.Uint32(cell[4:])&blockMark == 0 {
		return false
	}
	*m.cells.at(binary.LittleEndian.Uint32(cell) - 1) = to
	return true
}

// begin returns a container that a command may change. Its value is a copy, because it may grow.
func (m *containers) begin(value []byte) (v types.Container) {
	m.beginIn(&v, value)
	return v
}

// beginIn is begin without a copy of the result.
func (m *containers) beginIn(v *types.Container, value []byte) {
	if cap(m.run) > keptRun || m.Pause != nil { // a job keeps the value for longer than this call
		m.run = nil
	}
	m.run = append(m.run[:0], value...)
	m.OpenIn(v, m.run)
	if m.Pause != nil {
		m.run = nil
	}
}

// end returns the new value of a container from begin. It is valid until the next begin.
func (m *containers) end(v *types.Container) []byte {
	m.st.ceilings.noteLength(v.Len())
	m.run = v.Settle()
	if z := m.st.compression; z != nil {
		z.changes.Changes = v.Changes()
	}
	return m.run
}

// hold returns a copy of an element that is to be moved. It is valid until the next call.
func (m *containers) hold(e []byte) []byte {
	if cap(m.element) > keptRun {
		m.element = nil
	}
	m.element = append(m.element[:0], e...)
	return m.element
}

// discard deletes the elements of a value that is being deleted or replaced. Their memory is freed later, in slices.
func (m *containers) discard(value []byte) {
	if v := m.Open(value); v.Large() {
		v.Clear()
	}
}

// view returns a large container as it is now. value is the stored one, in which the store notes the view.
func (m *containers) view(value []byte) types.Container {
	v := m.Open(value)
	return m.pin(&v)
}

// pin is view for an open container.
func (m *containers) pin(v *types.Container) types.Container {
	view := v.Pin()
	v.Value()
	m.views++
	return view
}

// leave releases a view.
func (m *containers) leave(view *types.Container) {
	view.Release()
	m.views--
}
