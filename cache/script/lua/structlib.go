package lua

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"
)

// structFormat reads the format of struct.pack and struct.unpack, option by option.
type structFormat struct {
	a     *Arguments
	rest  string
	order binary.AppendByteOrder
	align int
	sizes bool // struct.size ignores letters and digits that are no options
}

func (a *Arguments) structFormat() *structFormat {
	text := a.text(0)
	a.t.state.Spend(len(text) * Step)
	return &structFormat{a: a, rest: cString(text), order: binary.LittleEndian, align: 1}
}

// digits reads a number, or returns another one if there is none.
func (f *structFormat) digits(otherwise int) int {
	if f.rest == "" || !isDigit(f.rest[0]) {
		return otherwise
	}
	n := 0
	for f.rest != "" && isDigit(f.rest[0]) {
		if n = n*10 + int(f.rest[0]-'0'); n > math.MaxInt32 {
			f.fail("integral size overflow")
			return 0
		}
		f.rest = f.rest[1:]
	}
	return n
}

func (f *structFormat) fail(text string) {
	if f.a.err == nil {
		f.a.err = f.a.t.Errorf("%s", text)
	}
}

// next returns the next option with its size and the padding before it. at is the number of bytes before the padding.
func (f *structFormat) next(at int) (option byte, size, padding int) {
	option, f.rest = f.rest[0], f.rest[1:]
	switch option {
	case 'b', 'B', 'x':
		size = 1
	case 'h', 'H':
		size = 2
	case 'l', 'L', 'd':
		size = 8
	case 'f':
		size = 4
	case 'c':
		return option, f.digits(1), 0
	case 'i', 'I':
		size = f.digits(4)
		if size > 32 {
			f.fail("integral size " + strconv.Itoa(size) + " is larger than limit of 32")
		}
	case 's', ' ':
	case '>':
		f.order = binary.BigEndian
	case '<':
		f.order = binary.LittleEndian
	case '!':
		if f.align = f.digits(8); f.align <= 0 || f.align&(f.align-1) != 0 {
			f.fail("alignment " + strconv.Itoa(f.align) + " is not a power of 2")
		}
	default:
		if f.sizes && (isLetter(option) && option != '_' || isDigit(option)) {
			break
		}
		f.a.fail(0, "invalid format option '"+string([]byte{option})+"'")
	}
	if size > 0 && f.a.err == nil {
		unit := min(size, f.align)
		padding = (unit - at&(unit-1)) & (unit - 1)
	}
	return option, size, padding
}

// appendInteger appends the lowest bytes of an integer.
func (f *structFormat) appendInteger(b []byte, n uint64, size int) []byte {
	for i := range size {
		shift := 8 * i
		if f.order == binary.BigEndian {
			shift = 8 * (size - 1 - i)
		}
		b = append(b, byte(n>>shift)) // Go shifts in zeros for sizes above 8
	}
	return b
}

// shortBitsOf is bitsOf for a float of 32 bits.
func (s *State) shortBitsOf(f float64) uint32 {
	if s.portable && math.IsNaN(f) {
		return 0xFFC0_0000
	}
	return math.Float32bits(float32(f))
}

