package vfs

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnErasedFileStaysAwayAfterAPowerCut(t *testing.T) {
	for _, name := range []string{"a", "below/a"} {
		s := NewSim(nil, Faults{Tears: AllTears}, Mildest)
		require.NoError(t, s.MakeDir("below"))
		require.NoError(t, WriteFile(s, name, []byte("old")))
		require.NoError(t, Erase(s, name))
		assert.Equal(t, []string{"-"}, outcomes(t, s, name), name)
	}
}
