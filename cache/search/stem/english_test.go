package stem

import (
	"bytes"
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var stems = flag.String("stems", "testdata/stems.txt", "a file that testdata/stems.py has written")

// checkedStem returns the stem of a word, whose root must begin the word.
func checkedStem(t *testing.T, word []byte) []byte {
	stem, kept := bytes.CutPrefix(Append([]byte("before"), word), []byte("before"))
	if !kept || len(stem) > len(word) || !bytes.HasPrefix(word, Root(stem)) && word[0] != '\'' {
		t.Fatalf("%q has the stem %q and the root %q", word, stem, Root(stem))
	}
	return stem
}

func TestStemsAreThoseOfSnowball(t *testing.T) {
	list, err := os.ReadFile(*stems)
	require.NoError(t, err)
	require.NotEmpty(t, list)
	for line := range bytes.Lines(list) {
		word, want, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
		require.Equal(t, string(want), string(checkedStem(t, word)), "%s", word)
	}
}

func FuzzAppend(f *testing.F) {
	for _, word := range []string{"", "''s", "dying", "naïvely", "\x80y\x80ies", "a\xffbilities"} {
		f.Add([]byte(word))
	}
	f.Fuzz(func(t *testing.T, word []byte) { checkedStem(t, bytes.ReplaceAll(word, []byte("Y"), []byte("y"))) })
}
