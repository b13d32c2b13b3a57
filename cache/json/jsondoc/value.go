package jsondoc

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Value is one JSON value in compact form: a document, or a part of one.
type Value []byte

// Kind is the type of a value.
type Kind uint8

// The six types of JSON.
const (
	Null Kind = iota
	Boolean
	Number
	String
	Array
	Object
)

// Kind returns the type of v.
func (v Value) Kind() Kind {
	switch v[0] {
	case 'n':
		return Null
	case 't', 'f':
		return Boolean
	case '"':
		return String
	case '[':
		return Array
	case '{':
		return Object
	}
	return Number
}

// TypeName returns RedisJSON's name for v's type. A number is an "integer" if it has no fraction or exponent, and fits
// in an int64 or a uint64.
func (v Value) TypeName() string {
	kind := v.Kind()
	if kind == Number && v.fits64Bits() {
		return "integer"
	}
	return [...]string{"null", "boolean", "number", "string", "array", "object"}[kind]
}

// IsTrue reports whether v is the value true.
func (v Value) IsTrue() bool { return v[0] == 't' }

// IsEmpty reports whether a string, an array or an object has no content.
func (v Value) IsEmpty() bool { return len(v) == 2 }

// Cursor visits the elements of an array or the members of an object:
//
//	for c := w.Children(v); c.Next(); {
//		use(c.Name(), c.Value())
//	}
type Cursor struct {
	w                *Workspace
	parent           Value
	lead, start, end int // offsets in parent of the current child's name, value and end
}

// Children returns a cursor before the first child of an array or object. v may be followed by other text.
func (w *Workspace) Children(v Value) Cursor { return Cursor{w: w, parent: v} }

// Next moves to the next child and reports whether there is one.
func (c *Cursor) Next() bool {
	if isClosing(c.parent[max(c.end, 1)]) {
		return false
	}
	c.lead = c.end + 1
	c.start = c.lead
	if c.parent[0] == '{' {
		c.start = c.w.skipString(c.parent, c.lead) + 1
	}
	c.end = c.w.skip(c.parent, c.start)
	return true
}

// Name returns the name of the current member, which is a string.
func (c *Cursor) Name() Value { return c.parent[c.lead : c.start-1] }

// Value returns the current child.
func (c *Cursor) Value() Value { return c.parent[c.start:c.end] }

// Len returns the number of children of an array or object.
func (w *Workspace) Len(v Value) (n int) {
	for c := w.Children(v); c.Next(); {
		n++
	}
	return n
}

func isClosing(b byte) bool { return b == ']' || b == '}' }

func isOpening(b byte) bool { return b == '[' || b == '{' }

// structural marks the bytes that skipContainer must examine.
var structural = [256]bool{'"': true, '[': true, ']': true, '{': true, '}': true}

// skip returns the offset just past the value that starts at text[at].
func (w *Workspace) skip(text []byte, at int) int {
	w.Spend(valueEffort)
	switch text[at] {
	case '"':
		return w.skipString(text, at)
	case '[', '{':
		return w.skipContainer(text, at)
	}
	end := at + 1
	for end < len(text) && text[end] != ',' && !isClosing(text[end]) {
		end++
	}
	w.Spend(end - at)
	return end
}

func (w *Workspace) skipContainer(text []byte, at int) int {
	for depth := 0; ; {
		from, window := at, text[:min(len(text), at+SliceEffort)]
		_ = window[at] // panic on an unterminated container instead of looping forever
		for at < len(window) {
			b := window[at]
			switch at++; {
			case !structural[b]:
			case b == '"':
				if end := shortString(text, at); end > 0 {
					at = end
				} else {
					end = w.skipLongString(text, at)
					from, at = from+end-at, end
				}
			case isOpening(b):
				depth++
			case depth == 1:
				w.Spend(at - from)
				return at
			default:
				depth--
			}
		}
		w.Spend(at - from)
	}
}

// shortString returns the offset just past the string whose contents start at text[at]. It returns 0 if the string is
// long or contains an escape, and may do so if the string ends within the last 7 bytes of text. Most strings end within
// a few machine words, where calling bytes.IndexByte would cost more than the search itself.
func shortString(text []byte, at int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for last := min(at+24, len(text)-8); at <= last; at += 8 {
		word := binary.LittleEndian.Uint64(text[at:])
		quotes, backslashes := word^(ones*'"'), word^(ones*'\\')
		// The lowest set bit marks the first quote or backslash.
		if found := ((quotes-ones)&^quotes | (backslashes-ones)&^backslashes) & highs; found != 0 {
			if at += bits.TrailingZeros64(found) / 8; text[at] == '"' {
				return at + 1
			}
			break
		}
	}
	return 0
}

// skipString returns the offset just past the string whose opening quote is text[at].
func (w *Workspace) skipString(text []byte, at int) int {
	if end := shortString(text, at+1); end > 0 {
		w.Spend(end - at)
		return end
	}
	return w.skipLongString(text, at+1)
}

// skipLongString returns the offset just past the string whose contents start at text[at].
func (w *Workspace) skipLongString(text []byte, at int) int {
	for {
		window := text[at:min(len(text), at+SliceEffort)]
		n := bytes.IndexByte(window, '"')
		if n < 0 {
			_ = window[0] // panic on an unterminated string instead of looping forever
			at += len(window)
			w.Spend(len(window) >> copyShift)
			continue
		}
		at += n + 1
		backslashes := 0
		for text[at-2-backslashes] == '\\' {
			backslashes++
		}
		w.Spend(4 + n>>copyShift + backslashes)
		if backslashes%2 == 0 {
			return at
		}
	}
}
