package types

import (
	"bytes"
	"encoding/binary"
)

// Snapshots store small hashes, and the leaves of lists and hashes, in their in-memory format. All other code trusts
// that format, so the functions in this file validate the bytes first.

// checkLeaf reports whether b is exactly one leaf with at least one entry, and valid accepts all of its entries.
func checkLeaf(b []byte, width int, valid func(i int, e []byte) bool) bool {
	if len(b) < headBytes || used(b) != len(b) {
		return false
	}
	n := count(b)
	at := headBytes + (width+1)*n
	if n == 0 || n > leafBytes || at > len(b) {
		return false
	}
	for i, short := range b[at-n : at] {
		size := uint64(short)
		if short == long {
			if len(b)-at < 4 {
				return false
			}
			size = uint64(binary.LittleEndian.Uint32(b[at:]))
			at += 4
		}
		if size < uint64(short) || size > uint64(len(b)-at) || !valid(i, b[at:at+int(size)]) {
			return false
		}
		at += int(size)
	}
	return at == len(b)
}

func isPair(e []byte) bool {
	n, head := binary.Uvarint(e)
	shortest := head == 1 || head > 1 && e[head-1] != 0
	return shortest && n <= uint64(len(e)-head)
}

func isPackedEntry(e []byte) bool {
	if len(e) == 0 {
		return false
	}
	if n := int(e[0] & longField); n < longField && n >= len(e) || n == longField && !isPair(e[1:]) {
		return false
	}
	field, value := packedParts(e)
	isNumber := func(b []byte) bool { return len(b) >= 1 && len(b) <= 8 }
	return (e[0]&numberField == 0 || isNumber(field)) && (e[0]&numberValue == 0 || isNumber(value))
}

// CheckSmallHash reports whether value is a valid small hash, and returns its number of fields.
func (s *Store) CheckSmallHash(value []byte) (fields int, ok bool) {
	if len(value) < headBytes || len(value) > int(hashForm.most) || count(value) > s.fields {
		return 0, false
	}
	leaf, saved := value, int16(0)
	if end := len(value) - 2; used(value) == end {
		leaf, saved = value[:end], int16(binary.LittleEndian.Uint16(value[end:]))
	}
	var seen [256]bool // indexed by tag
	ok = checkLeaf(leaf, 1, func(i int, e []byte) bool {
		if !isPackedEntry(e) {
			return false
		}
		saved -= savedBy(e)
		field, _ := packedParts(e)
		if e[0]&numberField != 0 {
			field, _ = s.digits.unpack(e)
		}
		tag := byte(s.hash(field))
		twice := seen[tag] && hasFieldBefore(leaf, i, field)
		seen[tag] = true
		return tag == leaf[headBytes+i] && !twice
	})
	return count(value), ok && saved == 0
}

// hasFieldBefore reports whether field occurs before entry i in a small hash. It reads no later entries.
func hasFieldBefore(leaf []byte, i int, field []byte) bool {
	tags, lengths := leaf[headBytes:], leaf[headBytes+count(leaf):]
	for j, tag := range tags[:i] {
		if tag != tags[i] {
			continue
		}
		if e, _ := entryAt(leaf, lengths[j], skip(leaf, lengths[:j], offset(leaf, 1, 0))); hasField(e, field) {
			return true
		}
	}
	return false
}

// AppendLeaf appends a copy of another list's Leaf.Bytes after the last element. It returns false if b is not a valid
// leaf. The list must be empty or large.
func (l *List) AppendLeaf(b []byte) (Leaf, bool) {
	valid := checkLeaf(b, 0, func(_ int, e []byte) bool {
		const maxNumberLength = len("-9223372036854775808")
		isText := len(e) > maxNumberLength && e[0] < packedMark
		return isText || bytes.Equal(e, l.entry(unpack(&l.s.number, e))) // Search needs the canonical encoding
	})
	if !valid {
		return Leaf{}, false
	}
	l.changes.note(l.Len())
	return l.appendLeaf(b), true
}

// AppendLeaf is like List.AppendLeaf, but for a hash. The fields must sort after all existing ones. It calls visit for
// each field.
func (h *Hash) AppendLeaf(b []byte, visit func(field, value []byte)) (Leaf, bool) {
	var lastKey uint64
	var lastField []byte
	valid := checkLeaf(b, int(h.large), func(i int, e []byte) bool {
		if !isPair(e) {
			return false
		}
		field, value := pair(e)
		k := uint64(h.s.hash(field))
		ordered := k > lastKey || k == lastKey && bytes.Compare(field, lastField) > 0
		if i == 0 {
			ordered = h.last(k, field)
		}
		lastKey, lastField = k, field
		visit(field, value)
		return ordered && k == key(b, int(h.large), i)
	})
	if !valid {
		return Leaf{}, false
	}
	return h.appendLeaf(b), true
}

func (t *Container) appendLeaf(b []byte) Leaf {
	if t.root == 0 {
		t.width, t.root = int(t.large), t.alloc(headBytes)
	}
	block, from := t.alloc(len(b)), t.size
	copy(t.memory().At(block), b)
	t.addLeaf(block, key(b, t.width, 0), count(b))
	return t.LeafAt(from)
}
