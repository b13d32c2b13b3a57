package lua

import "math"

// random is the generator of Redis's math.random, the one of the C function lrand48.
type random struct{ x uint64 }

func (r *random) seed(seed uint32) { r.x = uint64(seed)<<16 | 0x330E }

// next returns a number from 0 up to 2^31-1.
func (r *random) next() uint32 {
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
	function1("acos", math.Acos),
	function1("asin", math.Asin),
	function2("atan2", math.Atan2),
	function1("atan", math.Atan),
	function1("ceil", math.Ceil),
	function1("cosh", math.Cosh),
	function1("cos", math.Cos),
	function1("deg", func(x float64) float64 { return x / (math.Pi / 180) }),
	function1("exp", exponential),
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
		l := logarithm(x) / math.Ln10
		if whole := math.Round(l); power(10, whole) == x {
			return whole
		}
		return l
	}),
	function1("log", logarithm),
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
	function2("pow", power),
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
	function1("sinh", math.Sinh),
	function1("sin", math.Sin),
	function1("sqrt", math.Sqrt),
	function1("tanh", math.Tanh),
	function1("tan", math.Tan),
}

// The next functions are not those of package math, whose results depend on the processor: some processors compute a product and a sum
// in one step, and Exp is written in assembly. Each product here is rounded by a conversion.

// The natural logarithm of 2, in two parts.
const (
	ln2High = 6.93147180369123816490e-01
	ln2Low  = 1.90821492927058770002e-10
)

// exponential returns e^x.
func exponential(x float64) float64 {
	switch {
	case x != x || x > 710:
		return x * math.Inf(1)
	case x < -746:
		return 0
	}
	k := math.Round(x / math.Ln2)
	r := x - float64(k*ln2High) - float64(k*ln2Low)
	sum := 1.0
	for i := 14.0; i > 0; i-- { // the series of e^r, for r up to 0.35
		sum = 1 + float64(r*sum)/i
	}
	return math.Ldexp(sum, int(k))
}

// logarithm returns the natural logarithm.
func logarithm(x float64) float64 {
	switch {
	case x != x || x < 0:
		return math.NaN()
	case x == 0:
		return math.Inf(-1)
	case math.IsInf(x, 1):
		return x
	}
	m, e := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, e = 2*m, e-1
	}
	// ln m = 2 (s + s^3/3 + s^5/5 + ...) with s = (m-1)/(m+1), up to 0.18
	s := (m - 1) / (m + 1)
	square := float64(s * s)
	sum := 0.0
	for i := 25.0; i > 1; i -= 2 {
		sum = float64(square * (1/i + sum))
	}
	k := float64(e)
	return float64(k*ln2High) + (float64(2*s) + (float64(2*s*sum) + float64(k*ln2Low)))
}

// power returns x^y.
func power(x, y float64) float64 {
	switch {
	case y == 0.5 && x >= 0 && !math.IsInf(x, 0):
		return math.Sqrt(x)
	case x <= 0 || math.IsInf(x, 0) || math.IsInf(y, 0) || x != x || y != y || y == math.Trunc(y):
		return math.Pow(x, y) // it only multiplies
	case 2*y == math.Trunc(2*y):
		return math.Pow(x, math.Floor(y)) * math.Sqrt(x)
	}
	// The whole part of y by multiplication, which is exact for small results, and the rest by the exponential function.
	whole := math.Round(y)
	return math.Pow(x, whole) * exponential(float64((y-whole)*logarithm(x)))
}
