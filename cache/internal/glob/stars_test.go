package glob

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAStarStaysSpecial(t *testing.T) {
	assert.Equal(t, `a\?b\[*]\\`, FromWildcards(`a?b[*]\`))
}

func TestCompiledPatternsAgreeWithTheClearMatcher(t *testing.T) {
	texts := []string{""}
	for i := 0; len(texts[i]) < 5; i++ {
		texts = append(texts, texts[i]+"a", texts[i]+"b", texts[i]+"*")
	}
	for _, pattern := range texts {
		compiled := New([]byte(pattern))
		for _, s := range texts {
			want := slowMatchTop([]byte(pattern), []byte(s))
			if compiled.Match([]byte(s)) != want {
				t.Fatalf("%q matches %q: want %v", pattern, s, want)
			}
			if first := compiled.First(); want && first >= 0 && int(s[0]) != first {
				t.Fatalf("%q matches %q, but its first byte is %q", pattern, s, byte(first))
			}
		}
	}
}
