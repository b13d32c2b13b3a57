package changes

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestListenersAgreeOnStampsAfterAToken(t *testing.T) {
	var early, late Stamps
	early.Restart([]byte("a"))
	first := early.Next()
	assert.Zero(t, late.Next())
	early.Restart([]byte("b"))
	late.Restart([]byte("b"))
	second := early.Next()
	assert.Equal(t, second, late.Next())
	assert.NotContains(t, []uint64{0, first, early.Next()}, second)
}

func TestAChangeKeepsThePositionOfItsOwnCommit(t *testing.T) {
	var q Queue
	require.NoError(t, q.Push(Commit{End: 7, Changes: make([]Change, 1)}))
	require.NoError(t, q.Push(Commit{End: 9}))
	assert.EqualValues(t, 7, q.Pop(nil).Changes[0].Stamp)
}
