package aggregate

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"time"

	"duva/cache/geo"
)

// Expression computes a value from a row. It is a function call, a column reference or a constant.
type Expression struct {
	function *function
	operands []*Expression
	column   int
	constant Value // Missing unless the expression is a constant
}

// function is an operator or a named function. It evaluates only those operands that it needs.
type function struct {
	minArgs, maxArgs int // allowed number of operands
	compute          func(c call) Value
}

// call is the context in which a function evaluates its operands.
type call struct {
	*meter
	row      *Row
	operands []*Expression
}

func (e *Expression) evaluate(m *meter, r *Row) (v Value) {
	switch {
	case m.err != nil:
	case e.function != nil:
		v = e.function.compute(call{m, r, e.operands})
	case e.constant.Kind != Missing:
		v = e.constant
	default:
		v = r.Values[e.column]
	}
	m.spend(valueWork + len(v.Text))
	return v
}

func (c call) value(i int) Value { return c.operands[i].evaluate(c.meter, c.row) }

// number evaluates operand i as a number, and reports whether it is one. Any other value except Null or Missing fails
// the pipeline.
func (c call) number(i int) (float64, bool) {
	v := c.value(i)
	x, ok := v.number()
	if !ok && v.exists() {
		c.fail(fmt.Errorf("an expression needs a number, but a row has %.64q: exclude the row with FILTER", v.Text))
	}
	return x, ok
}

var errList = errors.New("a step needs a text or a number, but a row has a list: GROUPBY makes a row of each element")

// text evaluates operand i as a string, and reports whether it exists (is not Null or Missing).
func (c call) text(i int) ([]byte, bool) {
	v := c.value(i)
	if v.Kind == List {
		c.fail(errList)
	}
	return v.asText(), v.exists()
}

// onlyIf returns v if exist is true, and Null otherwise.
func onlyIf(exist bool, v Value) Value {
	if !exist {
		return Value{Kind: Null}
	}
	return v
}

func ofNumber(f func(x float64) float64) *function {
	return &function{1, 1, func(c call) Value {
		x, ok := c.number(0)
		return onlyIf(ok, NumberOf(f(x)))
	}}
}

func ofNumbers(f func(x, y float64) float64) *function {
	return &function{2, 2, func(c call) Value {
		x, hasX := c.number(0)
		y, hasY := c.number(1)
		return onlyIf(hasX && hasY, NumberOf(f(x, y)))
	}}
}

func ofText(f func(text []byte) Value) *function {
	return &function{1, 1, func(c call) Value {
		text, ok := c.text(0)
		return onlyIf(ok, f(text))
	}}
}

func ofTexts(f func(a, b []byte) Value) *function {
	return &function{2, 2, func(c call) Value {
		a, hasA := c.text(0)
		b, hasB := c.text(1)
		return onlyIf(hasA && hasB, f(a, b))
	}}
}

// comparison returns a comparison operator. The arguments are its results when the first operand is less than, equal
// to, and greater than the second. A numeric string is compared with a number by value. Otherwise, values of different
// kinds are unequal but unordered.
func comparison(less, equal, greater bool) *function {
	return &function{2, 2, func(c call) Value {
		a, b := c.value(0).orNull(), c.value(1).orNull()
		if a.Kind != b.Kind {
			x, isX := a.number()
			y, isY := b.number()
			if !isX || !isY {
				return truth(less && greater)
			}
			a, b = NumberOf(x), NumberOf(y)
		}
		return truth([...]bool{less, equal, greater}[1+compare(a, b)])
	}}
}

// operators lists the binary operators. Each token must come before any token that is a prefix of it.
var operators = []struct {
	token      string
	precedence int
	function   *function
}{
	{"||", 1, &function{2, 2, func(c call) Value { return truth(c.value(0).isTrue() || c.value(1).isTrue()) }}},
	{"&&", 2, &function{2, 2, func(c call) Value { return truth(c.value(0).isTrue() && c.value(1).isTrue()) }}},
	{"==", 3, comparison(false, true, false)},
	{"!=", 3, comparison(true, false, true)},
	{"<=", 3, comparison(true, true, false)},
	{">=", 3, comparison(false, true, true)},
	{"<", 3, comparison(true, false, false)},
	{">", 3, comparison(false, false, true)},
	{"+", 4, ofNumbers(func(x, y float64) float64 { return x + y })},
	{"-", 4, ofNumbers(func(x, y float64) float64 { return x - y })},
	{"*", 5, ofNumbers(func(x, y float64) float64 { return x * y })},
	{"/", 5, ofNumbers(func(x, y float64) float64 { return x / y })},
	{"%", 5, ofNumbers(math.Mod)},
	{"^", powerPrecedence, ofNumbers(math.Pow)},
}

