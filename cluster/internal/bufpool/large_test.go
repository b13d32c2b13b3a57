package bufpool

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFreedValueIsUsedAgainOnce(t *testing.T) {
	var v Values
	for _, n := range []int{largeBytes, largeObject + 1, 100_000, 1 << 20} {
		Purge()
		first := v.Clone(make([]byte, n))
		assert.Zero(t, v.Free(first))
		assert.Same(t, &first[0], &v.Make(n)[:n][0])
		assert.NotSame(t, &first[0], &v.Clone(first)[0])
		assert.Less(t, cap(v.Make(n)), n+pageBytes)
	}
}

func TestLargeSlicesKeepToTheirLimitAndAreDroppedIfNobodyNeedsThem(t *testing.T) {
	const size = 64 << 10
	var v Values
	defer Trim(keptBytes)
	Purge()
	Trim(3 * size)
	dropped := v.Free(make([]byte, 4*size))
	for range 5 {
		dropped += v.Free(make([]byte, size))
	}
	assert.Equal(t, 6*size, dropped)
	assert.Equal(t, 2*size, Trim(2*size))
	v.Free(v.Make(size))
	assert.Equal(t, size, Trim(2*size))
	assert.Zero(t, Trim(2*size))
}
