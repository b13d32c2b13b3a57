package vectorset

import (
	"encoding/binary"

	"duva/cache/module"
	"duva/cache/types"
)

// Type describes vector sets to the keyspace.
var Type = &module.MapType{
	Name: "vectorset", Number: module.VectorSetNumber, Layout: 1,
	Save: save, SlowSave: slowSave, SaveBytes: saveBytes, Load: load, Check: check,
	NewDerived: func() module.Derived { return new(index) },
}

// These limits are Redis's, apart from maxElements.
const (
	maxDim      = 1 << 16
	minM        = 4
	maxM        = 4096
	defaultM    = 16
	maxElements = 1 << 30
)

// The package comment describes the entries that have these keys.
const (
	elementKeys = 1<<63 + iota<<32
	rowKeys
	pageKeys
)

// pageBytes limits a page of several records. With its overhead, such a page fits in the allocator's largest cell.
const pageBytes = 26<<10 - 64

// header is the content of a value's head:
//
//	| count 4 | attributed 4 | dim 4 | inputDim 4 | hnswM 2 | quantization 1 | ownMatrix 1 |
type header struct {
	codec
	count      int
	attributed int  // number of elements that have attributes
	inputDim   int  // dimensions before the projection, or 0 if there is none
	hnswM      int  // the option M
	ownMatrix  bool // the projection is not the standard one, so its rows are stored
}

const headerBytes = 20

func decodeHeader(b []byte) header {
	number := func(at int) int { return int(binary.LittleEndian.Uint32(b[at:])) }
	return header{
		count: number(0), attributed: number(4), codec: codec{number(8), quantization(b[18])},
		inputDim: number(12), hnswM: int(binary.LittleEndian.Uint16(b[16:])), ownMatrix: b[19] != 0,
	}
}

func (h *header) marshal() (b [headerBytes]byte) {
	for i, n := range [...]int{h.count, h.attributed, h.dim, h.inputDim, h.hnswM} {
		binary.LittleEndian.PutUint32(b[4*i:], uint32(n))
	}
	if b[18] = byte(h.quantization); h.ownMatrix {
		b[19] = 1
	}
	return b
}

// perPage returns the number of records in a full page.
func (h *header) perPage() int { return max(pageBytes/h.recordBytes(), 1) }

// pageLength returns the bytes of a page, which are 0 if the set doesn't reach it. The last page is padded with zeros, so
// that few writes have to resize it. The first one is not, so that small sets stay small.
func (h *header) pageLength(page uint64) int {
	full, before := h.perPage(), int(page-pageKeys)
	n := max(h.count-before*full, 0)
	if step := (full + 3) / 4; before > 0 {
		n = (n + step - 1) / step * step
	}
	return min(n, full) * h.recordBytes()
}

// set gives access to the elements of a value. Slices from its methods are valid until the next change or pause.
type set struct {
	header
	m *types.Map
}

// open returns the set in m, which has no elements if the key does not exist.
func open(m *types.Map) set {
	if m.Len() == 0 {
		return set{m: m}
	}
	return set{decodeHeader(module.Head(m)), m}
}

// nameKey returns a key that orders a name by its first 63 bits.
func nameKey(name []byte) uint64 {
	var first [8]byte
	copy(first[:], name)
	return binary.BigEndian.Uint64(first[:]) >> 1
}

func (s *set) find(name []byte) (slot int, ok bool) {
	if s.count == 0 {
		return 0, false
	}
	value, ok := s.m.Get(nameKey(name), name)
	if !ok {
		return 0, false
	}
	return decodeSlot(value), true
}

// at returns the element with a rank in the order of names.
func (s *set) at(rank int) (name []byte, slot int) {
	_, name, value := s.m.At(rank)
	return name, decodeSlot(value)
}

func decodeSlot(b []byte) int { return int(binary.LittleEndian.Uint32(b)) }

func encodeSlot(slot int) (b [4]byte) {
	binary.LittleEndian.PutUint32(b[:], uint32(slot))
	return b
}