// powerPrecedence is the highest precedence. It belongs to ^, which is right-associative.
const powerPrecedence = 6

var signs = map[byte]*function{
	'-': ofNumber(func(x float64) float64 { return -x }),
	'+': toNumber,
	'!': {1, 1, func(c call) Value { return truth(!c.value(0).isTrue()) }},
}

var toNumber = ofNumber(func(x float64) float64 { return x })

var functions = map[string]*function{
	"abs":         ofNumber(math.Abs),
	"ceil":        ofNumber(math.Ceil),
	"floor":       ofNumber(math.Floor),
	"sqrt":        ofNumber(math.Sqrt),
	"exp":         ofNumber(math.Exp),
	"log":         ofNumber(math.Log),
	"log2":        ofNumber(math.Log2),
	"minute":      startOf(60),
	"hour":        startOf(60 * 60),
	"day":         startOf(24 * 60 * 60),
	"month":       ofTime(startOfMonth),
	"year":        ofTime(time.Time.Year),
	"monthofyear": ofTime(func(t time.Time) time.Month { return t.Month() - time.January }),
	"dayofyear":   ofTime(func(t time.Time) int { return t.YearDay() - 1 }),
	"dayofmonth":  ofTime(time.Time.Day),
	"dayofweek":   ofTime(time.Time.Weekday),
	"timefmt":     {1, 2, formatTime},
	"parsetime":   {1, 2, parseTime},
	"to_number":   toNumber,
	"to_str":      ofText(TextOf),
	"lower":       ofText(func(text []byte) Value { return TextOf(bytes.ToLower(text)) }),
	"upper":       ofText(func(text []byte) Value { return TextOf(bytes.ToUpper(text)) }),
	"strlen":      ofText(func(text []byte) Value { return NumberOf(float64(len(text))) }),
	"startswith":  ofTexts(func(a, b []byte) Value { return truth(bytes.HasPrefix(a, b)) }),
	"contains":    {2, 2, countMatches},
	"split":       {1, 3, split},
	"format":      {1, maxOperands, format},
	"exists":      {1, 1, func(c call) Value { return truth(c.value(0).exists()) }},
	"substr":      {3, 3, substring},
	"case":        {3, 3, choose},
	"geodistance": {2, 4, geoDistance},
}

func choose(c call) Value {
	if c.value(0).isTrue() {
		return c.value(1)
	}
	return c.value(2)
}

// geoDistance returns the distance between two points in meters, rounded to two decimals. Each point is given as one
// string or as two numbers.
func geoDistance(c call) Value {
	degrees := make([]float64, 0, 8)
	for i := range c.operands {
		v := c.value(i)
		p, isPlace := ParsePlace(v.Text)
		if isPlace {
			degrees = append(degrees, p.Longitude, p.Latitude)
			continue
		}
		x, ok := v.number()
		if !ok {
			return Value{Kind: Null}
		}
		degrees = append(degrees, x)
	}
	if len(degrees) == 4 {
		a := geo.Place{Longitude: degrees[0], Latitude: degrees[1]}
		b := geo.Place{Longitude: degrees[2], Latitude: degrees[3]}
		if a.Valid() && b.Valid() {
			return NumberOf(math.Round(100*geo.Distance(a, b)) / 100)
		}
	}
	c.fail(fmt.Errorf("geodistance has got %v; want the longitudes and latitudes of two places", degrees))
	return Value{}
}

// ParsePlace parses a longitude and a latitude separated by a comma or a space, and reports whether they form a valid
// point.
func ParsePlace(text []byte) (geo.Place, bool) {
	left, right, found := bytes.Cut(text, []byte(","))
	if !found {
		left, right, found = bytes.Cut(text, []byte(" "))
	}
	if !found {
		return geo.Place{}, false
	}
	longitude, isLongitude := TextOf(bytes.TrimSpace(left)).number()
	latitude, isLatitude := TextOf(bytes.TrimSpace(right)).number()
	p := geo.Place{Longitude: longitude, Latitude: latitude}
	return p, isLongitude && isLatitude && p.Valid()
}
