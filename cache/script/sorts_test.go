package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAComputedPatternOfSortMayNameAnyKey(t *testing.T) {
	script, err := NewStore(newTable()).Load([]byte("redis.call('SORT', 'l', 'BY', redis.call('GET', 'p'))"))
	require.NoError(t, err)
	assert.Equal(t, []string{"*"}, script.SortPatterns([][]byte{[]byte("EVAL"), script.Text, []byte("0")}))
}
