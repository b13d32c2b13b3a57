package stream

import (
	"encoding/binary"
	"math/bits"
	"strconv"

	"duva/persist/rdb"
)

// A node is a listpack with entries: see rdb.StreamEntryDeleted. Whoever loads one has checked it, so the functions here do not.

// Text is an item of a listpack: bytes, or a number that stands for its text.
// It has only 32 bytes, so that the compiler keeps it in registers.
type Text struct {
	text []byte // has no spare capacity, unless it is numberMark
	n    int64
}

var numberMark [1]byte

func numberText(n int64) Text { return Text{numberMark[:0], n} }

// Number returns the number whose text this is, if it is stored as one.
func (t *Text) Number() (n int64, ok bool) { return t.n, cap(t.text) > len(t.text) }

// Bytes returns the text. That of a number is appended to space.
func (t *Text) Bytes(space []byte) []byte {
	if n, ok := t.Number(); ok {
		return strconv.AppendInt(space, n, 10)
	}
	return t.text
}

const (
	listHead = 6
	listEnd  = 0xff
)

// itemAt returns an item, and the position of the next one. See package persist/rdb for the format.
func itemAt(b []byte, at int) (i Text, next int) {
	c := b[at]
	switch {
	case c < 0x80:
		return numberText(int64(c)), at + 2
	case c < 0xc0:
		end := at + 1 + int(c&0x3f)
		return Text{text: b[at+1 : end : end]}, end + 1
	case c < 0xe0:
		n := int64(c&0x1f)<<8 | int64(b[at+1])
		return numberText(n << 51 >> 51), at + 3
	case c < 0xf1:
		from, size := at+2, int(c&0x0f)<<8|int(b[at+1])
		if c == 0xf0 {
			from, size = at+5, int(binary.LittleEndian.Uint32(b[at+1:]))
		}
		end := from + size
		return Text{text: b[from:end:end]}, end + backBytes(end-at, b[end])
	case c == 0xf1:
		return numberText(int64(int16(binary.LittleEndian.Uint16(b[at+1:])))), at + 4
	case c == 0xf2:
		return numberText(int64(b[at+1]) | int64(b[at+2])<<8 | int64(int8(b[at+3]))<<16), at + 5
	case c == 0xf3:
		return numberText(int64(int32(binary.LittleEndian.Uint32(b[at+1:])))), at + 6
	}
	return numberText(int64(binary.LittleEndian.Uint64(b[at+1:]))), at + 10
}

// backBytes returns the length of the number at the end of an item of n bytes, by which the item is found from its end. first is its
// first byte. For some sizes Redis 7.0 and Valkey begin the number with a needless zero, and Redis 8.8 does not.
func backBytes(n int, first byte) int {
	groups := (bits.Len(uint(n)) + 6) / 7
	if first == 0 {
		groups++
	}
	return groups
}

// before returns the position of the item that ends at a position.
func before(b []byte, end int) int {
	n, shift := 0, 0
	for {
		end--
		n |= int(b[end]&127) << shift
		if b[end]&128 == 0 {
			return end - n
		}
		shift += 7
	}
}

// node is the beginning of a node.
type node struct {
	id            ID
	b             []byte
	live, deleted int64 // entries
	fields        int64
	names         int // the position of the names
	first         int // the position of the first entry
}

func openNode(id ID, b []byte) (n node) {
	n.id, n.b = id, b
	live, at := itemAt(b, listHead)
	deleted, at := itemAt(b, at)
	fields, at := itemAt(b, at)
	n.live, n.deleted, n.fields, n.names = live.n, deleted.n, fields.n, at
	for range n.fields {
		_, at = itemAt(b, at)
	}
	n.first = at + 2 // behind a zero
	return n
}

// end returns the position behind the last entry.
func (n *node) end() int { return len(n.b) - 1 }

// Entry is an entry of a stream. Next returns its fields, one after the other.
type Entry struct {
	ID     ID
	Fields int // those that Next has not returned yet

	flags int64
	b     []byte
	from  int // the position of the entry
	names int // the position of the next name if all names are at the beginning of the node
	at    int // the position of the next item
}

// entry reads the beginning of an entry.
func (n *node) entry(at int) (e Entry) {
	e.b, e.from = n.b, at
	flags, at := itemAt(n.b, at)
	ms, at := itemAt(n.b, at)
	seq, at := itemAt(n.b, at)
	e.flags, e.at, e.names, e.Fields = flags.n, at, n.names, int(n.fields)
	e.ID = ID{n.id.Ms + uint64(ms.n), n.id.Seq + uint64(seq.n)}
	if e.flags&rdb.StreamEntrySame == 0 {
		var fields Text
		fields, e.at = itemAt(n.b, at)
		e.Fields, e.names = int(fields.n), 0
	}
	return e
}

