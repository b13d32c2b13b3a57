package script

import (
	"bytes"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/lua"
)

// input has the KEYS and ARGV of a call, which turn a lua.Operand into strings.
type input struct {
	keys, arguments [][]byte
	unknown         bool // it stands for all calls
}

// inputOf returns the input of EVAL or a similar command, whose number of keys is valid.
func inputOf(args [][]byte) input {
	if hasAnchor(args) {
		return input{arguments: args[4:]}
	}
	n, _ := cache.ParseInt(args[2])
	return input{keys: args[3 : 3+n], arguments: args[3+n:]}
}

// knows reports whether the values of a piece can be listed.
func (in input) knows(p lua.Piece) bool {
	return p.From == lua.FromText || p.From != lua.FromAnywhere && !p.Decoded && !in.unknown
}

// elements returns the keys or arguments for which a piece may stand.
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

// mayBe reports whether an operand may be one of some words in lower case. Letters of either case are equal.
func (in input) mayBe(o lua.Operand, words ...string) bool {
	for _, form := range o {
		if slices.ContainsFunc(words, func(word string) bool { return in.spells(form, word) }) {
			return true
		}
	}
	return false
}

// spells is mayBe for one form and a word of less than 64 bytes.
func (in input) spells(form []lua.Piece, word string) bool {
	if len(form) == 1 && form[0].Decoded && !in.unknown {
		return slices.ContainsFunc(in.elements(form[0]), func(text []byte) bool { return mayEncode(text, word) })
	}
	ends := uint64(1) // has a bit for each length of a prefix that the pieces so far may spell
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

// mayEncode reports whether a text of JSON or MessagePack may have a word of letters as a value. Both keep letters as
// they are, unless JSON writes them as \u0041 and so on.
func mayEncode(text []byte, word string) bool {
	for i := 0; i+len(word) <= len(text); i++ {
		if text[i]|0x20 == word[0] && cache.Is(text[i:i+len(word)], word) {
			return true
		}
	}
	return bytes.Contains(text, []byte(`\u00`))
}

// prefixes returns a bit for each length of a prefix of a word that a piece may be.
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

// Limits of input.values. Beyond one of them, the values count as unknown.
const (
	mostValues     = 4096
	mostValueBytes = 256 << 10
)

// values appends all strings that an operand may be, and reports whether they are known.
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
					if size > mostValueBytes || len(all)+len(longer) >= mostValues {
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
