package rdb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
)

// This file has the packed values of Redis: whole containers, or nodes of lists, in one string of the file. Numbers have
// their least significant byte first, unless the table says otherwise. Sources: redis src/listpack.c, ziplist.c,
// intset.c, and zipmap.c.
//
//	listpack   bytes 4 | entries 2 | entry ... | FF          entry: code, content, size of both in groups of 7 bits
//	ziplist    bytes 4 | offset of the last entry 4 | entries 2 | entry ... | FF
//	                                                         entry: size of the entry before (FE: 4 bytes follow), code, content
//	intset     bytes of a number 4 | numbers 4 | number ...  ascending
//	zipmap     pairs 1 | pair ... | FF                       pair: length, field, length, unused 1, value, unused bytes
//
// The number of entries is 65535 if it is unknown, and that of pairs 254.

// form is the form of a packed value.
type form uint8

const (
	listpack form = iota + 1
	ziplist
	intset
	zipmap
)

func (f form) String() string { return [...]string{"", "listpack", "ziplist", "intset", "zipmap"}[f] }

const (
	listpackHead  = 6
	ziplistHead   = 10
	intsetHead    = 8
	packedEnd     = 0xff
	countUnknown  = 1<<16 - 1 // in a listpack or ziplist
	zipmapUnknown = 254       // number of pairs, and the first byte of a length of 4 bytes
)

// packedEntry is an entry of a packed value: bytes, or a number that stands for its text.
type packedEntry struct {
	text   []byte
	n      int64
	number bool
}

// bytes returns the text of the entry. It writes that of a number to space.
func (e *packedEntry) bytes(space *[]byte) []byte {
	if !e.number {
		return e.text
	}
	*space = strconv.AppendInt((*space)[:0], e.n, 10)
	return *space
}

// packed reads the entries of a packed value one after the other.
type packed struct {
	form  form
	b     []byte
	at    int // position of the next entry
	last  int // position of the entry before it
	read  int // number of entries read
	count int // number of entries announced, -1 if unknown
	wide  int // bytes of a number in an intset
}

// open begins to read b, and checks its head.
func (p *packed) open(f form, b []byte) error {
	*p = packed{form: f, b: b, count: -1}
	size := len(b)
	switch f {
	case listpack, ziplist:
		p.at = listpackHead
		if f == ziplist {
			p.at = ziplistHead
		}
		if len(b) <= p.at {
			return p.damaged("it is too short")
		}
		size = int(binary.LittleEndian.Uint32(b))
		if n := int(binary.LittleEndian.Uint16(b[p.at-2:])); n != countUnknown {
			p.count = n
		}
	case intset:
		if len(b) < intsetHead {
			return p.damaged("it is too short")
		}
		wide := binary.LittleEndian.Uint32(b)
		if wide != 2 && wide != 4 && wide != 8 {
			return p.damaged("its numbers have %d bytes", wide)
		}
		p.at, p.wide, p.count = intsetHead, int(wide), int(binary.LittleEndian.Uint32(b[4:]))
		size = intsetHead + p.wide*p.count
	case zipmap:
		if len(b) < 2 {
			return p.damaged("it is too short")
		}
		p.at = 1
		if b[0] < zipmapUnknown {
			p.count = 2 * int(b[0])
		}
	}
	if size != len(b) {
		return p.damaged("it announces %d bytes and has %d", size, len(b))
	}
	return nil
}

func (p *packed) damaged(why string, args ...any) error {
	return fmt.Errorf("%w %v: byte %d: %s", ErrPacked, p.form, p.at, fmt.Sprintf(why, args...))
}

// next returns the next entry. ok is false after the last one.
func (p *packed) next() (e packedEntry, ok bool, err error) {
	if p.form == intset && p.read == p.count {
		return packedEntry{}, false, nil
	}
	if p.at >= len(p.b) {
		return packedEntry{}, false, p.damaged("the end is missing")
	}
	if p.form != intset && p.b[p.at] == packedEnd {
		return packedEntry{}, false, p.end()
	}
	e, size := p.entry(p.at, p.read%2 == 1)
	if size == 0 {
		return packedEntry{}, false, p.damaged("invalid entry")
	}
	if p.form == ziplist && p.read > 0 {
		if before, _ := ziplistBefore(p.b[p.at:]); before != p.at-p.last {
			return packedEntry{}, false, p.damaged("the entry before it has %d bytes, not %d", p.at-p.last, before)
		}
	}
	p.last = p.at
	p.at += size
	p.read++
	return e, true, nil
}

