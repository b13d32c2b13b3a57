package aggregate

import (
	"bytes"
	"fmt"
	"math"
)

// substring implements substr(string, offset, count), measured in bytes. A negative offset counts from the end, and a
// negative count omits that many bytes at the end.
func substring(c call) Value {
	text, hasText := c.text(0)
	offset, hasOffset := c.number(1)
	count, hasCount := c.number(2)
	if !hasText || !hasOffset || !hasCount || math.IsNaN(offset) || math.IsNaN(count) {
		return Value{Kind: Null}
	}
	text = text[positionIn(text, offset):]
	return TextOf(bytes.Clone(text[:positionIn(text, count)])) // copy, so that the whole string is not kept alive
}

// positionIn converts x to a position in text, clamped to its bounds. A negative x counts from the end.
func positionIn(text []byte, x float64) int {
	x = math.Trunc(x)
	if x < 0 {
		x += float64(len(text))
	}
	return int(max(0, min(x, float64(len(text)))))
}

// countMatches counts the occurrences of the second operand in the first, including overlapping ones.
func countMatches(c call) Value {
	text, hasText := c.text(0)
	part, hasPart := c.text(1)
	if len(part) == 0 {
		return onlyIf(hasText && hasPart, NumberOf(float64(len(text)+1)))
	}
	count := 0.0
	for at := bytes.Index(text, part); at >= 0 && c.err == nil; at = bytes.Index(text, part) {
		c.spend(len(part))
		text, count = text[at+1:], count+1
	}
	return onlyIf(hasText, NumberOf(count))
}

// textOr is like call.text, but returns a default value if the operand is omitted.
func (c call) textOr(i int, usual string) (string, bool) {
	if i >= len(c.operands) {
		return usual, true
	}
	text, ok := c.text(i)
	return string(text), ok
}

// split implements split(string, separators, characters to trim). It returns a List of the non-empty parts.
func split(c call) Value {
	text, hasText := c.text(0)
	separators, hasSeparators := c.textOr(1, ",")
	padding, hasPadding := c.textOr(2, " ")
	c.spend(min(len(text)*(1+(len(separators)+len(padding))/8), 2*maxRowWork))
	if !hasText || !hasSeparators || !hasPadding || c.err != nil {
		return Value{Kind: Null}
	}
	list, set := Value{Kind: List}, []byte(separators)
	for part := range bytes.FieldsFuncSeq(text, func(r rune) bool { return bytes.ContainsRune(set, r) }) {
		part = bytes.Trim(part, padding)
		if len(part) > 0 {
			list.Text, list.Number = appendText(list.Text, part), list.Number+1
		}
	}
	return list
}

// format replaces each %s in its first operand with the next operand, and each %% with a percent sign.
func format(c call) Value {
	layout, ok := c.text(0)
	var result []byte
	for rest, next := layout, 1; len(rest) > 0 && c.err == nil; rest = rest[1:] {
		switch {
		case rest[0] != '%':
			result = append(result, rest[0])
		case bytes.HasPrefix(rest, []byte("%%")):
			result, rest = append(result, '%'), rest[1:]
		case bytes.HasPrefix(rest, []byte("%s")) && next < len(c.operands):
			text, exists := c.text(next)
			if !exists {
				text = []byte("(null)")
			}
			result, rest, next = append(result, text...), rest[1:], next+1
		default:
			c.fail(fmt.Errorf("format cannot use %.64q: it knows %%%%, and %%s with one argument for each", layout))
		}
	}
	return onlyIf(ok, TextOf(result))
}
