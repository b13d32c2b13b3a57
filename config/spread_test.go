package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestListsThatNameTheSameKeysAreEqual(t *testing.T) {
	for given, want := range map[string]string{"b:*, a:*": "a:*,b:*", "a:x*,a:*,a:*,": "a:*", "a*,*": "*"} {
		c, err := Load([]string{"--spread-keys", given}, nil, nil)
		require.NoError(t, err, given)
		assert.Equal(t, want, c.SpreadList())
		assert.Equal(t, RedirectForward, c.Redirect)
	}
}

func TestAListHasOnlyPrefixes(t *testing.T) {
	for given, want := range map[string]string{
		"cache:": "end in *", "*:page*": "no other wildcard", "{a}*": "remove the braces", "\xff*": "printable",
		strings.Repeat("a*,", 400): "at most 1024 bytes",
	} {
		_, err := Load([]string{"--spread-keys", given}, nil, nil)
		assert.ErrorContains(t, err, want)
	}
}

func TestRedirectionsNeedTheUsualSlots(t *testing.T) {
	_, err := Load([]string{"--spread-keys", "a*", "--redirect", "moved"}, nil, nil)
	assert.ErrorContains(t, err, "set redirect to forward")
	_, err = Load([]string{"--spread-keys", "*", "--redirect", "moved"}, nil, nil)
	assert.NoError(t, err)
}

func TestAListMayHaveBlanksAndSeveralLines(t *testing.T) {
	long := strings.Repeat("x", 600) + "*"
	for _, tt := range []struct {
		lines, env []string
		want       string
		warnings   int
	}{
		{lines: []string{"a*, b* c*"}, want: "a*,b*,c*"},
		{lines: []string{"b*", "a*,", "c*"}, want: "a*,b*,c*"},
		{lines: []string{"a*", `""`, "b*"}, want: "b*"},
		{lines: []string{"a*", `""`}},
		{lines: []string{"a*", "b*"}, env: []string{"DUVA_SPREAD_KEYS=c*"}, want: "c*"},
		{lines: []string{"a*", "wrong", "b*"}, want: "a*,b*", warnings: 1},
		{lines: []string{"a" + long, long}, want: long, warnings: 1},
	} {
		text := "spread-keys " + strings.Join(tt.lines, "\nspread-keys ") + "\n"
		c, err := Load([]string{"duva.conf"}, tt.env, func(string) ([]byte, error) { return []byte(text), nil })
		require.NoError(t, err, text)
		assert.Equal(t, tt.want, c.SpreadList(), text)
		assert.Len(t, c.Warnings, tt.warnings, text)
	}
}

func TestRewriteKeepsTheLinesOfAList(t *testing.T) {
	text := []byte("spread-keys a*\nspread-keys b*\n")
	c, err := Load([]string{"duva.conf"}, nil, func(string) ([]byte, error) { return text, nil })
	require.NoError(t, err)
	assert.Equal(t, "a*,b*", c.SpreadList())
	assert.Contains(t, string(c.Rewrite(text)), string(text))
}