// end checks the end of the value against its head.
func (p *packed) end() error {
	switch {
	case p.at != len(p.b)-1:
		return p.damaged("the end comes too early")
	case p.count >= 0 && p.read != p.count:
		return p.damaged("%d entries announced, %d found", p.count, p.read)
	case p.form == ziplist && p.read > 0 && int(binary.LittleEndian.Uint32(p.b[4:])) != p.last:
		return p.damaged("the offset of the last entry is wrong")
	}
	return nil
}

// entry returns the entry at a position and its size, or 0 if it is damaged. value must be true for a value in a
// zipmap.
func (p *packed) entry(at int, value bool) (e packedEntry, size int) {
	b := p.b[at:]
	switch p.form {
	case listpack:
		return listpackEntry(b)
	case ziplist:
		return ziplistEntry(b)
	case intset:
		return packedEntry{n: little(b[:p.wide]), number: true}, p.wide
	}
	return zipmapEntry(b, value)
}

// little returns the signed little-endian number in b, which has 1 to 8 bytes.
func little(b []byte) int64 {
	v := uint64(0)
	for i, c := range b {
		v |= uint64(c) << (8 * i)
	}
	shift := 64 - 8*len(b)
	return int64(v<<shift) >> shift
}

// listpackEntry returns the first entry of b, which must not be empty. Its first byte gives its form:
//
//	0nnnnnnn    a number            10nnnnnn        n bytes
//	110nnnnn n  a signed number     1110nnnn n      n bytes, most significant first as in the number before
//	F1 to F4    2, 3, 4 or 8 bytes  F0 4 bytes      that many bytes
func listpackEntry(b []byte) (e packedEntry, size int) {
	head, content := 1, 0
	switch c := b[0]; {
	case c < 0x80:
		e = packedEntry{n: int64(c), number: true}
	case c < 0xc0:
		content = int(c & 0x3f)
	case c < 0xf0:
		head = 2
		if len(b) < head {
			return e, 0
		}
		if c < 0xe0 {
			e = packedEntry{n: int64(c&0x1f)<<8 | int64(b[1]), number: true}
			if e.n >= 1<<12 {
				e.n -= 1 << 13
			}
		} else {
			content = int(c&0x0f)<<8 | int(b[1])
		}
	case c == 0xf0:
		head = 5
		if len(b) < head {
			return e, 0
		}
		content = int(binary.LittleEndian.Uint32(b[1:]))
	case c <= 0xf4:
		content, e.number = [...]int{2, 3, 4, 8}[c-0xf1], true
	default:
		return e, 0
	}
	if content >= len(b)-head { // the size follows
		return e, 0
	}
	size = head + content
	if e.number && content > 0 {
		e.n = little(b[head:size])
	} else if !e.number {
		e.text = b[head:size:size]
	}
	if size < 128 && int(b[size]) == size {
		return e, size + 1
	}
	var tmp [5]byte
	back := appendBack(tmp[:0], size)
	if back[0] == 0 && len(b) > size && b[size] != 0 { // Redis 8.8 leaves out the needless byte
		back = append(back[:0], back[1:]...)
		back[0] &^= 128
	}
	if !bytes.HasPrefix(b[size:], back) {
		return e, 0
	}
	return e, size + len(back)
}

// appendBack appends the size of an entry of a listpack. It is read from its end: all bytes but the first have the upper
// bit set. The sizes 16383, 2097151 and 268435455 take a byte more than they need. Source: redis src/listpack.c,
// lpEncodeBacklen.
func appendBack(dst []byte, size int) []byte {
	if size < 128 {
		return append(dst, byte(size))
	}
	groups := 2
	for groups < 5 && size >= 1<<(7*groups)-1 {
		groups++
	}
	for i := groups - 1; i >= 0; i-- {
		c := byte(size>>(7*i)) & 127
		if i < groups-1 {
			c |= 128
		}
		dst = append(dst, c)
	}
	return dst
}

