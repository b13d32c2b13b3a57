package binlog

import "math/bits"

// fields reads the parts of an event. After the first one that is missing, short is set and all results are zero.
type fields struct {
	rest  []byte
	short bool
}

func (f *fields) bytes(n uint64) (b []byte) {
	if n > uint64(len(f.rest)) {
		*f = fields{short: true}
		return nil
	}
	b, f.rest = f.rest[:n:n], f.rest[n:]
	return b
}

// fixed reads a number with a size in bytes.
func (f *fields) fixed(size uint64) uint64 { return littleEndian(f.bytes(size)) }

// packed reads a number whose first byte is its value, or says that 2, 3 or 8 bytes follow.
func (f *fields) packed() uint64 {
	first := f.fixed(1)
	switch first {
	case 252, 253:
		return f.fixed(first - 250)
	case 254:
		return f.fixed(8)
	}
	return first
}

// varying reads a number whose lowest bits are a one for each further byte, and then a zero.
func (f *fields) varying() uint64 {
	first := f.fixed(1)
	further := uint64(bits.TrailingZeros64(^first))
	if further == 8 {
		return f.fixed(8)
	}
	return (f.fixed(further)<<8 | first) >> (further + 1)
}

// name reads a text of some length, and the zero after it.
func (f *fields) name(length uint64) string {
	name := string(f.bytes(length))
	f.bytes(1)
	return name
}

// bitmap has a bit for each column, the lowest first.
type bitmap []byte

func (f *fields) bitmap(columns int) bitmap { return f.bytes(uint64(columns+7) / 8) }

func (b bitmap) has(i int) bool { return i/8 < len(b) && b[i/8]>>(i%8)&1 != 0 }

func littleEndian(b []byte) (n uint64) {
	for i, c := range b {
		n |= uint64(c) << (8 * i)
	}
	return n
}

func bigEndian(b []byte) (n uint64) {
	for _, c := range b {
		n = n<<8 | uint64(c)
	}
	return n
}
