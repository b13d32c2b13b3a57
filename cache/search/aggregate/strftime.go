package aggregate

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Time layouts follow POSIX in the C locale, plus the GNU padding flags -, _ and 0.

// shorthands expands the directives that are abbreviations for others.
var shorthands = strings.NewReplacer("%%", "%%", "%c", "%a %b %_d %H:%M:%S %Y", "%D", "%m/%d/%y", "%x", "%m/%d/%y",
	"%F", "%Y-%m-%d", "%T", "%H:%M:%S", "%X", "%H:%M:%S", "%R", "%H:%M", "%r", "%I:%M:%S %p", "%h", "%b",
	"%e", "%_d", "%k", "%_H", "%l", "%_I", "%-e", "%-d", "%-k", "%-H", "%-l", "%-I", "%n", "\n", "%t", "\t")

// numerals describes the numeric directives.
var numerals = map[byte]struct {
	digits, lo, hi int
	of             func(time.Time) int
}{
	'Y': {4, 0, 9999, time.Time.Year},
	'C': {2, 0, 99, func(t time.Time) int { return t.Year() / 100 }},
	'y': {2, 0, 99, func(t time.Time) int { return t.Year() % 100 }},
	'm': {2, 1, 12, func(t time.Time) int { return int(t.Month()) }},
	'd': {2, 1, 31, time.Time.Day},
	'j': {3, 1, 366, time.Time.YearDay},
	'H': {2, 0, 23, time.Time.Hour},
	'I': {2, 1, 12, func(t time.Time) int { return cmp.Or(t.Hour()%12, 12) }},
	'M': {2, 0, 59, time.Time.Minute},
	'S': {2, 0, 61, time.Time.Second},
	'w': {1, 0, 6, func(t time.Time) int { return int(t.Weekday()) }},
	'u': {1, 1, 7, isoWeekday},
	'U': {2, 0, 53, func(t time.Time) int { return (t.YearDay() + 6 - int(t.Weekday())) / 7 }},
	'W': {2, 0, 53, func(t time.Time) int { return (t.YearDay() + 7 - isoWeekday(t)) / 7 }},
	'V': {2, 1, 53, func(t time.Time) int { return (thursday(t).YearDay() + 6) / 7 }},
	'G': {4, 0, 9999, func(t time.Time) int { return thursday(t).Year() }},
	'g': {2, 0, 99, func(t time.Time) int { return thursday(t).Year() % 100 }},
}

func isoWeekday(t time.Time) int { return cmp.Or(int(t.Weekday()), 7) }

// thursday returns the Thursday of t's week, which determines the ISO 8601 year and week number.
func thursday(t time.Time) time.Time { return t.AddDate(0, 0, 4-isoWeekday(t)) }

// goLayouts maps the directives that package time can format to their Go layouts.
var goLayouts = map[byte]string{
	'a': "Mon", 'A': "Monday", 'b': "Jan", 'B': "January", 'p': "PM", 'P': "pm", 'z': "-0700", 'Z': "GMT",
}

// directive is one element of a layout: a conversion or a literal byte.
type directive struct {
	letter byte
	flag   byte // padding flag ('0' by default), or the zero byte if letter is a literal
}

// cutDirective splits off the first directive in layout, which must not be empty.
func cutDirective(layout string) (d directive, rest string) {
	switch {
	case layout[0] != '%' || len(layout) == 1:
		return directive{letter: layout[0]}, layout[1:]
	case layout[1] == '%':
		return directive{letter: '%'}, layout[2:]
	case len(layout) > 2 && strings.Contains("-_0", layout[1:2]):
		return directive{layout[2], layout[1]}, layout[3:]
	}
	return directive{layout[1], '0'}, layout[2:]
}

func (d directive) unsupported(function string) error {
	return fmt.Errorf("%s does not support %q: use directives such as %%Y, %%m, %%d and %%T",
		function, []byte{'%', d.letter})
}

// strftime formats t according to layout.
func strftime(t time.Time, layout string) (text []byte, err error) {
	for layout = shorthands.Replace(layout); layout != ""; {
		var d directive
		d, layout = cutDirective(layout)
		switch n, isNumeral := numerals[d.letter]; {
		case d.flag == 0:
			text = append(text, d.letter)
		case d.letter == 's':
			text = strconv.AppendInt(text, t.Unix(), 10)
		case goLayouts[d.letter] != "":
			text = t.AppendFormat(text, goLayouts[d.letter])
		case !isNumeral:
			return nil, d.unsupported("timefmt")
		case d.flag == '-':
			text = fmt.Append(text, n.of(t))
		case d.flag == '_':
			text = fmt.Appendf(text, "%*d", n.digits, n.of(t))
		default:
			text = fmt.Appendf(text, "%0*d", n.digits, n.of(t))
		}
	}
	return text, nil
}
