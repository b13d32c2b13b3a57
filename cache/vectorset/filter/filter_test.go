package filter

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const movie = ` { "year" : 1984, "title":"Caf\u00e9 \"Noir\"", "code":"7", "tags":[ "drama", 2, [3], null ], "seen":true,
	"cast":{"year":1, "lead":"}"}, "none":null, "empty":[], "crew":[{}], "max-age":-1.5e1, "path":"C:\\new", "year":0 }`

func TestExpressions(t *testing.T) {
	for want, expressions := range map[bool][]string{
		true: {
			".year == 1984", ".year>1980&&.year<=1984", ".max-age == -15", ".year -4 == 1980", "(.year)-4 == 1980",
			"1 + 2 * 3 == 7", "2 ** 3 ** 2 == 512", "8 / 4 / 2 == 1", "-7 % 4 == -3", "7.5 % 2 == 1.5", "1 or 1 and 0",
			"!0 == 1", "not not .seen", ".seen == true", ".none == null", ".none != 0", "1e-3 < 1E+0", ".year / 0 > 1",
			`.title == 'Café "Noir"'`, `.title == "Café \"Noir\""`, `.path == "C:\new"`, `"Noir" in .title`,
			".code == 7", ".code != '7.0'", ".title == 0", "'drama' in .tags", "'2' in .tags", "null in .tags", ".empty",
			".year in [1, '1984',]", "!(1 in [])", strings.Repeat("(", 4000) + "1" + strings.Repeat(")", 4000),
		},
		false: {
			".year == 0", "0", "''", "null", ".none", "false", "3 in .tags", "1 in .empty", "9 in .year", ".title > 0",
			".absent or 1", "not .absent", ".cast or 1", ".crew or 1", ".lead", "0 / 0 == 0 / 0",
		},
	} {
		for _, expression := range expressions {
			f, err := Compile([]byte(expression))
			require.NoError(t, err, expression)
			assert.Equal(t, want, f.Match([]byte(movie)), expression)
			assert.False(t, f.Match(nil), "%s without attributes", expression)
		}
	}
}

func TestAttributesNeedOnlyBeValidUpToTheField(t *testing.T) {
	f, err := Compile([]byte(".a"))
	require.NoError(t, err)
	for attributes, want := range map[string]bool{
		`{"a":1 and so on`: true, `{"b":NaN,"a":1}`: true, `{"a":"x`: false, `{"a":[1`: false, `{"a":[1,]}`: false,
		`{"a":truer}`: false, `{"a":1x}`: false, `{"a":}`: false, `{"b":1 "a":1}`: false, `["a",1]`: false, `{a:1}`: false,
	} {
		assert.Equal(t, want, f.Match([]byte(attributes)), attributes)
	}
}

func TestSyntaxErrors(t *testing.T) {
	for _, expression := range []string{
		"", " ", "1 >", "(1", "1)", "()", "1 2", "1 2 +", "* 1", "-.a", ".a.b", "1 !", "'open", "[1, 2", "[", "[.a]",
		"[1 2]", "1..2", "word", ".", "1 = 1", "1 & 1", "\x00",
	} {
		_, err := Compile([]byte(expression))
		assert.ErrorContains(t, err, "syntax error in FILTER expression near: ", "%q", expression)
	}
	_, err := Compile([]byte("1" + strings.Repeat("+1", maxTokens)))
	assert.ErrorIs(t, err, errTooLong)
}

func TestMatchDoesNotAllocate(t *testing.T) {
	f, err := Compile([]byte(`.year > 1 and "drama" in .tags and "Noir" in .title and .code == 7`))
	require.NoError(t, err)
	attributes := []byte(movie)
	assert.Zero(t, testing.AllocsPerRun(10, func() { f.Match(attributes) }))
}

func FuzzMatch(f *testing.F) {
	f.Add(`!(.year ** 2 in [1, "a"]) or 'drama' in .tags and .title`, movie)
	f.Fuzz(func(t *testing.T, expression, attributes string) {
		compiled, err := Compile([]byte(expression))
		if err != nil {
			return
		}
		first := compiled.Match([]byte(attributes))
		compiled.Match([]byte(movie))
		require.Equal(t, first, compiled.Match([]byte(attributes)), "an earlier call has changed the result")
	})
}
