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

	// maxSpellings limits the number of keys that Spell returns for one row. Beyond it, Spell returns nil.
	maxSpellings = 256
)

// Variants is the set of ways in which a wildcard's text may differ from the column value that it matches. Zero means
// that they are always identical.
type Variants uint8

// Setting an unnecessary flag is safe: it only invalidates extra keys.
const (
	Caseless   Variants = 1 << iota // a collation ignores case, and perhaps accents
	Hex                             // the text is hexadecimal, and may have the dashes of a UUID
	Decoded                         // with Hex: the column holds the decoded bytes
	Swapped                         // with Decoded: the bytes may be ordered as by UUID_TO_BIN(text, 1)
	Coerced                         // the query may convert the text to a number: "7up" matches 7, and "up" matches 0
	Punctuated                      // with Coerced: the text is converted to a time or a decimal, not an integer
)

const coercions = Coerced | Punctuated

var (
	zero     = regexp.MustCompile(`^0[-0:. ]*$`)
	integer  = regexp.MustCompile(`^(0|-?[1-9]\d*)$`)
	noNumber = regexp.MustCompile(`^[^\x00- +\-.\d]`)
)

// coercible reports whether coercion may make text match a nonzero value that is spelled differently.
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

// Rule holds the Variants of each wildcard in a key pattern.
type Rule []Variants

// Exact reports whether each row has only one key.
func (r Rule) Exact() bool { return !slices.ContainsFunc(r, func(v Variants) bool { return v != 0 }) }

// Spell returns the wildcard values of every regular key that may match a row's values, or nil if it cannot enumerate
// them. Regular keys use the common spellings, such as all lowercase or all uppercase.
func (r Rule) Spell(values [][]byte) [][][]byte {
	keys := [][][]byte{nil}
	for i, variants := range r {
		var longer [][][]byte
		for _, text := range variants.spell(values[i]) {
			for _, wildcards := range keys {
				longer = append(longer, append(slices.Clip(wildcards), text))
			}
		}
		if len(longer) > maxSpellings {
			return nil
		}
		keys = longer
	}
	return keys
}

// Regular reports whether the key with these wildcard values is regular: for any row that the key matches, Spell either
// lists the key or returns nil.
func (r Rule) Regular(wildcards [][]byte) bool {
	return slices.EqualFunc(r, wildcards, Variants.regular)
}

// spell returns value and its regular spellings, or nil if it cannot enumerate them.
func (v Variants) spell(value []byte) (texts [][]byte) {
	switch {
	case v&Coerced != 0 && zero.Match(value):
		return nil // every non-numeric string coerces to zero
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

// foldable reports whether a Registry can find text by its folded form (see fold). For that, every value that text
// matches must have a regular spelling with the same letters and digits as text.
func (v Variants) foldable(text []byte) bool {
	if coercible := v.coercible(text); coercible || v&^coercions == 0 {
		return !coercible
	}
	_, padded := decode(append([]byte("0"), text...)) // UNHEX pads an odd number of digits with a leading 0
	return printable(text) && (v&Hex == 0 || !padded)
}

// printable reports whether text is ASCII without control characters, which collations may ignore.
func printable(text []byte) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c > '~' })
}

// decode decodes hexadecimal digits, ignoring dashes.
func decode(text []byte) (id []byte, ok bool) {
	id, err := hex.AppendDecode(nil, bytes.ReplaceAll(text, []byte("-"), nil))
	return id, err == nil
}

// encodings returns id in hexadecimal, and also as a UUID if it is 16 bytes long.
func encodings(id []byte) [][]byte {
	texts := [][]byte{hex.AppendEncode(nil, id)}
	if len(id) == uuidBytes {
		texts = append(texts, UUID(id))
	}
	return texts
}

// UUID formats 16 bytes in the standard dashed form.
func UUID(id []byte) []byte {
	return fmt.Appendf(nil, "%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}
