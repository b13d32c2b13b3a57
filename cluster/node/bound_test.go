package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheBoundIsHalfOfTheFreeMemory(t *testing.T) {
	const gib = 1 << 30
	for _, tt := range []struct{ limit, used, want int64 }{
		{0, gib, 0},
		{8*gib + processBytes, 2 * gib, 3 * gib},
		{gib, 2 * gib, leastBound},
	} {
		assert.Equal(t, tt.want, boundOf(tt.limit, tt.used).Bytes(), "%+v", tt)
	}
}
