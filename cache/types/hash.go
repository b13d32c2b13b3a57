package types

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Hash has fields with values. A small one keeps them in the order of their arrival, and a new value does not move its
// field. Its keys are tags, the low byte of a field's hash, of which eight are compared at once. A large one is ordered
// by hash, and then by field.
type Hash struct{ Container }

// A packed entry can be longer than its pair, so most has a reserve. Hash.Set decides when a hash becomes large.
var hashForm = form{small: 1, large: 4, pairs: true, packed: true, most: 2 * smallBytes}

const smallBytes = 16 << 10 // of a small hash or sorted set

// pair returns the two parts of an entry:
//
//	| length of the name, as a varint | name | value |
func pair(e []byte) (name, value []byte) {
	if len(e) > 0 && e[0] < 0x80 {
		n := int(e[0]) + 1
		return e[1:n:n], e[n:]
	}
	n, head := binary.Uvarint(e)
	end := head + int(n)
	return e[head:end:end], e[end:]
}

// pairEntry returns the entry for a name and a value. It is valid until the next call.
func (s *Store) pairEntry(name, value []byte) []byte {
	s.scratch = appendPair(s.buffer(), name, value)
	return s.scratch
}

func appendPair(dst, name, value []byte) []byte {
	return append(append(binary.AppendUvarint(dst, uint64(len(name))), name...), value...)
}

// parts returns the field and the value of an entry.
func (h *Hash) parts(e []byte) (field, value []byte) {
	if h.root == 0 {
		return h.s.digits.unpack(e)
	}
	return pair(e)
}

// find returns the hash of a field, a path to it or to the place for it, and whether it is there.
func (h *Hash) find(p *path, field []byte) (k uint64, ok bool) {
	k = uint64(h.s.hash(field))
	if h.root != 0 {
		return k, h.Container.find(p, k, field)
	}
	b, n := h.run, h.size
	p[0].block, p[0].i = 0, n
	tags := b[headBytes : headBytes+n]
	match := func(i int) bool {
		if tags[i] == byte(k) && hasField(entry(b, 1, i), field) {
			p[0].i = i
		}
		return p[0].i < n
	}
	i := 0
	for ; i+8 <= n; i += 8 {
		w := binary.LittleEndian.Uint64(tags[i:]) ^ uint64(byte(k))*lowBits
		for zero := (w - lowBits) &^ w & highBits; zero != 0; zero &= zero - 1 {
			if match(i + bits.TrailingZeros64(zero)/8) {
				return k, true
			}
		}
	}
	for ; i < n; i++ {
		if match(i) {
			return k, true
		}
	}
	return k, false
}

// locate is find for reading: see peek.
func (h *Hash) locate(p *path, field []byte) bool {
	if h.root != 0 {
		return h.peek(p, uint64(h.s.hash(field)), field)
	}
	_, ok := h.find(p, field)
	return ok
}

// Get returns the value of a field. It is valid until the next change of any container, but see [Store.ReuseDigits].
func (h *Hash) Get(field []byte) (value []byte, ok bool) {
	var p path
	if !h.locate(&p, field) {
		return nil, false
	}
	_, value = h.parts(entry(h.at(p[0].block), h.width, p[0].i))
	return value, true
}

// Set sets the value of a field, and reports whether the field is new.
func (h *Hash) Set(field, value []byte) (added bool) {
	if h.root != 0 {
		return h.set(h.s.pairEntry(field, value))
	}
	var p path
	k, found := h.find(&p, field)
	size := pairCost(field, value)
	if used(h.run)+int(h.saved)+size > smallBytes || !found && h.size >= h.s.fields {
		e := h.s.pairEntry(field, value)
		h.enlarge()
		return h.set(e)
	}
	e := h.s.packedEntry(field, value)
	h.saved += int16(size - cost(1, len(e)))
	if !found {
		h.insert(&p, k, e)
		return true
	}
	old := entry(h.run, 1, p[0].i)
	h.saved -= savedBy(old)
	if len(old) == len(e) {
		copy(old, e)
	} else {
		h.replace(&p, k, e)
	}
	return false
}

