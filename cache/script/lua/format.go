package lua

import (
	"math"
	"strconv"
	"strings"
)

// directive is a part of a format like %-5.2f.
type directive struct {
	minus, plus, space, hash, zero bool
	width, precision               int // precision is -1 if there is none
}

// format is string.format.
func format(t *Thread, a Arguments) error {
	text := a.text(0)
	if a.err != nil {
		return a.err
	}
	t.state.Spend(len(text) * elementWork)
	b, next := t.state.buffer[:0], 1
	for i := 0; i < len(text); i++ {
		if text[i] != escape {
			b = append(b, text[i])
			continue
		}
		i++
		if i < len(text) && text[i] == escape {
			b = append(b, escape)
			continue
		}
		if next == len(a.Values) {
			return a.wrong(next, "no value")
		}
		var d directive
		var wrong string
		if i, wrong = d.parse(text, i); wrong != "" {
			return t.Errorf("%s", wrong)
		}
		c, before := text[i:min(i+1, len(text))], len(b)
		switch c {
		case "c":
			if v := byte(a.integer(next)); v != 0 {
				b = d.pad(b, "", string([]byte{v}), false)
			}
		case "d", "i":
			n := a.long(next)
			digits := strconv.FormatUint(magnitude(n), 10)
			b = d.integer(b, d.sign(n < 0), digits)
		case "o", "u", "x", "X":
			b = d.unsigned(b, c[0], toUnsigned(a.number(next)))
		case "e", "E", "f", "g", "G":
			f := a.number(next)
			if f != 0 && math.Abs(f) <= maxFloat {
				t.state.Spend(exactWork(f))
			}
			b = d.float(b, c[0], f)
		case "q":
			b = quote(b, a.text(next))
		case "s":
			s := a.text(next)
			if len(s) < 100 { // Lua passes only short strings to the C function
				s = cString(s)
			}
			if d.precision >= 0 && len(s) > d.precision {
				s = s[:d.precision]
			}
			b = d.pad(b, "", s, false)
		default:
			return t.Errorf("invalid option '%%%s' to 'format'", strings.TrimRight(c, "\x00"))
		}
		if a.err != nil {
			return a.err
		}
		next++
		t.state.Spend(numberWork + 4*(len(b)-before))
		if err := t.fits(len(b)); err != nil {
			return err
		}
	}
	t.state.buffer = b
	return t.returnOne(t.newBytes(b))
}

func magnitude(n int) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// toUnsigned converts a number as C does on the usual processors.
func toUnsigned(f float64) uint64 {
	switch {
	case f >= 0x1p64:
		return 0
	case f >= 0x1p63:
		return uint64(f)
	}
	return uint64(toInteger(f))
}

// parse reads the flags, the width and the precision from position i on. It returns the position after them, or an error.
func (d *directive) parse(text string, i int) (int, string) {
	flags := i
	for ; i < len(text); i++ {
		switch text[i] {
		case '-':
			d.minus = true
		case '+':
			d.plus = true
		case ' ':
			d.space = true
		case '#':
			d.hash = true
		case '0':
			d.zero = true
		default:
			goto width
		}
	}
width:
	if i-flags >= 6 {
		return i, "invalid format (repeated flags)"
	}
	number := func() (n int) {
		for digits := 0; digits < 2 && i < len(text) && isDigit(text[i]); digits++ {
			n = n*10 + int(text[i]-'0')
			i++
		}
		return n
	}
	d.width, d.precision = number(), -1
	if i < len(text) && text[i] == '.' {
		i++
		d.precision = number()
	}
	if i < len(text) && isDigit(text[i]) {
		return i, "invalid format (width or precision too long)"
	}
	return i, ""
}

func (d *directive) sign(negative bool) string {
	switch {
	case negative:
		return "-"
	case d.plus:
		return "+"
	case d.space:
		return " "
	}
	return ""
}

// pad appends a sign or prefix and a text, with spaces or zeros up to the width.
func (d *directive) pad(b []byte, prefix, text string, zeros bool) []byte {
	missing := max(d.width-len(prefix)-len(text), 0)
	switch {
	case missing == 0 && prefix == "":
		return append(b, text...)
	case d.minus:
		return append(append(append(b, prefix...), text...), strings.Repeat(" ", missing)...)
	case d.zero && zeros:
		return append(append(append(b, prefix...), strings.Repeat("0", missing)...), text...)
	}
	return append(append(append(b, strings.Repeat(" ", missing)...), prefix...), text...)
}

func (d *directive) integer(b []byte, prefix, digits string) []byte {
	if d.precision >= 0 {
		if digits == "0" && d.precision == 0 {
			digits = ""
		}
		digits = strings.Repeat("0", max(d.precision-len(digits), 0)) + digits
	}
	return d.pad(b, prefix, digits, d.precision < 0)
}

func (d *directive) unsigned(b []byte, c byte, n uint64) []byte {
	prefix, base := "", 10
	switch c {
	case 'o':
		base = 8
	case 'x', 'X':
		if base = 16; d.hash && n != 0 {
			prefix = "0" + string([]byte{c})
		}
	}
	digits := strconv.FormatUint(n, base)
	if c == 'X' {
		digits = strings.ToUpper(digits)
	}
	if c == 'o' && d.hash && digits[0] != '0' {
		d.precision = max(d.precision, len(digits)+1)
	}
	return d.integer(b, prefix, digits)
}

func (d *directive) float(b []byte, c byte, f float64) []byte {
	sign := d.sign(math.Signbit(f))
	if math.IsInf(f, 0) || f != f {
		text := "inf"
		if f != f {
			sign, text = "-", "nan"
		}
		if c < 'a' {
			text = strings.ToUpper(text)
		}
		return d.pad(b, sign, text, false)
	}
	precision := d.precision
	if precision < 0 {
		precision = 6
	}
	if c|0x20 == 'g' && precision == 0 {
		precision = 1
	}
	text := strconv.FormatFloat(math.Abs(f), c, precision, 64)
	if d.hash {
		text = withPoint(text, c, precision)
	}
	return d.pad(b, sign, text, true)
}

// withPoint adds the point, and for %g the zeros, that the flag # asks for.
func withPoint(text string, c byte, precision int) string {
	exponent := strings.IndexAny(text, "eE")
	if exponent < 0 {
		exponent = len(text)
	}
	digits, rest := text[:exponent], text[exponent:]
	if !strings.Contains(digits, ".") {
		digits += "."
	}
	if c|0x20 == 'g' {
		significant := len(strings.TrimLeft(strings.Replace(digits, ".", "", 1), "0"))
		if strings.Trim(digits, "0.") == "" {
			significant = len(digits) - 1
		}
		digits += strings.Repeat("0", max(precision-significant, 0))
	}
	return digits + rest
}

// quote appends a string as a literal of Lua.
func quote(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; c {
		case '"', '\\', '\n':
			b = append(b, '\\', c)
		case '\r':
			b = append(b, `\r`...)
		case 0:
			b = append(b, `\000`...)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
