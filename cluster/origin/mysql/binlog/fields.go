package binlog

import (
	"math/bits"

	"duva/persist/binreader"
)

// fields reads the parts of an event.
type fields struct{ binreader.Cursor }

// varint reads a variable-length integer. Its lowest bits hold a 1 for each additional byte, followed by a 0.
func (f *fields) varint() uint64 {
	first := f.Little(1)
	extraBytes := uint64(bits.TrailingZeros64(^first))
	if extraBytes == 8 {
		return f.Little(8)
	}
	return (f.Little(extraBytes)<<8 | first) >> (extraBytes + 1)
}

// name reads a string of the given length, and its terminating NUL.
func (f *fields) name(length uint64) string {
	name := string(f.Take(length))
	f.Take(1)
	return name
}

// bitmap has one bit per column, least significant first.
type bitmap []byte

func (f *fields) bitmap(columns int) bitmap { return f.Take(uint64(columns+7) / 8) }

func (b bitmap) has(i int) bool { return i/8 < len(b) && b[i/8]>>(i%8)&1 != 0 }
