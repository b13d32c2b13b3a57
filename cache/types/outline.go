package types

import "encoding/binary"

// The outline of a large hash's leaf is the leaf without its last value. A large value always has a leaf to itself, so
// finding and listing fields never has to decode one. An outline is simply a prefix of its leaf, so it needs no extra
// memory.

// outline returns the outline of a compressed leaf, or the whole leaf if it is not compressed. The result is valid for
// as long as decodePrefix's.
func (t *Container) outline(block uint32) []byte {
	size := t.compressedLength(block)
	if size == 0 {
		return t.at(block)
	}
	b := t.decodePrefix(block, outlineLength)
	if len(b) == size {
		return b
	}
	n, end := count(b), outlineLength(b)
	lengths := b[headBytes+t.width*n:][:n]
	if at := skip(b, lengths[:n-1], offset(b, t.width, 0)); lengths[n-1] == long {
		binary.LittleEndian.PutUint32(b[at:], uint32(end-at-4))
	} else {
		lengths[n-1] = byte(end - at)
	}
	setHead(b, n, end)
	return b[:end]
}

// outlineLength returns the length of the outline of the leaf that starts with b. If b is too short to tell, it returns
// how many bytes it needs to get further.
func outlineLength(b []byte) int {
	if len(b) < headBytes {
		return headBytes
	}
	n, at := count(b), offset(b, int(hashForm.large), 0)
	if len(b) < at {
		return at
	}
	lengths := b[at-n : at]
	for _, short := range lengths[:n-1] {
		if short == long && len(b) < at+4 {
			return at + 4
		}
		at += length(b, short, at)
	}
	if lengths[n-1] == long {
		at += 4
	}
	name, head := binary.Uvarint(b[min(at, len(b)):])
	if head == 0 {
		return max(at, len(b)) + 1
	}
	return at + head + int(name)
}

// names returns a leaf for a caller that only compares keys and names. A short leaf is decoded in full, because the
// command usually reads one of its values next.
func (t *Container) names(block uint32) []byte {
	if t.pairs && t.compressedLength(block) > t.s.leaf {
		return t.outline(block)
	}
	return t.at(block)
}

// SkipValues lets Each and Scan pass empty values where that avoids decoding. A field is then only valid during its
// callback, which must not use any container.
func (h *Hash) SkipValues() { h.skipsValues = true }

// visited returns the leaf that eachFrom iterates over, which is only the outline after SkipValues.
func (t *Container) visited(block uint32) []byte {
	if t.skipsValues {
		return t.outline(block)
	}
	return t.at(block)
}

// ValueLength returns the length of a field's value, without decoding it if it is large.
func (h *Hash) ValueLength(field []byte) (length int, ok bool) {
	var p path
	if !h.locate(&p, field) {
		return 0, false
	}
	b := h.names(p[0].block)
	_, value := h.parts(entry(b, h.width, p[0].i))
	if h.root != 0 && p[0].i == count(b)-1 {
		return len(value) + h.usedBy(p[0].block) - used(b), true
	}
	return len(value), true
}
