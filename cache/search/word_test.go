package search

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWordWithAgreesWithAPlainSearch(t *testing.T) {
	r, letters := rand.New(rand.NewPCG(1, 2)), []byte{wordEnd, wordEnd ^ 1, 'b', 'c', 0xe2}
	draw := func(from []byte, n int) (b []byte) {
		for range n {
			b = append(b, from[r.IntN(len(from))])
		}
		return b
	}
	for range 10_000 {
		data, root := draw(letters, r.IntN(40)), draw(letters[1:], 1+r.IntN(3))
		require.Equal(t, bytes.Index(data, append([]byte{wordEnd}, root...)), wordWith(data, root), "%q in %q", root,
			data)
	}
}
