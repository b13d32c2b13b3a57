package cache

import (
	"encoding/binary"
	"math"
)

// BITFIELD reads and writes integers of 1 to 64 bits anywhere in a string. The first bit of a field is its most significant one.

// fieldType is the type of a field, such as i16 or u8.
type fieldType struct {
	bits   int
	signed bool
}

// overflow says how a field changes if its new value does not fit.
type overflow uint8

const (
	wrapping   overflow = iota // the higher bits are lost
	saturating                 // the field gets the nearest value that fits
	failing                    // the field does not change, and the reply is nil
)

// fieldOperation is one of the operations of a BITFIELD command.
type fieldOperation struct {
	fieldType
	action   byte // 'g'et, 's'et, 'i'ncrby
	overflow overflow
	at       int   // the first bit
	operand  int64 // the new value, or the increment
}

const errFieldType = "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."

func parseFieldType(arg []byte) (t fieldType, ok bool) {
	if len(arg) == 0 || arg[0] != 'i' && arg[0] != 'u' {
		return t, false
	}
	t.signed = arg[0] == 'i'
	n, ok := ParseInt(arg[1:])
	t.bits = int(n)
	return t, ok && n >= 1 && (n <= 63 || n == 64 && t.signed)
}

// nextFieldOperation reads the operation at the beginning of args and returns the arguments after it. Options such as OVERFLOW change
// mode, which holds for the operations behind them. action is 0 if there is no further operation. If the operation is invalid,
// fault is the error reply.
func nextFieldOperation(args [][]byte, mode *overflow) (o fieldOperation, rest [][]byte, fault string) {
	for len(args) > 1 && Is(args[0], "overflow") {
		switch {
		case Is(args[1], "wrap"):
			*mode = wrapping
		case Is(args[1], "sat"):
			*mode = saturating
		case Is(args[1], "fail"):
			*mode = failing
		default:
			return o, nil, "ERR Invalid OVERFLOW type specified"
		}
		args = args[2:]
	}
	n := 4
	switch {
	case len(args) == 0:
		return o, nil, ""
	case len(args) >= 3 && Is(args[0], "get"):
		o.action, n = 'g', 3
	case len(args) >= 4 && Is(args[0], "set"):
		o.action = 's'
	case len(args) >= 4 && Is(args[0], "incrby"):
		o.action = 'i'
	default:
		return o, nil, ErrSyntax
	}
	o.overflow = *mode
	var ok bool
	if o.fieldType, ok = parseFieldType(args[1]); !ok {
		return o, nil, errFieldType
	}
	if o.at, ok = parseBitOffset(args[2], o.bits); !ok {
		return o, nil, errBitOffset
	}
	if n == 4 {
		if o.operand, ok = ParseInt(args[3]); !ok {
			return o, nil, ErrNotInteger
		}
	}
	return o, args[n:], ""
}

// OnlyReadsFields reports whether a BITFIELD command has no operation that may change its key. The operations may be invalid.
func OnlyReadsFields(args [][]byte) bool {
	for args = args[2:]; len(args) > 0; {
		switch {
		case len(args) >= 3 && Is(args[0], "get"):
			args = args[3:]
		case len(args) >= 2 && Is(args[0], "overflow"):
			args = args[2:]
		default:
			return false
		}
	}
	return true
}

// surveyFields checks all operations of a call, and returns their number and the length of the string that they need to write.
func surveyFields(args [][]byte) (operations, length int, fault string) {
	var mode overflow
	for args = args[2:]; ; operations++ {
		o, rest, fault := nextFieldOperation(args, &mode)
		if fault != "" || o.action == 0 {
			return operations, length, fault
		}
		if o.action != 'g' {
			length = max(length, (o.at+o.bits+7)/8)
		}
		args = rest
	}
}

// fieldsPad is Command.pads for BITFIELD.
func fieldsPad(args [][]byte) bool {
	_, _, fault := surveyFields(args)
	return fault == ""
}

func runBitField(s *Space, c *Call) {
	operations, length, fault := surveyFields(c.Args)
	if fault != "" {
		c.Reply.Error(fault)
		return
	}
	if length == 0 {
		s.readFields(c, operations)
		return
	}
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok || !c.lengthens(it, length) {
		return
	}
	extended := !it.ok() || it.length() < length
	if extended {
		s.setRange(c, k, it, length, nil)
		it, _ = s.find(c, k)
	}
	changed := false
	var mode overflow
	c.Reply.Array(operations)
	for args := c.Args[2:]; ; {
		o, rest, _ := nextFieldOperation(args, &mode)
		if o.action == 0 {
			break
		}
		args = rest
		old := o.read(it)
		value, written := o.run(c, old)
		if written && value != old {
			s.writeField(c, k, it, &o, value)
		}
		changed = changed || written && (extended || value != old)
	}
	if changed {
		s.event(c, k, EventString, "setbit")
	} else {
		s.keep(c, k, it)
	}
}

