package types

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPushEndRefusesALongElementWithoutACopy(t *testing.T) {
	s, _ := newStore(60, 4)
	l := openList(s, nil)
	for range 100 {
		l.Insert(0, []byte("job"))
	}
	require.True(t, l.Large())
	element := make([]byte, 100_000)
	assert.Zero(t, s.PushEnd(l.Value(), element, false))
	assert.Less(t, cap(s.scratch), len(element))
}
