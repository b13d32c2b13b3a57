package cache

import (
	"bytes"
	"errors"
	"strconv"

	"duva/cache/module"
)

// parseScore reads a float64 as Redis does: 10, +.5, 1e3, 0x1f, -inf. It rejects NaN, numbers out of range, and any
// other text around the number.
func parseScore(b []byte) (score float64, ok bool) {
	if score, ok = parseShort(b); ok {
		return score, true
	}
	return module.ParseFloat(b)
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
	score, err := module.ReadFloat(bytes.TrimLeft(b, " \t\n\v\f\r"))
	bound.score = score
	return bound, err == nil || errors.Is(err, strconv.ErrRange)
}
