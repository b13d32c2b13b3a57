package bulk

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStepsCopyLikeTheBuiltInFunction(t *testing.T) {
	all := make([]byte, 3*stepBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(all)
	for _, n := range []int{0, 1, stepBytes, stepBytes + 1, len(all)} {
		assert.True(t, bytes.Equal(all[:n], Clone(all[:n])), "%d bytes", n)
		for _, room := range []int{n / 2, n, n + 1} {
			got, want := Make(room, room+1), make([]byte, room)
			Copy(got, all[:n])
			copy(want, all[:n])
			assert.True(t, bytes.Equal(want, got), "%d bytes into %d", n, room)
		}
	}
}
