package search

import (
	"encoding/binary"
	"math"
	"unicode"
	"unicode/utf8"
)

// Documents and queries normalize words, tags and numbers in the same way, so that equal terms have equal bytes.

const (
	wordEnd   = 0 // precedes and follows every word; never occurs inside one
	emptyWord = 1 // the single word that represents an empty string
)

// isWordByte reports whether b is part of a word even when it is not escaped with a backslash.
func isWordByte(b byte) bool {
	return 'a' <= b|0x20 && b|0x20 <= 'z' || '0' <= b && b <= '9' || b == '_' || b >= utf8.RuneSelf
}

// mayBeUpper reports whether a byte can be part of a capital letter.
func mayBeUpper(b byte) bool { return 'A' <= b && b <= 'Z' || b >= utf8.RuneSelf }

// appendLower appends text in lower case. Invalid UTF-8 is copied unchanged.
func appendLower(dst, text []byte) []byte {
	for len(text) > 0 {
		var n int
		dst, n = appendFirstLower(dst, text)
		text = text[n:]
	}
	return dst
}

// appendFirstLower appends the first character of text in lower case, and also returns its length in text.
func appendFirstLower(dst, text []byte) ([]byte, int) {
	b := text[0]
	if b >= utf8.RuneSelf {
		if r, n := utf8.DecodeRune(text); n > 1 {
			// Convert to upper case first, because some capitals, such as sigma, have two lowercase forms.
			return utf8.AppendRune(dst, unicode.ToLower(unicode.ToUpper(r))), n
		}
	} else if 'A' <= b && b <= 'Z' {
		b += 'a' - 'A'
	}
	return append(dst, b), 1
}

// appendWords appends the words of text in lower case, with wordEnd before, between and after them. A plain byte search
// can then find a word, a phrase, a prefix or a suffix. A backslash makes the space or punctuation mark after it part
// of the word.
func appendWords(dst, text []byte) []byte {
	dst = append(dst, wordEnd)
	if len(text) == 0 {
		dst = append(dst, emptyWord)
	}
	for len(text) > 0 {
		n := 1
		switch b := text[0]; {
		case isWordByte(b):
			dst, n = appendFirstLower(dst, text)
		case b == '\\' && len(text) > 1 && text[1] >= ' ':
			dst, n = appendFirstLower(dst, text[1:])
			n++
		case dst[len(dst)-1] != wordEnd:
			dst = append(dst, wordEnd)
		}
		text = text[n:]
	}
	if dst[len(dst)-1] != wordEnd {
		dst = append(dst, wordEnd)
	}
	return dst
}

// appendTag appends tag, converted to lower case unless the field is case-sensitive. It adds no length prefix.
func (f *field) appendTag(dst, tag []byte) []byte {
	if f.caseSensitive {
		return append(dst, tag...)
	}
	return appendLower(dst, tag)
}

// termKey returns the tree key for a word or tag: its first four bytes, followed by its 32-bit FNV-1a hash. Terms that
// share a prefix of up to four bytes are therefore adjacent, and the tree needs no dictionary. Different terms may have
// the same key.
func termKey(term []byte) uint64 {
	hash := uint32(2166136261)
	for _, b := range term {
		hash = (hash ^ uint32(b)) * 16777619
	}
	first, _ := prefixKeys(term)
	return first | uint64(hash)
}

// prefixKeys returns the lowest and highest keys that a term starting with prefix can have.
func prefixKeys(prefix []byte) (first, last uint64) {
	var head [8]byte
	n := copy(head[:4], prefix)
	first = binary.BigEndian.Uint64(head[:])
	return first, first | math.MaxUint64>>(8*n)
}

// numberKey maps f to an integer, preserving order.
func numberKey(f float64) uint64 {
	if f >= 0 { // includes -0
		return math.Float64bits(f) | 1<<63
	}
	return ^math.Float64bits(f)
}

// numberOf reverses numberKey.
func numberOf(key uint64) float64 {
	if key >= 1<<63 {
		return math.Float64frombits(key - 1<<63)
	}
	return math.Float64frombits(^key)
}

// appendKeys appends the tree keys for the tags, numbers or points in a field's data. The keys may contain duplicates.
func (f *field) appendKeys(keys []uint64, data []byte) []uint64 {
	for len(data) > 0 {
		var term []byte
		switch f.typ {
		case numericField, geoField:
			keys, data = append(keys, binary.LittleEndian.Uint64(data)), data[8:]
		case tagField:
			term, data = cutBytes(data)
			keys = append(keys, termKey(term))
		}
	}
	return keys
}
