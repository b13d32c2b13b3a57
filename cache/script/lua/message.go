package lua

import (
	"encoding/binary"
	"math"
)

// maxMessageDepth is the number of tables within each other that cmsgpack encodes. Deeper ones become nil.
const maxMessageDepth = 16

var messageLibrary = []Function{
	{"pack", func(t *Thread, a Arguments) error {
		if len(a.Values) == 0 {
			return a.wrong(-1, "MessagePack pack needs input.")
		}
		b := t.state.buffer[:0]
		for _, v := range a.Values {
			var err error
			if b, err = t.appendMessage(b, v, 0); err != nil {
				return err
			}
		}
		t.state.buffer = b
		return t.returnOne(t.newBytes(b))
	}},
	{"unpack", func(t *Thread, a Arguments) error {
		text := a.text(0)
		if a.err != nil {
			return a.err
		}
		return t.unpackMessages(text, 0, 0)
	}},
	{"unpack_one", func(t *Thread, a Arguments) error {
		offset, text := a.optionalLong(1, 0), a.text(0) // Redis's Lua checks the numbers first
		if a.err != nil {
			return a.err
		}
		return t.unpackMessages(text, 1, offset)
	}},
	{"unpack_limit", func(t *Thread, a Arguments) error {
		limit, offset, text := a.long(1), a.optionalLong(2, 0), a.text(0)
		if a.err != nil {
			return a.err
		}
		return t.unpackMessages(text, limit, offset)
	}},
}

func (t *Thread) appendMessage(b []byte, v Value, depth int) ([]byte, error) {
	t.state.Spend(Step)
	if err := t.fits(len(b)); err != nil {
		return b, err
	}
	switch {
	case v.n == kindString:
		s := v.str().s
		switch n := len(s); {
		case n < 32:
			b = append(b, 0xa0|byte(n))
		case n <= math.MaxUint8:
			b = append(b, 0xd9, byte(n))
		case n <= math.MaxUint16:
			b = binary.BigEndian.AppendUint16(append(b, 0xda), uint16(n))
		default:
			b = binary.BigEndian.AppendUint32(append(b, 0xdb), uint32(n))
		}
		return append(b, s...), nil
	case v.isNumber():
		return appendMessageNumber(b, v.num()), nil
	case v.n == kindTrue:
		return append(b, 0xc3), nil
	case v.n == kindFalse:
		return append(b, 0xc2), nil
	case v.n != kindTable || depth == maxMessageDepth:
		return append(b, 0xc0), nil
	}
	table := v.table()
	n, isList := table.elements()
	var err error
	if isList {
		b = appendMessageSize(b, 0x90, 0xdc, n)
		for i := 1; i <= n && err == nil; i++ {
			b, err = t.appendMessage(b, table.At(i), depth+1)
		}
		return b, err
	}
	b = appendMessageSize(b, 0x80, 0xde, n)
	for key, element := range table.all {
		if b, err = t.appendMessage(b, key, depth+1); err == nil {
			b, err = t.appendMessage(b, element, depth+1)
		}
		if err != nil {
			break
		}
	}
	return b, err
}

// elements returns the number of elements, and reports whether their keys are the numbers from 1 on.
func (t *Table) elements() (n int, isList bool) {
	most := 0.0
	isList = true
	for key := range t.all {
		if f := key.num(); !key.isNumber() || f <= 0 || f != float64(int32(f)) {
			isList = false
		} else {
			most = max(most, f)
		}
		n++
	}
	return n, isList && float64(n) == most
}

func appendMessageSize(b []byte, small, large byte, n int) []byte {
	switch {
	case n < 16:
		return append(b, small|byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, large), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(b, large+1), uint32(n))
}

func appendMessageNumber(b []byte, f float64) []byte {
	if n := int64(toInteger(f)); float64(n) == f {
		switch {
		case n >= -32 && n <= 127:
			return append(b, byte(n))
		case n >= 0 && n <= math.MaxUint8:
			return append(b, 0xcc, byte(n))
		case n >= 0 && n <= math.MaxUint16:
			return binary.BigEndian.AppendUint16(append(b, 0xcd), uint16(n))
		case n >= 0 && n <= math.MaxUint32:
			return binary.BigEndian.AppendUint32(append(b, 0xce), uint32(n))
		case n >= 0:
			return binary.BigEndian.AppendUint64(append(b, 0xcf), uint64(n))
		case n >= math.MinInt8:
			return append(b, 0xd0, byte(n))
		case n >= math.MinInt16:
			return binary.BigEndian.AppendUint16(append(b, 0xd1), uint16(n))
		case n >= math.MinInt32:
			return binary.BigEndian.AppendUint32(append(b, 0xd2), uint32(n))
		}
		return binary.BigEndian.AppendUint64(append(b, 0xd3), uint64(n))
	}
	if short := float32(f); float64(short) == f {
		return binary.BigEndian.AppendUint32(append(b, 0xca), math.Float32bits(short))
	}
	return binary.BigEndian.AppendUint64(append(b, 0xcb), bitsOf(f))
}

