package binlog

import (
	"bytes"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"duva/cluster/origin/driver/keyvariants"
	"duva/persist/binreader"
)

// Column type codes in the binlog.
const (
	typeTiny, typeShort, typeLong, typeFloat, typeDouble        = 1, 2, 3, 4, 5
	typeLongLong, typeMedium, typeDate, typeYear                = 8, 9, 10, 13
	typeVarchar, typeBit, typeTimestamp, typeDatetime, typeTime = 15, 16, 17, 18, 19
	typeVector, typeJSON, typeDecimal, typeEnum, typeSet        = 242, 245, 246, 247, 248
	typeBlob, typeChar, typeGeometry                            = 252, 254, 255
)

var fixedSizes = [256]uint8{
	typeTiny: 1, typeShort: 2, typeMedium: 3, typeLong: 4, typeLongLong: 8, typeYear: 1, typeDate: 3,
	typeTime: 3, typeTimestamp: 4, typeDatetime: 5, // excluding fractional seconds
}

// storage describes how a column is encoded in the binlog.
type storage struct {
	kind         byte
	size, prefix uint64 // size of a fixed-length value, or of the length prefix of a variable one
	digits       uint64 // fractional second digits
}

// layoutOf returns the storage of each column, given a table map's types and metadata. It returns nil if any type is
// unknown, or if there are more than maxColumns.
func layoutOf(kinds, parameters []byte) (layout []storage) {
	f := &fields{binreader.At(parameters)}
	for _, kind := range kinds {
		s := storageOf(kind, f)
		if s.size+s.prefix == 0 || f.Bad || len(layout) == maxColumns {
			return nil
		}
		layout = append(layout, s)
	}
	return layout
}

func storageOf(kind byte, f *fields) storage {
	s := storage{kind: kind, size: uint64(fixedSizes[kind])}
	switch kind {
	case typeFloat, typeDouble:
		s.size = f.Little(1)
	case typeTime, typeTimestamp, typeDatetime:
		s.digits = min(f.Little(1), 6)
		s.size += (s.digits + 1) / 2
	case typeBit:
		s.size = min(f.Little(1), 1) + f.Little(1)
	case typeDecimal: // four bytes per nine digits, on each side of the decimal point
		size := func(digits uint64) uint64 { return digits/9*4 + (digits%9+1)/2 }
		precision, scale := f.Little(1), f.Little(1)
		s.size = size(precision-scale) + size(scale)
	case typeBlob, typeJSON, typeGeometry, typeVector:
		s.prefix = f.Little(1)
	case typeVarchar:
		s.prefix = 1 + min(f.Little(2)>>8, 1)
	case typeChar:
		switch actual, length := f.Little(1), f.Little(1); actual {
		case typeEnum, typeSet:
			s.kind, s.size = byte(actual), length
		case typeChar:
			s.prefix = 1
		default: // a CHAR of more than 255 bytes, whose type byte also holds the length's upper bits
			s.prefix = 2
		}
	}
	return s
}

// Column is a column that keys are built from, with the properties that the binlog omits.
type Column struct {
	At       int // position in the table, from 0
	Unsigned bool
	Latin    bool // its character set matches UTF-8 only for ASCII
	Trimmed  bool // keys omit its trailing spaces, which comparisons may ignore
	Width    int  // width of a BINARY column, whose trailing zeros are not logged
	UUID     bool // it has MariaDB's UUID type, which is logged as BINARY(16)
}

// keyText returns a copy of a stored value as keys spell it, or nil if that is unknown.
func (c Column) keyText(s storage, value []byte) []byte {
	switch s.kind {
	case typeTiny, typeShort, typeMedium, typeLong, typeLongLong:
		if c.Unsigned {
			return strconv.AppendUint(nil, binreader.LittleEndian(value), 10)
		}
		spare := 64 - 8*len(value)
		return strconv.AppendInt(nil, int64(binreader.LittleEndian(value))<<spare>>spare, 10)
	case typeChar, typeVarchar, typeBlob:
		if c.UUID {
			var id [16]byte
			copy(id[:], value)
			return keyvariants.UUID(id[:])
		}
		if c.Latin && bytes.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf }) {
			return nil
		}
		if c.Trimmed {
			value = bytes.TrimRight(value, " ")
		}
		text := make([]byte, max(len(value), c.Width))
		copy(text, value)
		return text
	case typeDate:
		n := binreader.LittleEndian(value)
		return fmt.Appendf(nil, "%04d-%02d-%02d", n>>9, n>>5&15, n&31)
	case typeDatetime:
		n := binreader.BigEndian(value[:5])
		months := n >> 22 & (1<<17 - 1)
		text := fmt.Appendf(nil, "%04d-%02d-%02d", months/13, months%13, n>>17&31)
		text = fmt.Appendf(text, " %02d:%02d:%02d", n>>12&31, n>>6&63, n&63)
		return s.appendFraction(text, value[5:])
	case typeTimestamp:
		if seconds := int64(binreader.BigEndian(value[:4])); seconds != 0 {
			return s.appendFraction(time.Unix(seconds, 0).UTC().AppendFormat(nil, time.DateTime), value[4:])
		}
	}
	return nil
}

// appendFraction appends fractional seconds, which are stored with an even number of digits.
func (s storage) appendFraction(text, fraction []byte) []byte {
	if s.digits == 0 {
		return text
	}
	return fmt.Appendf(text, ".%0*d", 2*len(fraction), binreader.BigEndian(fraction))[:len(text)+1+int(s.digits)]
}