var structLibrary = []Function{
	{"pack", func(t *Thread, a Arguments) error {
		f := a.structFormat()
		b := t.state.buffer[:0]
		next := 1
		for f.rest != "" && a.err == nil {
			option, size, padding := f.next(len(b))
			if a.err != nil {
				break // the size may be huge
			}
			b = append(b, make([]byte, padding)...)
			if next == len(a.Values) {
				a.Values = append(a.Values, Nil) // a missing argument is nil for the errors of Redis
			}
			switch option {
			case 'b', 'B', 'h', 'H', 'l', 'L', 'i', 'I':
				b = f.appendInteger(b, toUnsigned(a.number(next)), size)
				next++
			case 'x':
				b = append(b, 0)
			case 'f':
				b = f.order.AppendUint32(b, t.state.shortBitsOf(a.number(next)))
				next++
			case 'd':
				b = f.order.AppendUint64(b, bitsOf(a.number(next)))
				next++
			case 'c', 's':
				s := a.text(next)
				next++
				if size == 0 {
					size = len(s)
				}
				if len(s) < size {
					a.fail(next, "string too short")
					break
				}
				t.state.Spend(size)
				b = append(b, s[:size]...)
				if option == 's' {
					b = append(b, 0)
				}
				if err := t.fits(len(b)); err != nil {
					return err
				}
			}
		}
		t.state.buffer = b
		if a.err != nil {
			return a.err
		}
		return t.returnOne(t.newBytes(b))
	}},
	{"unpack", func(t *Thread, a Arguments) error {
		f := a.structFormat()
		data, at := a.text(1), a.optionalLong(2, 1)-1
		if a.err == nil && at == -1 {
			a.fail(2, "offset must be 1 or greater")
		}
		results := t.results[:0]
		for f.rest != "" && a.err == nil {
			if (at < 0 || at > len(data)) && f.rest[0]|0x20 != 'i' { // Redis's Lua checks this before the option, but for integers
				a.fail(1, "data string too short")
				break
			}
			option, size, padding := f.next(at)
			at += padding
			if a.err == nil && (at < 0 || size > len(data) || at > len(data)-size) {
				a.fail(1, "data string too short")
			}
			if len(a.Values)+len(results)+2 > 8000 { // as many as Lua's stack has room for
				f.fail("stack overflow (too many results)")
			}
			if a.err != nil {
				break
			}
			switch option {
			case 'b', 'B', 'h', 'H', 'l', 'L', 'i', 'I':
				results = append(results, Number(f.integer(data[at:at+size], option >= 'a')))
			case 'f':
				results = append(results, Number(float64(math.Float32frombits(uint32(f.bits(data[at:at+4]))))))
			case 'd':
				results = append(results, Number(math.Float64frombits(f.bits(data[at:at+8]))))
			case 'c':
				if size == 0 {
					last := len(results) - 1
					if last < 0 || !results[last].isNumber() {
						f.fail("format 'c0' needs a previous size")
						break
					}
					size = toInteger(results[last].num())
					results = results[:last]
					if size < 0 || size > len(data)-at {
						a.fail(1, "data string too short")
						break
					}
				}
				var v Value
				v, a.err = t.NewString(data[at : at+size])
				results = append(results, v)
			case 's':
				end := strings.IndexByte(data[at:], 0)
				if end < 0 {
					t.state.Spend(len(data) - at)
					f.fail("unfinished string in data")
					break
				}
				size = end + 1
				var v Value
				v, a.err = t.NewString(data[at : at+end])
				results = append(results, v)
			}
			at += size
		}
		t.results = append(results, Number(float64(at+1)))
		return a.err
	}},
	{"size", func(t *Thread, a Arguments) error {
		f := a.structFormat()
		f.sizes = true
		at := 0
		for f.rest != "" && a.err == nil {
			option, size, padding := f.next(at)
			at += padding + size
			if option == 's' {
				a.fail(0, "option 's' has no fixed size")
			} else if option == 'c' && size == 0 {
				a.fail(0, "option 'c0' has no fixed size")
			}
		}
		t.Return(Number(float64(at)))
		return a.err
	}},
}

// bits returns bytes as a number.
func (f *structFormat) bits(data string) (n uint64) {
	for i := range len(data) {
		shift := 8 * i
		if f.order == binary.BigEndian {
			shift = 8 * (len(data) - 1 - i)
		}
		n |= uint64(data[i]) << shift
	}
	return n
}

// integer returns an integer of any size.
func (f *structFormat) integer(data string, signed bool) float64 {
	n := f.bits(data)
	if !signed {
		return float64(n)
	}
	if len(data) < 8 {
		unused := 64 - 8*len(data)
		return float64(int64(n<<unused) >> unused)
	}
	return float64(int64(n))
}
