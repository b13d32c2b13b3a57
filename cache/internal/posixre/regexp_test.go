package posixre

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func matches(t *testing.T, pattern, text string, fold bool) bool {
	re, err := Compile([]byte(pattern), fold)
	require.NoError(t, err, pattern)
	ok, _ := re.Match([]byte(text))
	return ok
}

func randomPattern(r *rand.Rand, depth int) (pattern string) {
	atoms := []string{"a", "b", "B", ".", "[ab]", "[^a]", "[[:upper:]]", `\w`, `\S`, "(^)", "($)"}
	operators := []string{"", "", "", "*", "+", "?", "{2}", "{1,3}", "{2,}", "|"}
	for range 1 + r.IntN(4) {
		if depth > 0 && r.IntN(4) == 0 {
			pattern += "(" + randomPattern(r, depth-1) + ")"
		} else {
			pattern += atoms[r.IntN(len(atoms))]
		}
		pattern += operators[r.IntN(len(operators))]
	}
	return pattern
}

func TestMatchAgreesWithPackageRegexpOnTheirCommonSyntax(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 600 {
		pattern, fold := randomPattern(r, 2), i%2
		want := regexp.MustCompile([]string{"(?s)", "(?si)"}[fold] + pattern)
		got, err := Compile([]byte(pattern), fold == 1)
		require.NoError(t, err, pattern)
		for range 20 {
			text := make([]byte, r.IntN(7))
			for i := range text {
				text[i] = "aabB \n"[r.IntN(6)]
			}
			ok, _ := got.Match(text)
			require.Equal(t, want.Match(text), ok, "%q in %q", pattern, text)
		}
	}
}

// The results are those of Redis 8.8.
func TestSyntaxThatPackageRegexpLacks(t *testing.T) {
	for _, tt := range []struct{ pattern, yes, no string }{
		{"^.\xa9$", "\xc3\xa9", "\xa9"}, {`\<b`, "a b", "ab"}, {`a\>`, "a{", "ab"}, {`\Bb`, "ab", "b"},
		{`[\d]`, `\`, "1"}, {"[]]", "]", "["}, {"*a", "a", "*"}, {"a)", "a)", "a"}, {"^a{,2}$", "", "aaa"},
		{"a{1}{2}", "aa", "a"}, {`\Q*a\E`, "*a", "a"}, {`\x41\x{42}`, "AB", "ab"}, {"(?i:A)b", "ab", "aB"},
		{"(?#x)a", "a", "x"}, {"(?n)a$", "a\nb", "ab"},
	} {
		assert.True(t, matches(t, tt.pattern, tt.yes, false), tt)
		assert.False(t, matches(t, tt.pattern, tt.no, false), tt)
	}
	for pattern, want := range map[string]Error{
		"(": errParen, "[a": errBracket, "a{1": errBrace, "a{2,1}": errBound, "a{256}": errMaxBound, "a**": errRepetition,
		`\`: errBackslash, `\1`: errGroup, `(a)\1`: ErrBackreference, "[[:x:]]": errClass, "[[.a.]]": errCollating,
		"[b-a]": errRange, "(?z)": errPattern,
	} {
		_, err := Compile([]byte(pattern), false)
		assert.Equal(t, want, err, pattern)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	for _, pattern := range []string{"a{255}{255}{255}{255}", "(){255}{255}{255}{255}"} {
		_, err := Compile([]byte(pattern), false)
		assert.Equal(t, errSize, err)
	}
	r, text := rand.New(rand.NewPCG(1, 2)), make([]byte, 10_000)
	for i := range text {
		text[i] = "ab"[r.IntN(2)]
	}
	re, err := Compile([]byte("a[ab]{20}[cd]"), false) // it has a million states
	require.NoError(t, err)
	for _, last := range "ab" {
		ok, _ := re.Match([]byte(string(text) + string(last) + strings.Repeat("b", 20) + "c"))
		assert.Equal(t, last == 'a', ok)
		assert.Less(t, re.heldBytes, 2*maxHeldBytes)
	}
}
