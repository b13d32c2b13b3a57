package types

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIntegersOfAHashDoNotOverwriteEachOther(t *testing.T) {
	length := func(b []byte) uint32 { return uint32(len(b)) }
	v := NewStore(nil, length, length).Open(nil)
	h, pairs := v.AsHash(), bytes.Fields([]byte("1 100 2 200"))
	h.SetAll(pairs)

	first, _ := h.Get(pairs[0])
	second, _ := h.Get(pairs[2])
	var visited, scanned [][]byte
	h.Each(0, 2, func(field, value []byte) bool {
		visited = append(visited, field, value)
		return true
	})
	h.Scan(0, 2, func(field, value []byte) { scanned = append(scanned, field, value) })

	assert.Equal(t, pairs, [][]byte{pairs[0], first, pairs[2], second})
	assert.Equal(t, pairs, visited)
	assert.Equal(t, pairs, scanned)
}
