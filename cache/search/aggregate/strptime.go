package aggregate

import (
	"strings"
	"time"
)

const whiteSpace = " \t\r\n"

var (
	monthNames = strings.Fields("January February March April May June July August September October November December")
	dayNames   = strings.Fields("Sunday Monday Tuesday Wednesday Thursday Friday Saturday")
)

// timeReader reads the parts of a time from left to right.
type timeReader struct {
	rest   string
	failed bool

	year, month, day, hour, minute, second int

	twelveHours, afternoon bool
	zone                   int // minutes east of UTC
}

// strptime parses text according to layout, and reports whether a prefix of text matches it. Fields that are missing
// from the layout default to 1900-01-01 00:00:00.
func strptime(text, layout string) (t time.Time, fits bool, err error) {
	r := timeReader{rest: text, year: 1900, month: 1, day: 1}
	for layout = shorthands.Replace(layout); layout != "" && err == nil; {
		var d directive
		d, layout = cutDirective(layout)
		switch {
		case d.flag != 0:
			err = r.read(d)
		case strings.IndexByte(whiteSpace, d.letter) >= 0:
			r.rest = strings.TrimLeft(r.rest, whiteSpace)
		case !r.take(d.letter):
			r.failed = true
		}
	}
	if r.twelveHours && r.afternoon {
		r.hour += 12
	}
	return time.Date(r.year, time.Month(r.month), r.day, r.hour, r.minute-r.zone, r.second, 0, time.UTC), !r.failed, err
}

func (r *timeReader) read(d directive) error {
	r.rest = strings.TrimLeft(r.rest, whiteSpace)
	x := 0
	n, isNumeral := numerals[d.letter]
	if isNumeral {
		x = r.number(n.digits, n.lo, n.hi)
	}
	switch d.letter {
	case 'Y':
		r.year = x
	case 'y':
		r.year = 1969 + (x+31)%100 // 1969 to 2068
	case 'm':
		r.month = x
	case 'b', 'B':
		r.month = 1 + r.name(monthNames...)
	case 'd':
		r.day = x
	case 'j':
		r.month, r.day = 1, x
	case 'H':
		r.hour, r.twelveHours = x, false
	case 'I':
		r.hour, r.twelveHours = x%12, true
	case 'p', 'P':
		r.afternoon = r.name("AM", "PM") == 1
	case 'M':
		r.minute = x
	case 'S':
		r.second = x
	case 's':
		r.year, r.second = 1970, r.number(16, 0, maxSeconds)
	case 'z':
		r.readZone()
	case 'Z':
		r.name("UTC", "GMT", "Z")
	case 'a', 'A':
		r.name(dayNames...)
	case 'u', 'w': // ignored, because the date determines the weekday
	default:
		return d.unsupported("parsetime")
	}
	return nil
}

// take consumes b if it comes next, and reports whether it did.
func (r *timeReader) take(b byte) bool {
	found := r.rest != "" && r.rest[0] == b
	if found {
		r.rest = r.rest[1:]
	}
	return found
}

func (r *timeReader) seesDigit() bool { return r.rest != "" && isDigit(r.rest[0]) }

func (r *timeReader) number(digits, lo, hi int) (x int) {
	found := r.seesDigit()
	for ; digits > 0 && r.seesDigit(); digits-- {
		x, r.rest = 10*x+int(r.rest[0]-'0'), r.rest[1:]
	}
	r.failed = r.failed || !found || x < lo || x > hi
	return x
}

// name reads one of names, in full or as its first three letters, and returns its index.
func (r *timeReader) name(names ...string) int {
	for i, name := range names {
		for _, n := range [...]int{len(name), min(len(name), 3)} {
			if len(r.rest) >= n && strings.EqualFold(r.rest[:n], name[:n]) {
				r.rest = r.rest[n:]
				return i
			}
		}
	}
	r.failed = true
	return 0
}

// readZone reads Z, or an offset such as +02, -0330 or +05:30.
func (r *timeReader) readZone() {
	sign := r.name("-", "Z", "+") - 1
	if sign == 0 {
		return
	}
	r.zone = sign * 60 * r.number(2, 0, 23)
	if r.take(':') || r.seesDigit() {
		r.zone += sign * r.number(2, 0, 59)
	}
}
