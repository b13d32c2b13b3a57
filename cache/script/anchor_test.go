package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheAnchorIsTheFirstKeyAndNotTheFirstArgument(t *testing.T) {
	store := NewStore(newTable())
	script, err := store.Load([]byte("return redis.call('BITOP', 'NOT', '{a}1', '{a}2')"))
	require.NoError(t, err)
	args := store.Anchored(script, [][]byte{[]byte("EVAL"), script.Text, []byte("0")}, 1)
	require.Len(t, args, 4)
	assert.Equal(t, "{a}1", string(args[3]))
}
