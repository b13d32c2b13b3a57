package rdb

import (
	"encoding/binary"
	"math"
	"strconv"
)

// Encoder appends items to bytes. The result depends only on the arguments. So several Encoders can encode items of one
// file, if each of their buffers begins with AppendSelect.
//
// The zero value is valid. An Encoder that compresses takes 32 KiB.
type Encoder struct {
	Compress bool // compress strings of more than 20 bytes if that saves space, as rdbcompression requires
	Valkey   bool // write TypeExpiringHash in the form of Valkey, for a file of VersionValkey

	// ActiveTimes keeps the time at which each consumer of a TypeStream has last got an entry. Redis 7.0 cannot load such a stream, and the version
	// does not show it, so this is for files and payloads that only this server reads.
	ActiveTimes bool

	Use Use // of the next items in a file; a payload has none

	lzf  *compressor
	open unfinished
}

// compressMin is the length of the shortest string that is compressed. Source: redis src/rdb.c, rdbSaveRawString.
const compressMin = 21

// AppendString appends an item with a string value. deadline is in Unix milliseconds, or 0 for none. Beside key and
// value it appends at most 30 bytes, and 14 more for a Use.
func (e *Encoder) AppendString(dst, key, value []byte, deadline int64) []byte {
	dst = e.appendKey(dst, key, TypeString, deadline)
	return e.appendString(dst, value)
}

// AppendHead appends an item without the bytes of its value. The caller writes them next, which saves a copy of a large
// value.
func (e *Encoder) AppendHead(dst, key []byte, valueBytes int, deadline int64) []byte {
	dst = e.appendKey(dst, key, TypeString, deadline)
	return appendLength(dst, uint64(valueBytes))
}

// AppendFunction appends a library of functions. All of them come before the first item.
func (e *Encoder) AppendFunction(dst, source []byte) []byte {
	return e.appendString(append(dst, opFunction), source)
}

// AppendSelect appends the number of the database to which the next items belong.
func AppendSelect(dst []byte, db int) []byte {
	return appendLength(append(dst, opSelect), uint64(db))
}

// AppendResize appends the number of items in the database, and the number of those with a deadline. A reader may
// allocate memory for them. Call it after AppendSelect.
func AppendResize(dst []byte, items, deadlines int64) []byte {
	dst = appendLength(append(dst, opResize), uint64(items))
	return appendLength(dst, uint64(deadlines))
}

// AppendAux appends a named value. Readers ignore unknown names.
func AppendAux(dst []byte, name, value string) []byte {
	var e Encoder
	dst = e.appendString(append(dst, opAux), []byte(name))
	return e.appendString(dst, []byte(value))
}

// appendKey appends the parts of an item that come before its value.
func (e *Encoder) appendKey(dst, key []byte, t Type, deadline int64) []byte {
	dst = AppendPreamble(dst, deadline, e.Use)
	return e.appendString(append(dst, byte(e.written(t))), key)
}

// AppendPreamble appends the parts of an item that come before its Event.Offset.
func AppendPreamble(dst []byte, deadline int64, use Use) []byte {
	if deadline != 0 {
		dst = binary.LittleEndian.AppendUint64(append(dst, opExpireMillis), uint64(deadline))
	}
	return use.appendTo(dst)
}

// appendString appends a string in its shortest form.
func (e *Encoder) appendString(dst, s []byte) []byte {
	if n, ok := shortInt(s); ok {
		return appendInt(dst, n)
	}
	if e.Compress && len(s) >= compressMin {
		if e.lzf == nil {
			e.lzf = newCompressor()
		}
		if out, ok := e.lzf.appendString(dst, s); ok {
			return out
		}
	}
	dst = appendLength(dst, uint64(len(s)))
	return append(dst, s...)
}

func appendNumber(dst []byte, n int64) []byte {
	if n == int64(int32(n)) {
		return appendInt(dst, int32(n))
	}
	var tmp [20]byte
	text := strconv.AppendInt(tmp[:0], n, 10)
	return append(appendLength(dst, uint64(len(text))), text...)
}

func appendInt(dst []byte, n int32) []byte {
	switch {
	case n == int32(int8(n)):
		return append(dst, lengthCoded<<6|codedInt8, byte(n))
	case n == int32(int16(n)):
		return binary.LittleEndian.AppendUint16(append(dst, lengthCoded<<6|codedInt16), uint16(n))
	}
	return binary.LittleEndian.AppendUint32(append(dst, lengthCoded<<6|codedInt32), uint32(n))
}

// shortInt returns the 32-bit number whose text is s, and reports whether there is one.
func shortInt(s []byte) (int32, bool) {
	if len(s) > len("-2147483648") {
		return 0, false
	}
	n, ok := integer(s)
	return int32(n), ok && n == int64(int32(n))
}

// integer returns the 64-bit number whose text is s, and reports whether there is one. "007", "+5" and "-0" are not the
// text of a number.
func integer(s []byte) (int64, bool) {
	if len(s) == 0 || len(s) > len("-9223372036854775808") {
		return 0, false
	}
	digits, negative := s, s[0] == '-'
	if negative {
		digits = s[1:]
	}
	if len(digits) == 0 || len(digits) > len("9223372036854775808") || digits[0] == '0' && len(s) > 1 {
		return 0, false
	}
	n := uint64(0)
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint64(c-'0')
	}
	if negative {
		return -int64(n), n <= 1<<63
	}
	return int64(n), n < 1<<63
}

func appendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, length14<<6|byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(dst, length32), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(dst, length64), n)
}
