package vectorset

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"duva/cache/module"
	"duva/cache/types"
	"duva/cache/vectorset/graph"
)

// Redis's form of a set has these fields, where U is a number and S a string:
//
//	U dimensions, U elements, U quantization + 256 x M, U flags
//	U input dimensions, S matrix                                    only with hasProjection
//	for each element:
//	    S name, S attributes (only with hasAttributes), S components, U number of the fields that follow
//	    U node ID, U highest level
//	    for each level from 0: U links, U capacity, and a U for each linked ID
//	    U range in the high half, and norm in the low half
//
// Redis itself adds each level's worst link, and says so in the upper bits of the highest level. It computes those links
// if they are missing.
const (
	hasProjection = 1 << iota
	hasAttributes
)

// save writes the elements in the order of their names, so that the fields depend only on the contents.
func save(w *module.MapWriter, m *types.Map) {
	s := open(m)
	g := graph.Build(s.count, s.dim, func(rank int, dst []float32) {
		_, slot := s.at(rank)
		s.direction(dst, s.record(slot))
	}, w.Pause)

	w.Uint(uint64(s.dim))
	w.Uint(uint64(s.count))
	w.Uint(uint64(s.quantization) | uint64(s.hnswM)<<8)
	w.Uint(uint64(hasProjection*min(s.inputDim, 1) | hasAttributes*min(s.attributed, 1)))
	if s.inputDim > 0 {
		w.Uint(uint64(s.inputDim))
		w.Bytes(s.matrix(w.Pause))
	}
	out := nodeWriter{graph: g, hnswM: s.hnswM}
	for rank := range s.count {
		_, slot := s.at(rank)
		name, attributes := s.element(slot)
		r := s.record(slot)
		if w.Bytes(name); s.attributed > 0 {
			w.Bytes(attributes)
		}
		w.Bytes(r.components())
		out.write(w, rank, r.scales())
		w.Pause(3*lookupWork + len(out.fields)/2 + (len(name)+len(attributes)+len(r))/bytesPerWork)
	}
}

// slowSave reports whether the graph would take more than about a second.
func slowSave(m *types.Map) bool { return open(m).count > 20_000 }

// saveBytes counts the graph, and the projection's matrix before and after encoding.
func saveBytes(m *types.Map) int {
	s := open(m)
	return graph.BuildBytes(s.count, s.dim) + 3*4*s.dim*s.inputDim
}

// nodeWriter writes the numbers that follow an element's components.
type nodeWriter struct {
	graph  *graph.Graph
	hnswM  int
	links  []uint32
	fields []uint64
}

func (n *nodeWriter) write(w *module.MapWriter, node int, scales uint64) {
	top := n.graph.Level(node)
	n.fields = append(n.fields[:0], uint64(node+1), uint64(top)) // IDs start at 1
	for level, capacity := 0, 2*n.hnswM; level <= top; level, capacity = level+1, n.hnswM {
		n.links = n.graph.Links(n.links, node, level)
		n.fields = append(n.fields, uint64(len(n.links)), uint64(max(len(n.links), capacity)))
		for _, other := range n.links {
			n.fields = append(n.fields, uint64(other)+1)
		}
	}
	w.Uint(uint64(len(n.fields) + 1))
	for _, field := range n.fields {
		w.Uint(field)
	}
	w.Uint(scales)
}

// matrix returns the rows of the set's projection.
func (s *set) matrix(pause module.Pause) []byte {
	size := 4 * s.inputDim
	all := make([]byte, s.dim*size)
	for i := range s.dim {
		if row := all[i*size:][:size]; s.ownMatrix {
			copy(row, s.storedRow(i))
		} else {
			s.standardRow(floats(row), i)
		}
		pause(1 + s.inputDim/32)
	}
	return all
}

// validate checks the fields that describe the set as a whole.
func (h *header) validate() error {
	switch {
	case h.dim < 1 || h.dim > maxDim:
		return fmt.Errorf("its vectors have %d dimensions; want 1 to %d", h.dim, maxDim)
	case h.count < 1 || h.count > maxElements:
		return fmt.Errorf("it has %d elements; want 1 to %d", h.count, maxElements)
	case h.quantization > oneBit:
		return fmt.Errorf("its quantization %d is unknown", h.quantization)
	case h.hnswM < minM || h.hnswM > maxM:
		return fmt.Errorf("its M is %d; want %d to %d", h.hnswM, minM, maxM)
	case h.inputDim == 0 && !h.ownMatrix:
	case h.inputDim < h.dim || h.inputDim > maxDim || h.dim*h.inputDim > maxMatrix:
		return fmt.Errorf("its projection from %d to %d dimensions is invalid or too large", h.inputDim, h.dim)
	}
	return nil
}

