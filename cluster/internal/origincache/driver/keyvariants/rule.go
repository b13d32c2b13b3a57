package keyvariants

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"
)

const (
	uuidBytes = 16

	// mostSpellings limits the regular keys of one row. Beyond it, they count as unknown.
	maxSpellings = 256
)

// Star says in which ways the text of a star may differ from the value that it finds. 0 means in none.
type Variants uint8

// The ways. A superfluous one only invalidates further keys.
const (
	Caseless   Variants = 1 << iota // a collation ignores case, and perhaps accents
	Hex                             // the text is hexadecimal, and may have the dashes of a UUID
	Decoded                         // with Hex: the value has the bytes for which the digits stand
	Swapped                         // with Decoded: these may be in the order of UUID_TO_BIN(text, 1)
	Coerced                         // any text is a key, and the query also reads it as a number: 7up as 7, and up as 0
	Punctuated                      // with Coerced: that number is a time or has decimals
)

const coercions = Coerced | Punctuated

var (
	zero     = regexp.MustCompile(`^0[-0:. ]*$`)
	integer  = regexp.MustCompile(`^(0|-?[1-9]\d*)$`)
	noNumber = regexp.MustCompile(`^[^\x00- +\-.\d]`)
)

// coercible reports whether a text may find a value other than zero that has another text.
func (v Variants) coercible(text []byte) bool {
	switch {
	case v&Coerced == 0:
		return false
	case bytes.HasSuffix(text, []byte(" ")):
		return true
	case v&Punctuated != 0:
		return bytes.ContainsAny(text, "0123456789")
	}
	return !integer.Match(text) && !noNumber.Match(text)
}

// Rule describes each star of a pattern.
type Rule []Variants

// Exact reports whether each row has only one key.
func (r Rule) Exact() bool { return !slices.ContainsFunc(r, func(v Variants) bool { return v != 0 }) }

// Spell returns the stars of all regular keys that may find some values, or nil if they are unknown.
func (r Rule) Spell(values [][]byte) [][][]byte {
	keys := [][][]byte{nil}
	for i, variants := range r {
		var longer [][][]byte
		for _, text := range variants.spell(values[i]) {
			for _, stars := range keys {
				longer = append(longer, append(slices.Clip(stars), text))
			}
		}
		if len(longer) > maxSpellings {
			return nil
		}
		keys = longer
	}
	return keys
}

// Regular reports whether Spell returns the stars of a key for all values that they find.
func (r Rule) Regular(stars [][]byte) bool { return slices.EqualFunc(r, stars, Variants.regular) }

// spell returns a value and its regular spellings, or nil if they are unknown.
func (v Variants) spell(value []byte) (texts [][]byte) {
	switch {
	case v&Coerced != 0 && zero.Match(value):
		return nil // each word equals it
	case v&^coercions == 0:
	case printable(value):
		texts = append(texts, value)
	case v&Caseless != 0 && utf8.Valid(value):
		return nil // only the database knows whether ß equals s or ss
	}
	if id, ok := decode(value); ok && v&Hex != 0 {
		texts = append(texts, encodings(id)...)
	}
	if v&Decoded != 0 {
		texts = append(texts, encodings(value)...)
	}
	if v&Swapped != 0 && len(value) == uuidBytes {
		texts = append(texts, encodings(slices.Concat(value[4:8], value[2:4], value[:2], value[8:]))...)
	}
	all := [][]byte{value}
	for _, text := range texts {
		all = append(all, bytes.ToLower(text), bytes.ToUpper(text))
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal)
}

func (v Variants) regular(text []byte) bool {
	switch {
	case v.coercible(text):
		return false
	case v&^coercions == 0 || !utf8.Valid(text): // the database compares bytes
		return true
	case !printable(text):
		return false
	}
	lower := bytes.ToLower(text)
	oneCase := bytes.Equal(text, lower) || bytes.Equal(text, bytes.ToUpper(text))
	if v&Hex == 0 {
		return oneCase
	}
	id, ok := decode(text)
	return ok && oneCase && slices.ContainsFunc(encodings(id), func(e []byte) bool { return bytes.Equal(e, lower) })
}

// foldable reports whether a text has the same letters and digits as a regular spelling of each value that it finds.
func (v Variants) foldable(text []byte) bool {
	if coercible := v.coercible(text); coercible || v&^coercions == 0 {
		return !coercible
	}
	_, padded := decode(append([]byte("0"), text...)) // as UNHEX reads an odd number of digits
	return printable(text) && (v&Hex == 0 || !padded)
}

// printable reports whether a text is ASCII without control characters, which collations may ignore.
func printable(text []byte) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c > '~' })
}

// decode returns the bytes of hexadecimal digits, between which there may be dashes.
func decode(text []byte) (id []byte, ok bool) {
	id, err := hex.AppendDecode(nil, bytes.ReplaceAll(text, []byte("-"), nil))
	return id, err == nil
}

// encodings returns some bytes in hexadecimal, and also as a UUID if they have its size.
func encodings(id []byte) [][]byte {
	texts := [][]byte{hex.AppendEncode(nil, id)}
	if len(id) == uuidBytes {
		texts = append(texts, UUID(id))
	}
	return texts
}

// UUID returns the usual text for the 16 bytes of a UUID.
func UUID(id []byte) []byte {
	return fmt.Appendf(nil, "%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}