// bitsOf returns the bits of a number. All NaNs have the same, whatever the processor.
func bitsOf(f float64) uint64 {
	if f != f {
		return 0xFFF8_0000_0000_0000
	}
	return math.Float64bits(f)
}

// unpackMessages decodes a text from an offset on: all values, or up to a limit. With a limit or an offset the first result is the
// offset of the next value, or -1 at the end.
func (t *Thread) unpackMessages(text string, limit, offset int) error {
	all := limit == 0 && offset == 0
	switch {
	case offset < 0 || limit < 0:
		return t.Errorf("Invalid request to unpack with offset of %d and limit of %d.", int32(offset), int32(len(text)))
	case offset > len(text):
		return t.Errorf("Start offset %d greater than input length %d.", int32(offset), int32(len(text)))
	case all:
		limit = math.MaxInt32
	}
	r := messageReader{t: t, rest: text[offset:]}
	t.results = t.results[:0]
	if !all {
		t.results = append(t.results, Nil)
	}
	for n := 0; n < limit && len(r.rest) > 0; n++ {
		if n >= 7900 {
			return t.Errorf("stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)")
		}
		v := r.value(0)
		if r.err != nil {
			return r.err
		}
		t.results = append(t.results, v)
	}
	if !all {
		at := len(text) - len(r.rest)
		if len(r.rest) == 0 {
			at = -1
		}
		t.results[0] = Number(float64(at))
	}
	return nil
}

// messageReader decodes MessagePack.
type messageReader struct {
	t    *Thread
	rest string
	err  error
}

func (r *messageReader) fail(text string) {
	if r.err == nil {
		r.err = r.t.Errorf("%s", text)
	}
}

// take returns the next n bytes.
func (r *messageReader) take(n int) string {
	if r.err != nil || n > len(r.rest) {
		r.fail("Missing bytes in input.")
		return ""
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

// number returns the next n bytes as a number.
func (r *messageReader) number(n int) (x uint64) {
	for _, c := range []byte(r.take(n)) {
		x = x<<8 | uint64(c)
	}
	return x
}

func (r *messageReader) value(depth int) Value {
	r.t.state.Spend(Step)
	head := r.take(1)
	if r.err != nil {
		return Nil
	}
	switch c := head[0]; {
	case c < 0x80:
		return Number(float64(c))
	case c < 0x90:
		return r.table(int(c&15), true, depth)
	case c < 0xa0:
		return r.table(int(c&15), false, depth)
	case c < 0xc0:
		return r.string(int(c & 31))
	case c >= 0xe0:
		return Number(float64(int8(c)))
	case c == 0xc0:
		return Nil
	case c == 0xc2:
		return False
	case c == 0xc3:
		return True
	case c == 0xca:
		return Number(float64(math.Float32frombits(uint32(r.number(4)))))
	case c == 0xcb:
		return Number(math.Float64frombits(r.number(8)))
	case c == 0xcf:
		return Number(float64(int64(r.number(8)))) // as in Redis
	case c >= 0xcc && c <= 0xce:
		return Number(float64(r.number(1 << (c - 0xcc))))
	case c == 0xd0:
		return Number(float64(int8(r.number(1))))
	case c == 0xd1:
		return Number(float64(int16(r.number(2))))
	case c == 0xd2:
		return Number(float64(int32(r.number(4))))
	case c == 0xd3:
		return Number(float64(int64(r.number(8))))
	case c >= 0xd9 && c <= 0xdb:
		return r.string(int(r.number(1 << (c - 0xd9))))
	case c >= 0xdc:
		return r.table(int(r.number(2<<(c&1))), c >= 0xde, depth)
	}
	r.fail("Bad data format in input.")
	return Nil
}

func (r *messageReader) string(n int) Value {
	s := r.take(n)
	if r.err != nil {
		return Nil
	}
	v, err := r.t.NewString(s)
	r.err = err
	return v
}

func (r *messageReader) table(n int, isMap bool, depth int) Value {
	if depth > maxJSONDepth {
		r.fail("Bad data format in input.")
		return Nil
	}
	table, err := r.t.NewTable(0, 0)
	if err != nil {
		r.err = err
		return Nil
	}
	for i := 1; i <= n && r.err == nil; i++ {
		key := number(float64(i))
		if isMap {
			key = r.value(depth + 1)
		}
		v := r.value(depth + 1)
		if r.err == nil {
			r.err = r.t.setIndex(tableValue(table), key, v)
		}
	}
	return tableValue(table)
}