// before returns the last entry that ends at or before a position. ok is false if there is none.
func (n *node) before(end int) (e Entry, ok bool) {
	if end <= n.first {
		return e, false
	}
	at := before(n.b, end)
	items, _ := itemAt(n.b, at)
	for range items.n {
		at = before(n.b, at)
	}
	return n.entry(at), true
}

func (e *Entry) deleted() bool { return e.flags&rdb.StreamEntryDeleted != 0 }

// Next returns the next field of the entry.
func (e *Entry) Next() (name, value Text) {
	if e.names != 0 {
		name, e.names = itemAt(e.b, e.names)
	} else {
		name, e.at = itemAt(e.b, e.at)
	}
	value, e.at = itemAt(e.b, e.at)
	e.Fields--
	return name, value
}

// skip returns the position behind the entry.
func (e *Entry) skip() int {
	items := e.Fields + 1 // the last is the number of items before
	if e.names == 0 {
		items += e.Fields
	}
	at := e.at
	for range items {
		_, at = itemAt(e.b, at)
	}
	return at
}

// The limits of a node: the defaults of stream-node-max-bytes and stream-node-max-entries in Redis. See NodeLimit.
const (
	nodeBytes   = 4096
	nodeEntries = 100
)

// full reports whether an entry with this many bytes needs a new node.
func (n *node) full(bytes int, limit NodeLimit) bool {
	return len(n.b)+bytes >= nodeBytes || n.live+n.deleted >= limit.entries()
}

// appendEntry appends an entry with names, or without them if the node has the same.
func appendEntry(dst []byte, node, id ID, fields [][]byte, same bool) []byte {
	flags, items := int64(0), int64(len(fields)+4)
	if same {
		flags, items = rdb.StreamEntrySame, int64(len(fields)/2+3)
	}
	dst = rdb.AppendListpackInt(dst, flags)
	dst = rdb.AppendListpackInt(dst, int64(id.Ms-node.Ms))
	dst = rdb.AppendListpackInt(dst, int64(id.Seq-node.Seq))
	if !same {
		dst = rdb.AppendListpackInt(dst, int64(len(fields)/2))
	}
	for i, text := range fields {
		if !same || i%2 == 1 {
			dst = rdb.AppendListpack(dst, text)
		}
	}
	return rdb.AppendListpackInt(dst, items)
}

func appendNames(dst []byte, fields [][]byte) []byte {
	for i := 0; i < len(fields); i += 2 {
		dst = rdb.AppendListpack(dst, fields[i])
	}
	return dst
}

// appendNode appends a node with one entry.
func appendNode(dst []byte, id ID, fields [][]byte) []byte {
	from := len(dst)
	dst = append(dst, make([]byte, listHead)...)
	dst = rdb.AppendListpackInt(dst, 1)
	dst = rdb.AppendListpackInt(dst, 0)
	dst = rdb.AppendListpackInt(dst, int64(len(fields)/2))
	dst = rdb.AppendListpackInt(appendNames(dst, fields), 0)
	dst = append(appendEntry(dst, id, id, fields, true), listEnd)
	setListHead(dst[from:], 3+len(fields)/2+1+len(fields)/2+4)
	return dst
}

// setListHead writes the size of a listpack, and the number of its items.
func setListHead(b []byte, items int) {
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	binary.LittleEndian.PutUint16(b[4:], uint16(min(items, 1<<16-1)))
}

// setNumber replaces a number of a listpack in place, or in a copy if the new number has another length.
func setNumber(b []byte, at int, n int64) []byte {
	var room [16]byte
	number := rdb.AppendListpackInt(room[:0], n)
	_, next := itemAt(b, at)
	if len(number) == next-at {
		copy(b[at:], number)
		return b
	}
	c := append(append(append(make([]byte, 0, len(b)+len(number)), b[:at]...), number...), b[next:]...)
	binary.LittleEndian.PutUint32(c, uint32(len(c)))
	return c
}

// setCounts changes the numbers of entries at the beginning of a node. It returns the node, which may be a copy.
func setCounts(b []byte, live, deleted int64) []byte {
	b = setNumber(b, listHead, live)
	_, at := itemAt(b, listHead)
	return setNumber(b, at, deleted)
}
