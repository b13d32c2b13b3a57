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
		"cache:": "end in *", "*:page*": "no other wildcard", "{a}*": "no braces", "\xff*": "printable",
		strings.Repeat("a*,", 400): "at most 1024 bytes",
	} {
		_, err := Load([]string{"--spread-keys", given}, nil, nil)
		assert.ErrorContains(t, err, want)
	}
}

func TestRedirectionsNeedTheUsualSlots(t *testing.T) {
	_, err := Load([]string{"--spread-keys", "a*", "--redirect", "moved"}, nil, nil)
	assert.ErrorContains(t, err, "want forward")
	_, err = Load([]string{"--spread-keys", "*", "--redirect", "moved"}, nil, nil)
	assert.NoError(t, err)
}
