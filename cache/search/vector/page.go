package vector

import "slices"

// pageDocs is the number of consecutive documents that share a page.
const pageDocs = 256

// blockShape describes how a page's vectors are grouped into allocations. With one allocation per vector, the vectors
// of different shards would be interleaved in memory, and a scan would take three times as long.
type blockShape struct{ dim, vectors int }

// shapeOf returns a shape with as many vectors per block as fit in 24 KiB, but at least one and at most a quarter of a
// page. Common dimensions fill 24 KiB exactly, and the allocator does not round that size up.
func shapeOf(dim int) blockShape { return blockShape{dim, min(max(24<<10/(4*dim), 1), pageDocs/4)} }

// page stores its vectors densely in slots 0 to count-1. A document's index within the page ranges from 0 to
// pageDocs-1.
type page struct {
	shape    blockShape
	count    int
	blocks   [][]float32
	slots    [pageDocs]uint16 // slot+1 for each document index, or 0 if it has no vector
	indexes  [pageDocs]uint8  // document index for each slot
	sketches *sketches        // nil if all searches are exact
}

func (p *page) has(index int) bool { return p.slots[index] != 0 }

// vector returns the vector of a document that has one.
func (p *page) vector(index int) []float32 { return p.at(int(p.slots[index]) - 1) }

func (p *page) at(slot int) []float32 {
	block := int(uint32(slot) / uint32(p.shape.vectors)) // 32-bit division is faster
	return p.blocks[block][(slot-block*p.shape.vectors)*p.shape.dim:][:p.shape.dim]
}

// add allocates a slot for the document with the given index.
func (p *page) add(index int) {
	if p.count%p.shape.vectors == 0 {
		p.blocks = append(p.blocks, make([]float32, min(p.shape.vectors, pageDocs-p.count)*p.shape.dim))
	}
	p.indexes[p.count] = uint8(index)
	p.count++
	p.slots[index] = uint16(p.count)
}

// remove deletes a document's vector by moving the last vector into its slot. It frees the last block if that becomes
// empty.
func (p *page) remove(index int) {
	p.count--
	slot, moved := int(p.slots[index])-1, p.indexes[p.count]
	copy(p.at(slot), p.at(p.count))
	p.indexes[slot], p.slots[moved] = moved, p.slots[index]
	p.slots[index] = 0
	if p.count%p.shape.vectors == 0 {
		p.blocks = slices.Delete(p.blocks, len(p.blocks)-1, len(p.blocks))
	}
}
