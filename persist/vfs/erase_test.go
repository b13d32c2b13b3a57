package vfs

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnErasedFileStaysAwayAfterAPowerCut(t *testing.T) {
	s := NewSim(nil, Faults{Tears: AllTears}, Mildest)
	require.NoError(t, WriteFile(s, "a", []byte("old")))
	require.NoError(t, Erase(s, "a"))
	assert.Equal(t, []string{"-"}, outcomes(t, s, "a"))
}
