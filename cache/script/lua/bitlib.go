package lua

import "math/bits"

// toBits returns the lowest 32 bits of a number, rounded to an integer.
func toBits(f float64) uint32 {
	// The sum has the integer in its lowest bits.
	return uint32(bitsOf(f + 0x1.8p52))
}

func (a *Arguments) bits(i int) uint32 { return toBits(a.number(i)) }

func signed(n uint32) Value { return number(float64(int32(n))) }

// bits1 returns a native function that changes the bits of one number.
func bits1(name string, f func(x uint32) uint32) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		t.Return(signed(f(a.bits(0))))
		return a.err
	}}
}

// bitsAll returns a native function that combines the bits of all its arguments.
func bitsAll(name string, f func(x, y uint32) uint32) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		x := a.bits(0)
		for i := len(a.Values) - 1; i > 0; i-- { // the last wrong argument determines the error
			x = f(x, a.bits(i))
		}
		t.Return(signed(x))
		return a.err
	}}
}

// shift returns a native function that moves the bits of a number.
func shift(name string, f func(x uint32, n int) uint32) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		x, n := a.bits(0), a.bits(1)
		t.Return(signed(f(x, int(n&31))))
		return a.err
	}}
}

var bitLibrary = []Function{
	bits1("tobit", func(x uint32) uint32 { return x }),
	bits1("bnot", func(x uint32) uint32 { return ^x }),
	bitsAll("band", func(x, y uint32) uint32 { return x & y }),
	bitsAll("bor", func(x, y uint32) uint32 { return x | y }),
	bitsAll("bxor", func(x, y uint32) uint32 { return x ^ y }),
	shift("lshift", func(x uint32, n int) uint32 { return x << n }),
	shift("rshift", func(x uint32, n int) uint32 { return x >> n }),
	shift("arshift", func(x uint32, n int) uint32 { return uint32(int32(x) >> n) }),
	shift("rol", func(x uint32, n int) uint32 { return bits.RotateLeft32(x, n) }),
	shift("ror", func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) }),
	bits1("bswap", bits.ReverseBytes32),
	{"tohex", func(t *Thread, a Arguments) error {
		x, n := a.bits(0), int32(8)
		if len(a.Values) > 1 {
			n = int32(a.bits(1))
		}
		if a.err != nil {
			return a.err
		}
		digits := "0123456789abcdef"
		if n < 0 {
			digits, n = "0123456789ABCDEF", -max(n, -8)
		}
		var text [8]byte
		for i := range text {
			text[i] = digits[x>>(28-4*i)&15]
		}
		return t.returnOne(t.NewBytes(text[8-min(n, 8):]))
	}},
}
