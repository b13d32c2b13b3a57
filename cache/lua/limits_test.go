package lua

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// chains are the operators and suffixes that make a tree deeper without nesting in the text.
var chains = []string{"+1", " or a", ".a", "[1]", "()", ":f()", "==a"}

func TestLongChainsOfOperatorsRun(t *testing.T) { // scripts:L1
	const object = `local a = {} a.a, a[1] = a, a local function same() return a end a.f = same setmetatable(a, {__call = same, __add = same}) `
	for _, link := range chains {
		want := "table"
		if link == "==a" {
			want = "boolean"
		}
		assert.Equal(t, want, runHere(New(), object+"return type(a"+strings.Repeat(link, 1000)+")"), link)
	}
}

func TestTreesThatAreTooDeepAreRefused(t *testing.T) { // scripts:L4
	texts := []string{"function a" + strings.Repeat(".a", 20_000) + "() end"}
	for _, link := range chains {
		chain := strings.Repeat(link, 6000)
		texts = append(texts, "return a"+chain+chain, "return (function() return a"+chain+" end)"+chain)
	}
	for _, text := range texts {
		_, err := Compile("@user_script", text)
		assert.ErrorContains(t, err, "chunk has too many syntax levels", text[:40])
	}
	_, err := Compile("@user_script", strings.Repeat("a.a = {a.a + 1} ", 20_000))
	require.NoError(t, err, "a long program is not a deep one")
}
