package glob

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// slowMatch is the oracle of match. It is a recursion in which a star tries every length.
func slowMatch(pattern, s []byte) bool {
	if len(pattern) == 0 || len(s) == 0 {
		return len(s) == 0 && len(bytes.TrimLeft(pattern, "*")) == 0
	}
	if pattern[0] == '*' {
		for i := range len(s) + 1 {
			if slowMatch(pattern[1:], s[i:]) {
				return true
			}
		}
		return false
	}
	n := matchOne(pattern, s[0])
	return n > 0 && slowMatch(pattern[n:], s[1:])
}

// slowMatchTop adds Redis's special rules for the empty string.
func slowMatchTop(pattern, s []byte) bool {
	if len(s) == 0 {
		return len(pattern) == 0 || string(pattern) == "*"
	}
	return slowMatch(pattern, s)
}

func TestGlobMatchesLikeRedis(t *testing.T) { // seed:C4, seed:X37
	for _, tt := range []struct {
		pattern, s string
		want       bool
	}{
		{"*", "", true}, {"**", "", false}, {"", "", true}, {"", "a", false}, {"?", "", false},
		{"**", "a", true}, {"a**", "a", true}, {"h?llo", "hello", true}, {"h?llo", "hllo", false},
		{"h*llo", "heeeello", true}, {"h[ae]llo", "hillo", false}, {"h[ae]llo", "hallo", true},
		{"h[^e]llo", "hello", false}, {"h[^e]llo", "hallo", true}, {"h[a-b]llo", "hbllo", true},
		{"h[b-a]llo", "hallo", true}, {"h[b-a]llo", "hcllo", false}, {`h\?llo`, "h?llo", true},
		{`h\?llo`, "hello", false}, {`[\]]`, "]", true}, {`[\^a]`, "^", true}, {`a\`, `a\`, true},
		{"[", "[", false}, {"[^", "x", true}, {"[abc", "b", true}, {"[abc", "d", false}, {"[a-", "-", true},
		{"[a-]", "^", true}, {"[]a", "a", false}, {`[\`, `\`, true}, {"user", "user:1", false},
		{"user*", "user:1", true}, {"user*", "xuser", false}, {"*user", "userx", false}, {"*user", "auser", true}, {"user", "xuser", false},
		{"*1", "user:1", true}, {"*er*", "user:1", true}, {"*ER*", "user:1", false},
		{"*er:?", "user:1", true}, {"*a*b", "aabb", true}, {"*a*b", "aabba", false}, {"a*a*a*b", "aaaaaaab", true},
	} {
		g := New([]byte(tt.pattern))
		assert.Equal(t, tt.want, g.Match([]byte(tt.s)), "%q on %q", tt.pattern, tt.s)
		assert.Equal(t, tt.want, slowMatchTop([]byte(tt.pattern), []byte(tt.s)), "slowMatch: %q on %q", tt.pattern, tt.s)
	}
}

func TestGlobIgnoresCaseOnRequest(t *testing.T) {
	assert.True(t, Match([]byte("MAX*"), []byte("maxmemory"), true))
	assert.False(t, Match([]byte("MAX*"), []byte("maxmemory"), false))
}

// This test would not end if each star tried every length.
func TestStarsDoNotMultiply(t *testing.T) {
	pattern := []byte(strings.Repeat("a*", 5000) + "b")
	assert.False(t, match(pattern, []byte(strings.Repeat("a", 20000))))
}

// This test would not end if match read the class again for each byte of the key.
func TestLongClassesAreReadOnce(t *testing.T) {
	pattern := []byte("*[" + strings.Repeat("b", 1<<20) + "]b")
	g := New(pattern)
	assert.False(t, g.Match([]byte(strings.Repeat("a", 1<<20))))
	assert.True(t, Match(pattern, []byte(strings.Repeat("a", 1<<20)+"bb"), false))
}

// The patterns have more than 64 elements and are derived from the key, so that many of them match.
func TestMatchLongAgreesWithMatch(t *testing.T) {
	simtest.Slow(t)
	r := rand.New(rand.NewPCG(1, 1))
	matched := 0
	const tries = 20_000
	for range tries {
		key, pattern := make([]byte, 1+r.IntN(200)), []byte(nil)
		for i := range key {
			key[i] = "ab"[r.IntN(2)]
			element := []string{"?", "*", "[^c]", "*" + string(key[i]), string(key[i]) + "*", "a"}
			if n := r.IntN(50); n < len(element) {
				pattern = append(pattern, element[n]...)
			} else {
				pattern = append(pattern, key[i])
			}
		}
		want := match(pattern, key)
		require.Equal(t, want, matchLong(pattern, key), "%q on %q", pattern, key)
		if want {
			matched++
		}
	}
	assert.Greater(t, matched, tries/10)
	assert.Less(t, matched, tries*9/10)
}

func FuzzGlobIsTheClearMatcher(f *testing.F) {
	f.Add("h[^a-c]llo*", "hello")
	f.Add(`*a\*[b\]]?`, "xa*bz")
	f.Fuzz(func(t *testing.T, pattern, s string) {
		if len(pattern) > 12 || len(s) > 16 {
			return // slowMatch takes exponential time
		}
		g := New([]byte(pattern))
		want := slowMatchTop([]byte(pattern), []byte(s))
		if got := g.Match([]byte(s)); got != want {
			t.Errorf("%q on %q is %v, want %v", pattern, s, got, want)
		}
		if s != "" && matchLong([]byte(pattern), []byte(s)) != want {
			t.Errorf("%q on %q is not %v for matchLong", pattern, s, want)
		}
	})
}

func BenchmarkGlob(b *testing.B) {
	key := []byte("user:12345678:abc:name")
	for _, pattern := range []string{"*", "user:*", "*abc*", "user:*:abc:*", "*a?c*"} {
		b.Run(pattern, func(b *testing.B) {
			g := New([]byte(pattern))
			for b.Loop() {
				g.Match(key)
			}
		})
	}
}
