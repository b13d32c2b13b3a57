package rdb

import (
	"encoding/binary"
	"fmt"
	"math"
)

// unfinished is the container that an Encoder appends.
type unfinished struct {
	typ     Type
	count   int    // elements announced
	left    int    // elements to come
	payload bool   // it is a DUMP payload
	sum     uint64 // checksum of the payload so far
	packed  []byte // packed value so far; the numbers of an intset have 8 bytes until the end
	last    int64  // last number of an intset
	widest  int64  // the largest n or -1-n of an intset, which determines the bytes of a number
	stream  streamEncoder
}

// AppendContainer appends an item of a type other than a string, without its elements. The caller appends exactly
// that many elements next, with AppendElement, and may write the bytes so far at any time.
//
// An Encoder keeps the elements of the types TypeSetIntset and TypeHashListpack until it has all of them, because their
// size comes first. So they are for small containers.
func (e *Encoder) AppendContainer(dst, key []byte, t Type, elements int, deadline int64) []byte {
	dst = e.appendKey(dst, key, t, deadline)
	return e.begin(dst, unfinished{typ: t, left: elements})
}

// AppendContainerPayload appends the beginning of the DUMP payload of a container. The elements follow as after
// AppendContainer. After the last one, AppendElement also appends the checksum.
func (e *Encoder) AppendContainerPayload(dst []byte, t Type, elements int) []byte {
	dst = append(dst, byte(e.written(t)))
	return e.begin(dst, unfinished{typ: t, left: elements, payload: true, sum: checksum(0, dst[len(dst)-1:])})
}

func (e *Encoder) begin(dst []byte, u unfinished) []byte {
	if e.open.left > 0 {
		panic(fmt.Sprintf("rdb: %d elements of the last container are missing", e.open.left))
	}
	u.count = u.left
	u.packed = e.open.packed[:0]
	from := len(dst)
	switch u.typ {
	case TypeList, TypeSet, TypeHash, TypeSortedSet:
		dst = appendLength(dst, uint64(u.count))
	case TypeSetIntset:
		u.packed = append(u.packed, make([]byte, intsetHead)...)
	case TypeHashListpack:
		u.packed = append(u.packed, make([]byte, listpackHead)...)
	case TypeExpiringHash:
		dst = e.beginExpiring(dst, u.count)
	case TypeStream, TypeStreamExtended:
		u.stream.typ = e.written(u.typ)
	case TypeMap:
		dst = append(dst, mapFormat)
	case TypeModulePieces, TypeArrayPieces:
		u.count, u.left = math.MaxInt, math.MaxInt // until the empty piece
	default:
		panic(fmt.Sprintf("rdb: an Encoder does not write %v", u.typ))
	}
	e.open = u
	if u.count == 0 {
		return e.finish(dst, from)
	}
	e.open.add(dst[from:])
	return dst
}

// add adds bytes to the checksum of a payload.
func (u *unfinished) add(p []byte) {
	if u.payload {
		u.sum = checksum(u.sum, p)
	}
}

// AppendElement appends the next element of the container. For TypeSetIntset it must be a number greater than the last
// one.
func (e *Encoder) AppendElement(dst []byte, el *Element) []byte {
	u := &e.open
	if u.left == 0 {
		panic("rdb: more elements than announced")
	}
	from := len(dst)
	switch u.typ {
	case TypeSetIntset:
		n, ok := integer(el.Text)
		if !ok || u.left < u.count && n <= u.last {
			panic(fmt.Sprintf("rdb: %.40q cannot follow %d in an intset", el.Text, u.last))
		}
		u.last = n
		u.widest = max(u.widest, n, -1-n)
		u.packed = binary.LittleEndian.AppendUint64(u.packed, uint64(n))
	case TypeHashListpack:
		u.packed = AppendListpack(u.packed, el.Text)
		u.packed = AppendListpack(u.packed, el.Value)
	case TypeExpiringHash:
		dst = e.appendExpiring(dst, el)
	case TypeStream, TypeStreamExtended:
		dst = u.stream.append(e, dst, el)
	case TypeMap:
		dst = e.appendEntry(dst, el)
	case TypeModulePieces, TypeArrayPieces:
		if dst = append(dst, el.Text...); len(el.Text) == 0 {
			u.left = 1
		}
	default:
		dst = e.appendString(dst, el.Text)
		if u.typ == TypeHash {
			dst = e.appendString(dst, el.Value)
		} else if u.typ == TypeSortedSet {
			dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(el.Score))
		}
	}
	u.left--
	if u.left == 0 {
		return e.finish(dst, from)
	}
	u.add(dst[from:])
	return dst
}

// finish appends the packed value, if there is one, and the end of a payload. The checksum lacks the bytes from an index on.
func (e *Encoder) finish(dst []byte, from int) []byte {
	u := &e.open
	switch u.typ {
	case TypeSetIntset:
		wide := 8
		if u.widest == int64(int16(u.widest)) {
			wide = 2
		} else if u.widest == int64(int32(u.widest)) {
			wide = 4
		}
		binary.LittleEndian.PutUint32(u.packed, uint32(wide))
		binary.LittleEndian.PutUint32(u.packed[4:], uint32(u.count))
		for i := range u.count { // a number keeps its lower bytes
			copy(u.packed[intsetHead+wide*i:][:wide], u.packed[intsetHead+8*i:])
		}
		dst = e.appendString(dst, u.packed[:intsetHead+wide*u.count])
	case TypeHashListpack:
		u.packed = append(u.packed, packedEnd)
		binary.LittleEndian.PutUint32(u.packed, uint32(len(u.packed)))
		binary.LittleEndian.PutUint16(u.packed[4:], uint16(min(2*u.count, countUnknown)))
		dst = e.appendString(dst, u.packed)
	case TypeStream, TypeStreamExtended:
		dst = u.stream.end(dst)
	}
	if u.payload {
		return appendFooter(dst, from, u.sum, e.versionFor(u.typ))
	}
	return dst
}