func (s *set) element(slot int) (name, attributes []byte) {
	value, _ := s.m.Get(elementKeys+uint64(slot), nil)
	length, n := binary.Uvarint(value)
	return value[n:][:length], value[n:][length:]
}

func appendElement(dst, name, attributes []byte) []byte {
	return append(append(binary.AppendUvarint(dst, uint64(len(name))), name...), attributes...)
}

// locate returns the key of a slot's page, and the offset of its record there.
func (s *set) locate(slot int) (page uint64, offset int) {
	n := s.perPage()
	return pageKeys + uint64(slot/n), slot % n * s.recordBytes()
}

// records returns the records from a slot to the end of its page, which may include padding.
func (s *set) records(slot int) []byte {
	k, offset := s.locate(slot)
	page, _ := s.m.Get(k, nil)
	return page[offset:]
}

func (s *set) record(slot int) record { return s.records(slot)[:s.recordBytes()] }

// The remaining methods need a map that is open for writing. Their arguments must not alias it, and buffer is working
// memory. The caller must call storeHeader afterwards.

func (s *set) storeHeader() {
	head := s.marshal()
	module.SetHead(s.m, head[:])
}

// add puts a new element in the next slot.
func (s *set) add(name, attributes []byte, r record, buffer *[]byte) {
	slot := encodeSlot(s.count)
	s.m.Set(nameKey(name), name, slot[:])
	s.putElement(s.count, name, attributes, buffer)
	k, offset := s.locate(s.count)
	old := s.pageLength(k)
	s.count++
	switch length := s.pageLength(k); {
	case offset == 0:
		s.m.Set(k, nil, reserveZeros(buffer, length))
	case length > old:
		rank, _ := s.m.Rank(k, nil)
		clear(s.m.Extend(rank, func(uint64, []byte, []byte) int { return length - old })[old:])
		if k > pageKeys || s.count == s.perPage() {
			s.m.Fit(rank)
		}
	}
	copy(s.editRecord(s.count-1), r)
}

// putElement writes a slot's name and attributes. The slot must not have attributes that s.attributed counts.
func (s *set) putElement(slot int, name, attributes []byte, buffer *[]byte) {
	s.attributed += min(len(attributes), 1)
	start := len(*buffer)
	*buffer = appendElement(*buffer, name, attributes)
	s.m.Set(elementKeys+uint64(slot), nil, (*buffer)[start:])
}

func (s *set) setAttributes(slot int, attributes []byte, buffer *[]byte) {
	name, old := s.element(slot)
	s.attributed -= min(len(old), 1)
	s.putElement(slot, name, attributes, buffer)
}

func (s *set) editRecord(slot int) record {
	k, offset := s.locate(slot)
	page, _ := s.m.Edit(k, nil)
	return page[offset:][:s.recordBytes()]
}

// remove deletes the element with the given name and slot, and moves the last element to that slot.
func (s *set) remove(name []byte, slot int, buffer *[]byte) {
	_, attributes := s.element(slot)
	s.attributed -= min(len(attributes), 1)
	s.m.Delete(nameKey(name), name)
	s.count--
	last := s.count
	if slot != last {
		moved, _ := s.element(last)
		*buffer = append(append((*buffer)[:0], s.record(last)...), moved...)
		r, moved, encoded := (*buffer)[:s.recordBytes()], (*buffer)[s.recordBytes():], encodeSlot(slot)
		copy(s.editRecord(slot), r)
		s.m.Set(nameKey(moved), moved, encoded[:])
		entry, _ := s.m.Get(elementKeys+uint64(last), nil)
		s.m.Set(elementKeys+uint64(slot), nil, entry) // Set copies its arguments first
	}
	s.m.Delete(elementKeys+uint64(last), nil)
	clear(s.editRecord(last))
	k, _ := s.locate(last)
	page, _ := s.m.Get(k, nil)
	if length := s.pageLength(k); length == 0 {
		s.m.Delete(k, nil)
	} else if length < len(page) {
		s.m.Set(k, nil, page[:length])
	}
}
