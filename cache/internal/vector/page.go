package vector

import "slices"

// pageDocs is the number of consecutive documents that share a page.
const pageDocs = 256

// blockShape divides the vectors of a page into allocations. With one for each vector, those of different shards alternate in
// memory, and a scan takes three times as long.
type blockShape struct{ dim, vectors int }

// shapeOf returns blocks of about 24 KiB, a size that the usual dimensions fill and that the allocator does not round.
func shapeOf(dim int) blockShape { return blockShape{dim, min(max(24<<10/(4*dim), 1), pageDocs/4)} }

// page holds its vectors in the slots from 0 to count-1, without gaps. Its documents have the indexes from 0 to pageDocs-1.
type page struct {
	shape    blockShape
	count    int
	blocks   [][]float32
	slots    [pageDocs]uint16 // by index: 1 plus the slot, or 0 for a document without a vector
	indexes  [pageDocs]uint8  // by slot
	sketches *sketches        // nil if all searches are exact
}

func (p *page) has(index int) bool { return p.slots[index] != 0 }

// vector returns the vector of a document that has one.
func (p *page) vector(index int) []float32 { return p.at(int(p.slots[index]) - 1) }

func (p *page) at(slot int) []float32 {
	block := int(uint32(slot) / uint32(p.shape.vectors)) // a division of 32 bits is faster
	return p.blocks[block][(slot-block*p.shape.vectors)*p.shape.dim:][:p.shape.dim]
}

// add gives a document a slot.
func (p *page) add(index int) {
	if p.count%p.shape.vectors == 0 {
		p.blocks = append(p.blocks, make([]float32, min(p.shape.vectors, pageDocs-p.count)*p.shape.dim))
	}
	p.indexes[p.count] = uint8(index)
	p.count++
	p.slots[index] = uint16(p.count)
}

// remove moves the last vector into the slot of a document, and frees the last block if it has become empty.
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
