package mywire

import (
	"bytes"
	"regexp"
	"unicode/utf8"
)

var (
	wholeNumber   = regexp.MustCompile(`^-?(0|[1-9]\d*)$`)
	wholeDateTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$`)
	date          = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
)

// Spells reports whether text has the form in which the server prints this column's values. The server also accepts
// other spellings, such as 042 and 42x for 42. Only integers, BIT, DECIMAL, DATE, DATETIME and TIMESTAMP are checked.
// For other types, any UTF-8 passes, and for a binary column, any bytes.
func (c *Column) Spells(text []byte) bool {
	whole, fraction, hasPoint := bytes.Cut(text, []byte("."))
	hasDecimals := func(n byte) bool {
		return hasPoint == (n > 0) && len(fraction) == int(n) && len(bytes.Trim(fraction, "0123456789")) == 0
	}
	switch {
	case integerBytes[c.code] > 0 || c.Kind == Bits:
		return wholeNumber.Match(text) && string(text) != "-0"
	case c.code == typeDecimal:
		return wholeNumber.Match(whole) && hasDecimals(c.decimals) && string(bytes.TrimRight(text, "0.")) != "-"
	case c.Kind == Date:
		return date.Match(text)
	case c.Kind == DateTime:
		return wholeDateTime.Match(whole) && hasDecimals(c.decimals)
	}
	return c.Kind == Binary || utf8.Valid(text)
}

// IsString reports whether the column's Kind is Text or Binary. That includes TIME columns.
func (c *Column) IsString() bool { return c.Kind == Text || c.Kind == Binary }

// SpellsLike reports whether c and d format equal numbers or times identically.
func (c *Column) SpellsLike(d *Column) bool { return c.Kind == d.Kind && c.decimals == d.decimals }
