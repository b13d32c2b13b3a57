package mywire

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"duva/persist/binreader"
)

// Column type codes. Values of the types that aren't listed are read as plain strings.
const (
	typeTiny      = 1
	typeShort     = 2
	typeLong      = 3
	typeFloat     = 4
	typeDouble    = 5
	typeTimestamp = 7
	typeLongLong  = 8
	typeInt24     = 9
	typeDate      = 10
	typeTime      = 11
	typeDateTime  = 12
	typeYear      = 13
	typeBit       = 16
	typeJSON      = 245
	typeDecimal   = 246
	typeBlob      = 252
	typeVarString = 253
)

var integerBytes = [256]uint64{typeTiny: 1, typeShort: 2, typeYear: 2, typeLong: 4, typeInt24: 4, typeLongLong: 8}

// Kind classifies the values in a column.
type Kind uint8

// The kinds of columns.
const (
	Text Kind = iota
	Binary
	Number
	Bits // BIT: a number, but the server doesn't parse a string as one, so a parameter needs a cast
	JSON
	Date
	DateTime // DATETIME or TIMESTAMP
)

// Column describes a column of a result.
type Column struct {
	Name string
	Kind Kind

	code, decimals byte
	unsigned       bool
	definition     string // the raw definition packet
}

// read decodes a column definition. extended means that it includes MariaDB's extended metadata.
func (c *Column) read(f *fields, extended bool) {
	const binaryCollation, unsignedFlag = 63, 32
	for range 4 { // catalog, schema, table alias and table name
		f.text()
	}
	c.Name = string(f.text())
	f.text() // the column's original name
	isJSON := extended && bytes.HasSuffix(f.text(), []byte("\x01\x04json"))
	_, collation, _ := f.Packed(), f.Little(2), f.Little(4)
	c.code, c.unsigned, c.decimals = byte(f.Little(1)), f.Little(2)&unsignedFlag != 0, byte(f.Little(1))
	switch {
	case isJSON || c.code == typeJSON:
		c.Kind = JSON
	case integerBytes[c.code] > 0 || c.code == typeFloat || c.code == typeDouble || c.code == typeDecimal:
		c.Kind = Number
	case c.code == typeBit:
		c.Kind = Bits
	case c.code == typeDate:
		c.Kind = Date
	case c.code == typeDateTime || c.code == typeTimestamp:
		c.Kind = DateTime
	case collation == binaryCollation && c.code != typeTime:
		c.Kind = Binary
	default:
		c.Kind = Text
	}
}

// value decodes a value in the binary protocol, and returns it as text.
func (c *Column) value(f *fields) []byte {
	switch size := integerBytes[c.code]; {
	case size > 0 && c.unsigned:
		return strconv.AppendUint(nil, f.Little(size), 10)
	case size > 0:
		unused := 64 - 8*size
		return strconv.AppendInt(nil, int64(f.Little(size))<<unused>>unused, 10)
	case c.code == typeFloat:
		return formatFloat(float64(math.Float32frombits(uint32(f.Little(4)))), 32)
	case c.code == typeDouble:
		return formatFloat(math.Float64frombits(f.Little(8)), 64)
	}
	text := f.text()
	parts := fields{binreader.At(text)} // dates and times omit trailing fields that are zero
	switch c.code {
	case typeBit:
		return strconv.AppendUint(nil, binreader.BigEndian(text), 10)
	case typeDecimal:
		for len(text) > 1 && text[0] == '0' && text[1] != '.' { // strip ZEROFILL padding
			text = text[1:]
		}
	case typeDate, typeDateTime, typeTimestamp:
		text = fmt.Appendf(nil, "%04d-%02d-%02d", parts.Little(2), parts.Little(1), parts.Little(1))
		if c.code != typeDate {
			return c.appendClock(append(text, ' '), 0, &parts)
		}
	case typeTime:
		sign := []byte("-")[:parts.Little(1)&1]
		return c.appendClock(sign, parts.Little(4), &parts)
	}
	return text
}

func (c *Column) appendClock(out []byte, days uint64, f *fields) []byte {
	out = fmt.Appendf(out, "%02d:%02d:%02d", 24*days+f.Little(1), f.Little(1), f.Little(1))
	if c.decimals == 0 {
		return out
	}
	return fmt.Appendf(out, ".%06d", f.Little(4))[:len(out)+1+int(min(c.decimals, 6))]
}

// formatFloat formats x with the fewest digits that parse back to it.
func formatFloat(x float64, bits int) []byte {
	if size := math.Abs(x); 1e-4 <= size && size < 1e15 {
		return strconv.AppendFloat(nil, x, 'f', -1, bits)
	}
	return strconv.AppendFloat(nil, x, 'g', -1, bits)
}
