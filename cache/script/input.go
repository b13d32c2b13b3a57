package script

import (
	"bytes"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script/lua"
)

// input holds a call's KEYS and ARGV, which are needed to resolve a lua.Operand to strings.
type input struct {
	keys, arguments [][]byte
	unknown         bool // KEYS and ARGV could be anything
}

// inputOf returns the input of EVAL or a related command, whose numkeys argument must be valid.
func inputOf(args [][]byte) input {
	if hasAnchor(args) {
		return input{arguments: args[4:]}
	}
	n, _ := cache.ParseInt(args[2])
	return input{keys: args[3 : 3+n], arguments: args[3+n:]}
}

// knows reports whether the possible values of p can be enumerated.
func (in input) knows(p lua.Piece) bool {
	return p.From == lua.FromText || p.From != lua.FromAnywhere && !p.Decoded && !in.unknown
}

// elements returns the keys or arguments that p may refer to.
func (in input) elements(p lua.Piece) [][]byte {
	list := in.arguments
	if p.From == lua.FromKeys {
		list = in.keys
	}
	switch {
	case p.Index == 0:
		return list
	case p.Index > len(list):
		return nil
	}
	return list[p.Index-1 : p.Index]
}

// mayBe reports whether o may equal one of words, ignoring case. The words must be lowercase.
func (in input) mayBe(o lua.Operand, words ...string) bool {
	for _, form := range o {
		if slices.ContainsFunc(words, func(word string) bool { return in.spells(form, word) }) {
			return true
		}
	}
	return false
}

// spells is mayBe for a single form and a single word, which must be shorter than 64 bytes.
func (in input) spells(form []lua.Piece, word string) bool {
	if len(form) == 1 && form[0].Decoded && !in.unknown {
		return slices.ContainsFunc(in.elements(form[0]), func(text []byte) bool { return mayEncode(text, word) })
	}
	ends := uint64(1) // bit n is set if the pieces so far may spell word[:n]
	for _, p := range form {
		starts := ends
		ends = 0
		for at := 0; at <= len(word) && starts>>at != 0; at++ {
			if starts>>at&1 != 0 {
				ends |= in.prefixes(p, word[at:]) << at
			}
		}
	}
	return ends>>len(word)&1 != 0
}

// mayEncode reports whether JSON or MessagePack data may contain word, which consists of letters, as a value. Both
// formats store letters verbatim, except that JSON may escape them, as in \u0041.
func mayEncode(text []byte, word string) bool {
	for i := 0; i+len(word) <= len(text); i++ {
		if text[i]|0x20 == word[0] && cache.Is(text[i:i+len(word)], word) {
			return true
		}
	}
	return bytes.Contains(text, []byte(`\u00`))
}

// prefixes returns a bitmask in which bit n is set if p may equal word[:n].
func (in input) prefixes(p lua.Piece, word string) (lengths uint64) {
	switch {
	case !in.knows(p):
		return 2<<len(word) - 1
	case p.From != lua.FromText:
		for _, e := range in.elements(p) {
			if len(e) <= len(word) && cache.Is(e, word[:len(e)]) {
				lengths |= 1 << len(e)
			}
		}
	case len(p.Text) <= len(word) && strings.EqualFold(p.Text, word[:len(p.Text)]):
		return 1 << len(p.Text)
	}
	return lengths
}

// Limits on input.values. If either is exceeded, the values are treated as unknown.
const (
	maxValues     = 4096
	maxValueBytes = 256 << 10
)

// values appends every possible value of o to all, and reports whether they could be enumerated.
func (in input) values(all []string, o lua.Operand) (_ []string, known bool) {
	size := 0
	for _, form := range o {
		texts := []string{""}
		for _, p := range form {
			if !in.knows(p) {
				return nil, false
			}
			parts := [][]byte{[]byte(p.Text)}
			if p.From != lua.FromText {
				parts = in.elements(p)
			}
			var longer []string
			for _, text := range texts {
				for _, part := range parts {
					size += len(text) + len(part)
					if size > maxValueBytes || len(all)+len(longer) >= maxValues {
						return nil, false
					}
					longer = append(longer, text+string(part))
				}
			}
			texts = longer
		}
		all = append(all, texts...)
	}
	return all, true
}