// ziplistBefore returns the size of the entry before the first one of b, and the bytes of this size, or 0 if it is
// incomplete.
func ziplistBefore(b []byte) (before, head int) {
	if b[0] != 0xfe {
		return int(b[0]), 1
	} else if len(b) < 5 {
		return 0, 0
	}
	return int(binary.LittleEndian.Uint32(b[1:])), 5
}

// ziplistEntry returns the first entry of b, which must not be empty. After the size of the entry before it, a byte gives
// its form:
//
//	00nnnnnn      n bytes            C0 D0 E0   a number of 2, 4 or 8 bytes
//	01nnnnnn n    n bytes            F0 FE      a number of 3 bytes or 1 byte
//	80 4 bytes    that many bytes    F1 to FD   the numbers 0 to 12
//
// The lengths have their most significant byte first.
func ziplistEntry(b []byte) (e packedEntry, size int) {
	_, head := ziplistBefore(b)
	if head == 0 || head >= len(b) {
		return e, 0
	}
	content := 0
	c := b[head]
	head++
	switch {
	case c < 0x40:
		content = int(c)
	case c < 0x80:
		if head >= len(b) {
			return e, 0
		}
		content = int(c&0x3f)<<8 | int(b[head])
		head++
	case c < 0xc0:
		if len(b)-head < 4 {
			return e, 0
		}
		content = int(binary.BigEndian.Uint32(b[head:]))
		head += 4
	case c == 0xc0:
		content, e.number = 2, true
	case c == 0xd0:
		content, e.number = 4, true
	case c == 0xe0:
		content, e.number = 8, true
	case c == 0xf0:
		content, e.number = 3, true
	case c == 0xfe:
		content, e.number = 1, true
	case c > 0xf0 && c < 0xfe:
		return packedEntry{n: int64(c - 0xf1), number: true}, head
	default:
		return e, 0
	}
	if content > len(b)-head {
		return e, 0
	}
	size = head + content
	if e.number {
		e.n = little(b[head:size])
	} else {
		e.text = b[head:size:size]
	}
	return e, size
}

// zipmapEntry returns the first entry of b, which must not be empty: a field, or a value with its unused bytes.
func zipmapEntry(b []byte, value bool) (e packedEntry, size int) {
	head, content, unused := 1, int(b[0]), 0
	if content == zipmapUnknown {
		if len(b) < 5 {
			return e, 0
		}
		head, content = 5, int(binary.LittleEndian.Uint32(b[1:]))
	}
	if value {
		if head >= len(b) {
			return e, 0
		}
		unused = int(b[head])
		head++
	}
	if content > len(b)-head || unused > len(b)-head-content {
		return e, 0
	}
	return packedEntry{text: b[head : head+content : head+content]}, head + content + unused
}

// AppendListpack appends an entry of a listpack in the form that Redis chooses.
func AppendListpack(dst, s []byte) []byte {
	if n, ok := integer(s); ok {
		return AppendListpackInt(dst, n)
	}
	from := len(dst)
	switch {
	case len(s) < 1<<6:
		dst = append(dst, 0x80|byte(len(s)))
	case len(s) < 1<<12:
		dst = append(dst, 0xe0|byte(len(s)>>8), byte(len(s)))
	default:
		dst = binary.LittleEndian.AppendUint32(append(dst, 0xf0), uint32(len(s)))
	}
	dst = append(dst, s...)
	return appendBack(dst, len(dst)-from)
}

// AppendListpackInt is AppendListpack for the text of a number.
func AppendListpackInt(dst []byte, n int64) []byte {
	from := len(dst)
	dst = appendListpackNumber(dst, n)
	return appendBack(dst, len(dst)-from)
}

func appendListpackNumber(dst []byte, n int64) []byte {
	switch {
	case n >= 0 && n < 1<<7:
		return append(dst, byte(n))
	case n >= -1<<12 && n < 1<<12:
		return append(dst, 0xc0|byte(n>>8)&0x1f, byte(n))
	case n == int64(int16(n)):
		return binary.LittleEndian.AppendUint16(append(dst, 0xf1), uint16(n))
	case n >= -1<<23 && n < 1<<23:
		return append(dst, 0xf2, byte(n), byte(n>>8), byte(n>>16))
	case n == int64(int32(n)):
		return binary.LittleEndian.AppendUint32(append(dst, 0xf3), uint32(n))
	}
	return binary.LittleEndian.AppendUint64(append(dst, 0xf4), uint64(n))
}
