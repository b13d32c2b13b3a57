package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/bufpool"
)

func TestSpareMemoryKeepsToMaxmemory(t *testing.T) {
	const size = 32 << 10
	const limit = 2 * pooledPart * size
	m := memory{owners: make([]usage, 1)}
	defer m.trimPool(0)
	bufpool.Purge()
	for range 3 {
		bufpool.Values{}.Free(make([]byte, size))
	}
	m.owners[0].victim.Store(true)
	m.trimPool(limit)
	assert.EqualValues(t, 2*size, m.counted(limit))

	m.owners[0].victim.Store(false)
	m.owners[0].bytes.Store(limit - 1)
	assert.EqualValues(t, limit-1, m.counted(limit), "no write is refused for it")
	m.trimPool(limit)
	assert.Equal(t, size, bufpool.Values{}.Free(make([]byte, size)), "there is no room for it")
}
