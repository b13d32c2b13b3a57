package lua

import (
	"math"

	"duva/cache/internal/portablemath"
)

// random is the generator of Redis's math.random, the one of the C function lrand48. After State.Randomize it is
// splitmix64 by Sebastiano Vigna, until the script chooses a seed.
type random struct {
	x    uint64
	wide bool // splitmix64
}

func (r *random) seed(seed uint32) { *r = random{x: uint64(seed)<<16 | 0x330E} }

// Randomize replaces the seed of the present run by one of 64 bits. Similar seeds give independent numbers. With 32
// bits, two of some 80,000 runs would draw the same sequence, however long it is.
func (s *State) Randomize(seed uint64) { s.random = random{x: seed, wide: true} }

// next returns a number from 0 up to 2^31-1.
func (r *random) next() uint32 {
	if r.wide {
		r.x += 0x9e3779b97f4a7c15
		x := (r.x ^ r.x>>30) * 0xbf58476d1ce4e5b9
		return uint32((x ^ x>>27) * 0x94d049bb133111eb >> 33)
	}
	r.x = (r.x*0x5DEECE66D + 0xB) & (1<<48 - 1)
	return uint32(r.x >> 17)
}

// function1 returns a native function for a function of one number.
func function1(name string, f func(float64) float64) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		t.Return(Number(f(a.number(0))))
		return a.err
	}}
}

// function2 returns a native function for a function of two numbers.
func function2(name string, f func(x, y float64) float64) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		y := a.number(1) // Redis's Lua checks it first
		t.Return(Number(f(a.number(0), y)))
		return a.err
	}}
}

// portable returns a native function that is f with Limits.Portable, and else native.
func portable(name string, f, native func(float64) float64) Function {
	return either(function1(name, f), function1(name, native))
}

// either is portable for any number of arguments.
func either(f, native Function) Function {
	return Function{f.Name, func(t *Thread, a Arguments) error {
		if t.state.portable {
			return f.Run(t, a)
		}
		return native.Run(t, a)
	}}
}

// remainder returns a native function for math.Mod, whose time grows with the quotient.
func remainder(name string) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		y, x := a.number(1), a.number(0) // in the order of function2
		if math.Abs(x) > math.Abs(y) {
			t.state.Spend(exactWork(x / y))
		}
		t.Return(Number(math.Mod(x, y)))
		return a.err
	}}
}

// best returns a native function for the largest or the smallest of its arguments.
func best(name string, better func(x, y float64) bool) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		result := a.number(0)
		for i := 1; i < len(a.Values); i++ {
			if x := a.number(i); better(x, result) {
				result = x
			}
		}
		t.Return(Number(result))
		return a.err
	}}
}

var mathLibrary = []Function{
	function1("abs", math.Abs),
	portable("acos", portablemath.Acos, math.Acos),
	portable("asin", portablemath.Asin, math.Asin),
	either(function2("atan2", portablemath.Atan2), function2("atan2", math.Atan2)),
	portable("atan", portablemath.Atan, math.Atan),
	function1("ceil", math.Ceil),
	portable("cosh", portablemath.Cosh, math.Cosh),
	portable("cos", portablemath.Cos, math.Cos),
	function1("deg", func(x float64) float64 { return x / (math.Pi / 180) }),
	function1("exp", portablemath.Exp),
	function1("floor", math.Floor),
	remainder("fmod"),
	{"frexp", func(t *Thread, a Arguments) error {
		fraction, exponent := math.Frexp(a.number(0))
		t.Return(Number(fraction), Number(float64(exponent)))
		return a.err
	}},
	{"ldexp", func(t *Thread, a Arguments) error {
		exponent := a.integer(1)
		t.Return(Number(math.Ldexp(a.number(0), exponent)))
		return a.err
	}},
	function1("log10", func(x float64) float64 {
		l := portablemath.Log(x) / math.Ln10
		if whole := math.Round(l); portablemath.Pow(10, whole) == x {
			return whole
		}
		return l
	}),
	function1("log", portablemath.Log),
	best("max", func(x, y float64) bool { return x > y }),
	best("min", func(x, y float64) bool { return x < y }),
	remainder("mod"),
	{"modf", func(t *Thread, a Arguments) error {
		x := a.number(0)
		whole := math.Trunc(x)
		fraction := x - whole
		if math.IsInf(x, 0) {
			fraction = 0
		}
		t.Return(Number(whole), Number(math.Copysign(fraction, x)))
		return a.err
	}},
	function2("pow", portablemath.Pow),
	function1("rad", func(x float64) float64 { return x * (math.Pi / 180) }),
	{"random", func(t *Thread, a Arguments) error {
		r := float64(t.state.random.next()%math.MaxInt32) / math.MaxInt32
		switch len(a.Values) {
		case 0:
			t.Return(Number(r))
			return nil
		case 1, 2:
			low, high := 1, a.integer(0)
			if len(a.Values) == 2 {
				low, high = high, a.integer(1)
			}
			if a.err == nil && low > high {
				a.fail(len(a.Values)-1, "interval is empty")
			}
			t.Return(Number(math.Floor(r*float64(int32(high-low+1))) + float64(low)))
			return a.err
		}
		return t.Errorf("wrong number of arguments")
	}},
	{"randomseed", func(t *Thread, a Arguments) error {
		t.state.random.seed(uint32(a.integer(0)))
		return a.err
	}},
	portable("sinh", portablemath.Sinh, math.Sinh),
	portable("sin", portablemath.Sin, math.Sin),
	function1("sqrt", math.Sqrt),
	portable("tanh", portablemath.Tanh, math.Tanh),
	portable("tan", portablemath.Tan, math.Tan),
}