func runBitFieldRO(s *Space, c *Call) {
	operations, length, fault := surveyFields(c.Args)
	if fault != "" {
		c.Reply.Error(fault)
		return
	}
	if length > 0 {
		c.Reply.Error("ERR BITFIELD_RO only supports the GET subcommand")
		return
	}
	s.readFields(c, operations)
}

// readFields runs operations that change nothing.
func (s *Space) readFields(c *Call, operations int) {
	it, ok := s.readString(c, &c.Keys[0])
	if !ok {
		return
	}
	var mode overflow
	c.Reply.Array(operations)
	for args := c.Args[2:]; ; {
		o, rest, _ := nextFieldOperation(args, &mode)
		if o.action == 0 {
			return
		}
		c.Reply.Int(o.read(it))
		args = rest
	}
}

// run replies to an operation on a field with an old value. It returns the new one, and reports whether to write it.
func (o *fieldOperation) run(c *Call, old int64) (value int64, writes bool) {
	if o.action == 'g' {
		c.Reply.Int(old)
		return old, false
	}
	from, increment := o.operand, int64(0)
	if o.action == 'i' {
		from, increment = old, o.operand
	}
	value, fits := o.add(from, increment, o.overflow)
	switch {
	case !fits && o.overflow == failing:
		c.Reply.Null()
		return old, false
	case o.action == 'i':
		c.Reply.Int(value)
	default:
		c.Reply.Int(old)
	}
	return value, true
}

// A field window has the bytes of a string in which a field lies. A field of 64 bits may need 9 of them.
type fieldWindow [9]byte

// bytes returns the number of bytes in which the field lies.
func (o *fieldOperation) bytes() int { return (o.at%8 + o.bits + 7) / 8 }

// read returns the value of the field. The item may be zero. Behind the end of its string all bits are 0.
func (o *fieldOperation) read(it item) int64 {
	var w fieldWindow
	if it.ok() {
		it.read(w[:o.bytes()], o.at/8)
	}
	return o.value(w.field(o.at%8, o.bits))
}

func (s *Space) writeField(c *Call, k *Key, it item, o *fieldOperation, value int64) {
	var w fieldWindow
	it.read(w[:o.bytes()], o.at/8)
	w.set(o.at%8, o.bits, uint64(value))
	s.setRange(c, k, it, o.at/8, w[:o.bytes()])
}

// value returns the number that the lowest bits of x are in this type.
func (t fieldType) value(x uint64) int64 {
	x <<= 64 - t.bits
	if t.signed {
		return int64(x) >> (64 - t.bits)
	}
	return int64(x >> (64 - t.bits))
}

// add returns the sum of a number and an increment as a value of this type, and reports whether it fits without overflow. The number may
// be one that does not fit.
func (t fieldType) add(n, increment int64, mode overflow) (sum int64, fits bool) {
	var least, most int64
	var low, high bool
	if t.signed {
		most = math.MaxInt64 >> (64 - t.bits)
		least = -most - 1
		// most-n overflows if n is close to the least int64. It does so in Redis, too, which then returns the highest value.
		high = n > most || (t.bits < 64 || n >= 0) && increment > most-n
		low = n < least || (t.bits < 64 || n < 0) && increment < least-n
	} else {
		most = math.MaxInt64 >> (63 - t.bits)
		high = n < 0 || n > most || increment > most-n // a negative n is a large number without a sign
		low = increment < -n
	}
	switch {
	case !high && !low || mode != saturating:
		return t.value(uint64(n + increment)), !high && !low
	case high:
		return most, false
	}
	return least, false
}

// field returns n bits as an integer.
func (w *fieldWindow) field(at, n int) uint64 {
	return (binary.BigEndian.Uint64(w[:])<<at | uint64(w[8])>>(8-at)) >> (64 - n)
}

// set replaces n bits by the lowest bits of an integer.
func (w *fieldWindow) set(at, n int, x uint64) {
	for end := at + n; end > at; {
		i, right := (end-1)/8, 7-(end-1)%8 // the byte, and the number of its bits behind the field
		taken := min(end-at, 8-right)
		mask := byte(1<<taken-1) << right
		w[i] = w[i]&^mask | byte(x)<<right&mask
		x >>= taken
		end -= taken
	}
}
