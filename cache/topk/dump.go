package topk

import (
	"errors"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// Type is the module type for Top-K lists. In an RDB file, a list consists of k, its width, depth and decay, its cells,
// its heap, and the name of each heap entry with a zero byte at the end.
var Type = &module.Type{Name: "TopK-TYPE", Save: save, Load: load, Check: check}

// In an RDB file, a heap entry is RedisBloom's struct:
//
//	+-----------------+-----------------+-------------+-----------+-------------+
//	| fingerprint (4) | name length (4) | pointer (8) | count (4) | padding (4) |
//	+-----------------+-----------------+-------------+-----------+-------------+
const savedEntryBytes = 24

var (
	errParameters = errors.New("the list has impossible parameters, or is larger than 512 MiB")
	errSizes      = errors.New("the cells or the heap do not match the list's parameters")
	errName       = errors.New("the name of an item does not match its entry")
)

func save(w *module.Writer, value []byte) {
	var h header
	h.decode(value)
	w.Uint(uint64(h.k))
	w.Uint(uint64(h.width))
	w.Uint(uint64(h.depth))
	w.Double(h.decay)
	w.Bytes(value[headerBytes:h.entryAt(0)])
	heap := make([]byte, savedEntryBytes*int(h.k))
	for i := range int(h.k) {
		e, saved := decodeEntry(value[h.entryAt(i):]), heap[savedEntryBytes*i:]
		le.PutUint32(saved, e.fingerprint)
		le.PutUint32(saved[4:], e.length)
		le.PutUint32(saved[16:], e.count)
	}
	w.Bytes(heap)
	names := make([]byte, 0, h.live+h.k)
	for i := range int(h.k) {
		e, start := decodeEntry(value[h.entryAt(i):]), len(names)
		names = append(append(names, value[e.start:][:e.length]...), 0)
		w.Bytes(names[start:])
	}
}

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != 0 {
		return nil, errors.New("only version 0 can be read")
	}
	h, ok := newHeader(r.Uint(), r.Uint(), r.Uint(), r.Double())
	cells, heap := r.Bytes(), r.Bytes()
	switch {
	case !ok || !validDecay(h.decay):
		return nil, errParameters
	case headerBytes+len(cells) != h.entryAt(0) || len(heap) != savedEntryBytes*int(h.k):
		return nil, errSizes
	}
	entries, tags, names := make([]byte, 0, entryBytes*h.k), make([]byte, 0, h.k), []byte(nil)
	for ; len(heap) > 0; heap = heap[savedEntryBytes:] {
		// RedisBloom cuts a name at its first zero byte, so it may be shorter than its entry says.
		name := r.Bytes()
		length := len(name) - 1
		if length < 0 || name[length] != 0 || uint64(length) > uint64(le.Uint32(heap[4:])) {
			return nil, errName
		}
		if length > module.MaxBytes-int(h.free) {
			return nil, errParameters
		}
		var e entry
		fingerprint, count := le.Uint32(heap), le.Uint32(heap[16:])
		if length > 0 || count > 0 || fingerprint == fingerprintOf(nil) {
			e = entry{fingerprint, count, h.free, uint32(length)}
		}
		entries, tags, names = e.appendTo(entries), append(tags, e.tag()), append(names, name[:length]...)
		h.free, h.live = h.free+e.length, h.live+e.length
		sketch.Loaded(r, 1+length/sketch.BytesPerWork)
	}
	length := h.lengthFor(len(names))
	dst = h.appendTo(sketch.Grow(dst, length))
	for _, part := range [...][]byte{cells, entries, tags, names} {
		dst = sketch.AppendField(r, dst, part)
	}
	return append(dst, make([]byte, length-int(h.free))...), nil
}

// check validates a value that was stored without being converted to RDB fields.
func check(value []byte) error {
	if len(value) < headerBytes {
		return errSizes
	}
	var h header
	h.decode(value)
	if _, ok := newHeader(uint64(h.k), uint64(h.width), uint64(h.depth), h.decay); !ok || !validDecay(h.decay) {
		return errParameters
	}
	first, free, live := uint64(h.namesAt()), uint64(h.free), uint64(0)
	if free < first || free > uint64(len(value)) {
		return errSizes
	}
	for i := range int(h.k) {
		e := decodeEntry(value[h.entryAt(i):])
		inside := uint64(e.start) >= first && uint64(e.start)+uint64(e.length) <= free
		if e != (entry{}) && !inside || value[h.tagAt(i)] != e.tag() {
			return errName
		}
		live += uint64(e.length)
	}
	if live != uint64(h.live) || live > free-first {
		return errName
	}
	return nil
}
