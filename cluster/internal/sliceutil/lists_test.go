package sliceutil

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestConversionsKeepTheOrder(t *testing.T) {
	assert.Equal(t, []string{"b", "", "a"}, Strings(Bytes("b", "", "a")))
	assert.Equal(t, "2, 1", Join([]int{2, 1}, ", ", strconv.Itoa))
	assert.Equal(t, []string{}, Map(nil, strconv.Itoa))
}

func TestCountIncludesRepeatedElements(t *testing.T) {
	assert.Equal(t, 2, Count([]int{3, 0, 3}, func(n int) bool { return n > 0 }))
}

func TestAppendNewAddsEachElementOnce(t *testing.T) {
	assert.Equal(t, []int{2, 3, 1}, AppendNew([]int{2}, 3, 2, 1, 3))
}

func TestPaddedNeverShortensAList(t *testing.T) {
	assert.Equal(t, []int{7, 0, 0}, Padded([]int{7}, 3))
	assert.Equal(t, []int{7, 8}, Padded([]int{7, 8}, 1))
}
