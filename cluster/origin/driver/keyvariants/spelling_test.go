package keyvariants

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const (
	id     = "6ccd780c-baba-1026-9564-5b8c656024db"
	digits = "6ccd780cbaba102695645b8c656024db"
	tail   = "\x95\x64\x5b\x8c\x65\x60\x24\xdb"
	raw    = "\x6c\xcd\x78\x0c\xba\xba\x10\x26" + tail
)

// invalidates reports whether a change of a value invalidates a cached key that consists of one star.
func invalidates(star Variants, value, key string) bool {
	var register Registry
	rule, stars := Rule{star}, [][]byte{[]byte(key)}
	if !rule.Regular(stars) {
		register.Add(rule, stars[0], stars)
	}
	regular := slices.Concat(rule.Spell([][]byte{[]byte(value)})...)
	others, _ := register.Take(regular)
	return regular == nil || slices.ContainsFunc(append(regular, others...), func(k []byte) bool {
		return string(k) == key
	})
}

func TestAChangeInvalidatesEachSpellingAndNoOtherKey(t *testing.T) {
	uuids := []string{id, digits, strings.ToUpper(id), "6C" + id[2:], "{" + id + "}", "6c-" + digits[2:]}
	for _, tt := range []struct {
		star        Variants
		value       string
		same, other []string
	}{
		{0, "Ann", []string{"Ann"}, []string{"ann", "Änn"}},
		{Caseless, "Ann", []string{"Ann", "ann", "ANN", "aNn", "Änn", "an\x01n"}, []string{"bob", "Bob"}},
		{Caseless, "Änn", []string{"ann"}, nil},
		{Hex, id, uuids, []string{"7" + id[1:], "7C" + id[2:]}},
		{Hex | Caseless, digits, uuids, nil},
		{Hex | Decoded, raw, append(uuids, raw), []string{tail + tail}},
		{Hex | Decoded, "\x0a\xbc", []string{"0abc", "abc"}, []string{"1abc"}},
		{Hex | Decoded | Swapped, "\x10\x26\xba\xba\x6c\xcd\x78\x0c" + tail, uuids, nil},
		{Coerced, "7", []string{"7", "07", "7up", " 7", "+7", ".7e1"}, []string{"8", "-7", "up", "Änn"}},
		{Coerced, "0", []string{"up"}, nil},
		{Coerced, "up", []string{"up", "up "}, []string{"Up", "7"}},
		{Coerced | Caseless, "up", []string{"UP", "Up"}, []string{"down", "Down", "7"}},
		{Coerced | Punctuated, "2030-01-02", []string{"2030-01-02", "2030-1-2", "20300102"}, []string{"up"}},
	} {
		for _, key := range slices.Concat(tt.same, tt.other) {
			assert.Equal(t, slices.Contains(tt.same, key), invalidates(tt.star, tt.value, key), "%q %q", tt.value, key)
		}
	}
}

func TestTheSpellingsOfStarsAreCombinedUpToALimit(t *testing.T) {
	got := Rule{Caseless, 0, Caseless}.Spell(bytes.Fields([]byte("a b c")))
	assert.Equal(t, "[[A b C] [a b C] [A b c] [a b c]]", fmt.Sprintf("%s", got))
	assert.Nil(t, slices.Repeat(Rule{Caseless}, 9).Spell(bytes.Fields([]byte("a b c d e f g h i"))))
}

func TestAFullRegisterLosesNoKeyUnreported(t *testing.T) {
	var r Registry
	add := func(key string) { r.Add(Rule{Caseless}, []byte(key), [][]byte{[]byte(key)}) }
	for i := range 2 * maxAlike {
		add("Ann" + strings.Repeat("-", i))
		add("Ann")
	}
	keys, _ := r.Take([][]byte{[]byte("ann")})
	assert.Len(t, keys, 2*maxAlike)
	assert.Zero(t, r.bytes)

	r.bytes = maxBytes - size("Ann")
	add("Ann")
	add("Bob")
	keys, all := r.Take(nil)
	assert.Len(t, keys, 1)
	assert.False(t, all)

	r.bytes = 2*maxBytes + 1
	add("Eve")
	_, all = r.Take(nil)
	assert.True(t, all)
}

func FuzzCaseNeverHidesAChange(f *testing.F) {
	f.Add(uint8(Hex), id, uint(1))
	f.Fuzz(func(t *testing.T, star uint8, value string, at uint) {
		value = strings.ToValidUTF8(value, "")
		at %= uint(len(value) + 1)
		assert.True(t, invalidates(Variants(star)|Caseless, value, value[:at]+strings.ToUpper(value[at:])))
	})
}
