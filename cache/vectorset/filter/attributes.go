package filter

import (
	"bytes"
	"encoding/json/jsontext"
)

// readFields fills f.fields from a JSON object, and reports whether all of them have a usable value. The first field
// with a name counts.
func (f *Filter) readFields(object []byte) bool {
	clear(f.fields)
	f.items, f.unquoted = f.items[:0], f.unquoted[:0]
	for wanted, before := len(f.fields), byte('{'); wanted > 0; before = ',' {
		var name, raw []byte
		name, object = cutValue(before, object)
		raw, object = cutValue(':', object)
		if len(raw) == 0 || name[0] != '"' {
			return false
		}
		if i, ok := f.selectors[string(name[1:len(name)-1])]; ok && f.fields[i].kind == missing {
			if f.fields[i] = f.decode(raw); f.fields[i].kind == missing {
				return false
			}
			wanted--
		}
	}
	return true
}

// cutValue returns the JSON value that follows the given punctuation at the start of b, and the text after it. Both are
// empty if there is no such value.
func cutValue(punctuation byte, b []byte) (raw, rest []byte) {
	if b = trimSpace(b); len(b) == 0 || b[0] != punctuation {
		return nil, nil
	}
	b = trimSpace(b[1:])
	n := valueLength(b)
	if n == 0 {
		return nil, nil
	}
	return b[:n], b[n:]
}

// valueLength returns the length of the JSON value at the start of b, or 0 if it doesn't end. It validates nothing else.
func valueLength(b []byte) int {
	for i, depth := 0, 0; i < len(b); {
		switch b[i] {
		case '"':
			n := quotedLength(b[i:])
			if n == 0 {
				return 0
			}
			i += n
		case '[', '{':
			i, depth = i+1, depth+1
		case ']', '}':
			if depth == 0 {
				return 0
			}
			i, depth = i+1, depth-1
		default:
			if depth == 0 {
				return span(b, func(c byte) bool { return isDigit(c) || isLetter(c) || c == '.' || c == '-' || c == '+' })
			}
			i++
		}
		if depth == 0 {
			return i
		}
	}
	return 0
}

// decode converts a field's JSON text. The result is missing if the text is invalid or contains an object.
func (f *Filter) decode(raw []byte) value {
	if raw[0] != '[' {
		return f.decodeItem(raw)
	}
	first := len(f.items)
	for before := byte('['); ; before = ',' {
		rest := trimSpace(raw)
		if before == '[' {
			rest = trimSpace(raw[1:])
		}
		if string(rest) == "]" {
			return value{kind: list, items: f.items[first:]}
		}
		var item []byte
		if item, raw = cutValue(before, raw); len(item) == 0 {
			return value{}
		}
		if f.items = append(f.items, f.decodeItem(item)); f.items[len(f.items)-1].kind == missing {
			return value{}
		}
	}
}

// decodeItem is like decode, but omits the elements of an array, because no operator looks inside a nested list.
func (f *Filter) decodeItem(raw []byte) value {
	switch {
	case raw[0] == '[':
		return value{kind: list}
	case raw[0] == '{':
		return value{}
	case isLetter(raw[0]):
		return keyword(raw)
	case raw[0] != '"':
		return numeral(raw)
	case bytes.IndexByte(raw, '\\') < 0:
		return value{kind: text, text: raw[1 : len(raw)-1]}
	}
	unquoted, err := jsontext.AppendUnquote(f.unquoted, raw)
	if err != nil {
		return value{}
	}
	v := value{kind: text, text: unquoted[len(f.unquoted):]}
	f.unquoted = unquoted
	return v
}
