package cache

import (
	"bytes"
	"errors"
	"math"
	"strconv"
)

// parseScore reads a float64 as Redis does: 10, +.5, 1e3, 0x1f, -inf. It rejects NaN, numbers out of range, and any
// other text around the number.
func parseScore(b []byte) (score float64, ok bool) {
	if score, ok = parseShort(b); ok {
		return score, true
	}
	score, err := readFloat(b)
	if err != nil || score == 0 && !isZero(b) {
		return 0, false
	}
	return score, true
}

// parseShort reads an integer of up to 15 digits, which a float64 holds exactly.
func parseShort(b []byte) (score float64, ok bool) {
	digits := b
	if len(b) > 0 && b[0] == '-' {
		digits = b[1:]
	}
	if len(digits) == 0 || len(digits) > 15 {
		return 0, false
	}
	n := int64(0)
	for _, d := range digits {
		if d -= '0'; d > 9 {
			return 0, false
		}
		n = n*10 + int64(d)
	}
	if len(digits) < len(b) {
		n = -n
	}
	return float64(n), true
}

// readFloat returns an error like that of strconv.ParseFloat. It accepts the same text as strtod in C, except for NaN.
func readFloat(b []byte) (float64, error) {
	if bytes.IndexByte(b, '_') >= 0 { // strconv allows 0x_1p0
		return 0, strconv.ErrSyntax
	}
	hex := len(b) > 1 && lower(b[1]) == 'x' || len(b) > 2 && lower(b[2]) == 'x'
	if hex && !bytes.ContainsAny(b, "pP") { // C allows hexadecimal digits without an exponent
		b = append(bytes.Clone(b), 'p', '0')
	}
	f, err := strconv.ParseFloat(string(b), 64)
	if math.IsNaN(f) {
		return 0, strconv.ErrSyntax
	}
	return f, err
}

// isZero reports whether the text of a number has no digit but 0 before its exponent. Other numbers become 0 if they are
// out of range.
func isZero(b []byte) bool {
	for i, d := range b {
		switch d = lower(d); {
		case d == 'e' && !bytes.ContainsAny(b[:i], "xX"), d == 'p':
			return true
		case '1' <= d && d <= '9', 'a' <= d && d <= 'f':
			return false
		}
	}
	return true
}

// scoreBound is the end of a range of scores.
type scoreBound struct {
	score     float64
	exclusive bool
}

// parseBound reads the end of a range: a number, with '(' before it if the range ends next to it. Redis reads it with
// fewer checks than a score: there may be blanks before it, it ends with a zero byte, no text is 0, and numbers out of
// range are infinite or 0.
func parseBound(b []byte) (bound scoreBound, ok bool) {
	if len(b) > 0 && b[0] == '(' {
		bound.exclusive, b = true, b[1:]
	}
	if score, ok := parseShort(b); ok {
		bound.score = score
		return bound, true
	}
	b = untilZero(b)
	if len(b) == 0 {
		return bound, true
	}
	score, err := readFloat(bytes.TrimLeft(b, " \t\n\v\f\r"))
	bound.score = score
	return bound, err == nil || errors.Is(err, strconv.ErrRange)
}