// loader converts a set from Redis's form. The slots follow the order of the fields, and the graph is ignored.
type loader struct {
	header
	b     module.Builder
	r     *module.Reader
	flags uint64

	name, entry []byte
	page        []byte // the records that have not been added yet
}

func load(b module.Builder, r *module.Reader) error {
	if r.Version != 0 {
		return errors.New("this version is unknown")
	}
	l := loader{b: b, r: r}
	if err := l.readHeader(); err != nil {
		return err
	}
	for slot := 0; slot < l.count && !r.Failed(); slot++ {
		if err := l.readElement(slot); err != nil {
			return err
		}
	}
	head := l.marshal()
	b.SetHead(head[:])
	return nil
}

// number reads a number, and limits it so that it can't overflow.
func (l *loader) number() int { return int(min(l.r.Uint(), math.MaxInt32)) }

func (l *loader) pause(work int) {
	if l.r.Pause != nil {
		l.r.Pause(work)
	}
}

func (l *loader) readHeader() error {
	l.dim, l.count = l.number(), l.number()
	settings := l.number()
	if l.quantization, l.hnswM = quantization(settings), settings>>8; l.hnswM == 0 {
		l.hnswM = defaultM // early versions of Redis had no option M
	}
	if l.flags = l.r.Uint(); l.flags > hasProjection|hasAttributes {
		return fmt.Errorf("its flags %#x are unknown", l.flags)
	}
	if l.flags&hasProjection == 0 {
		return l.validate()
	}
	l.inputDim, l.ownMatrix = l.number(), true
	if err := l.validate(); err != nil {
		return err
	}
	return l.readMatrix()
}

// readMatrix stores the projection, unless it is the standard one. Early versions of Redis used a random matrix.
func (l *loader) readMatrix() error {
	matrix, size := l.r.Bytes(), 4*l.inputDim
	if len(matrix) != l.dim*size {
		return errors.New("its projection has the wrong size")
	}
	standard := make([]float32, l.inputDim)
	l.ownMatrix = false
	for i := 0; i < l.dim && !l.ownMatrix; i++ {
		l.standardRow(standard, i)
		l.ownMatrix = !slices.Equal(standard, floats(matrix[i*size:][:size]))
		l.pause(1 + l.inputDim/16)
	}
	for i := 0; i < l.dim && l.ownMatrix; i++ {
		l.b.Add(rowKeys+uint64(i), nil, matrix[i*size:][:size])
		l.pause(lookupWork + size/bytesPerWork)
	}
	return nil
}

func (l *loader) readElement(slot int) error {
	l.name = append(l.name[:0], l.r.Bytes()...)
	var attributes []byte
	if l.flags&hasAttributes != 0 {
		attributes = l.r.Bytes()
	}
	l.attributed += min(len(attributes), 1)
	l.entry = appendElement(l.entry[:0], l.name, attributes)
	if err := l.readRecord(); err != nil {
		return err
	}
	encoded := encodeSlot(slot)
	l.b.Add(nameKey(l.name), l.name, encoded[:])
	l.b.Add(elementKeys+uint64(slot), nil, l.entry)
	if n := l.perPage(); slot%n == n-1 || slot == l.count-1 {
		k := pageKeys + uint64(slot/n)
		reserveZeros(&l.page, l.pageLength(k)-len(l.page))
		l.b.Add(k, nil, l.page)
		l.page = l.page[:0]
	}
	l.pause(4*lookupWork + (len(l.entry)+4*l.recordBytes())/bytesPerWork)
	return nil
}

// readRecord appends a record to the page.
func (l *loader) readRecord() error {
	components := l.r.Bytes()
	if recordHead+len(components) != l.recordBytes() {
		return errors.New("a vector has the wrong size")
	}
	r := record(reserve(&l.page, l.recordBytes()))
	copy(r.components(), components)
	fields, scales := l.r.Uint(), uint64(0)
	if fields < 5 {
		return errors.New("a node of its graph is incomplete")
	}
	for ; fields > 0 && !l.r.Failed(); fields-- {
		if scales = l.r.Uint(); fields%16 == 0 {
			l.pause(8)
		}
	}
	if l.quantization != eightBits {
		scales &= math.MaxUint32 // Redis leaves the range uninitialized
	}
	r.setScales(math.Float32frombits(uint32(scales)), math.Float32frombits(uint32(scales>>32)))
	if !l.valid(r) {
		// Redis accepts infinite components, and stores a vector that isn't a number. One such element must not stop an
		// import, and it is similar to nothing, like a zero vector.
		clear(r)
		r.setScales(1, 0)
	}
	return nil
}