// SetAll sets fields, each followed by its value, and returns how many of them are new. If there are many, it sets them in the
// order of the hash.
func (h *Hash) SetAll(pairs [][]byte) (added int) {
	for i := 0; i < len(pairs); i += 2 {
		if h.root != 0 && len(pairs)-i >= 2*manyNames {
			return added + h.setSorted(pairs[i:])
		}
		if h.Set(pairs[i], pairs[i+1]) {
			added++
		}
	}
	return added
}

func (h *Hash) setSorted(pairs [][]byte) (added int) {
	size := h.Len()
	if size < len(pairs)/2 {
		all := make([][]byte, 0, 2*size+len(pairs))
		for _, e := range h.takeAll() {
			field, value := pair(e)
			all = append(all, field, value)
		}
		h.ByHash()
		pairs = append(all, pairs...)
	}
	fields := make([][]byte, 0, len(pairs)/2)
	for i := 0; i < len(pairs); i += 2 {
		fields = append(fields, pairs[i])
	}
	for _, o := range h.byHash(fields, h.s.hash) {
		i := uint32(o)
		h.Append(fields[i], pairs[2*i+1])
	}
	return h.Len() - size
}

// Append is Set for many fields that usually arrive in the order of the hash.
func (h *Hash) Append(field, value []byte) (added bool) {
	if h.root == 0 {
		return h.Set(field, value)
	}
	e := h.s.pairEntry(field, value)
	field = h.name(e)
	return h.append(uint64(h.s.hash(field)), field, e) || h.set(e)
}

// set is Set for a large hash, and a pair.
func (h *Hash) set(e []byte) (added bool) {
	field := h.name(e)
	var p path
	k := uint64(h.s.hash(field))
	if h.leafOf(k) != 0 && h.peek(&p, k, field) && len(entry(h.at(p[0].block), h.width, p[0].i)) == len(e) {
		h.replace(&p, k, e)
		return false
	}
	found := h.Container.find(&p, k, field)
	if found {
		h.replace(&p, k, e)
	} else {
		h.insert(&p, k, e)
	}
	return !found
}

// ByHash orders the fields by hash, as if there were many.
func (h *Hash) ByHash() {
	if h.root == 0 {
		h.enlarge()
	}
}

func (h *Hash) enlarge() {
	old := Container{s: h.s, run: bytes.Clone(h.run), size: h.size, width: 1}
	h.reset()
	h.width = int(h.large)
	h.root = h.alloc(headBytes)
	var d digits
	var e []byte
	old.each(0, old.size, false, func(_ uint64, packed []byte) bool {
		field, value := d.unpack(packed)
		e = appendPair(e[:0], field, value)
		var p path
		k, _ := h.find(&p, h.name(e))
		h.insert(&p, k, e)
		return true
	})
}

// Delete removes a field, and reports whether it was there.
func (h *Hash) Delete(field []byte) bool {
	var p path
	if _, ok := h.find(&p, field); !ok {
		return false
	}
	if h.root == 0 {
		h.saved -= savedBy(entry(h.run, 1, p[0].i))
	}
	h.remove(&p, 1)
	return true
}

// DeleteAll removes fields, and returns how many of them were there.
func (h *Hash) DeleteAll(fields [][]byte) (deleted int) {
	if h.root != 0 && len(fields) >= manyNames {
		return h.deleteNames(fields)
	}
	for _, field := range fields {
		if h.Delete(field) {
			deleted++
		}
	}
	return deleted
}

// Each calls f for n fields from a rank on, until f returns false. f must not change the hash. A random field is one
// with a random rank.
func (h *Hash) Each(rank, n int, f func(field, value []byte) bool) {
	h.each(rank, n, false, func(_ uint64, e []byte) bool { return f(h.parts(e)) })
}

// Scan calls f for at least n fields from a cursor on, at first 0. It returns the next cursor, 0 at the end. Fields that
// are present from the first call to the last are passed exactly once. A small hash is passed as a whole.
func (h *Hash) Scan(cursor uint64, n int, f func(field, value []byte)) (next uint64) {
	return h.scan(cursor, n, func(_ uint64, e []byte) { f(h.parts(e)) })
}
