package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWritesAreRefusedBeforeNumbersRunOut(t *testing.T) {
	c := newTestClient(t)
	assert.Equal(t, "+OK\r\n", c.do("SET", "k", "v"))
	k := c.keys.layout.Key([]byte("k"))
	s := &c.keys.shards[k.Shard].st.slabs
	s.MaxChunks, _ = s.Chunks()
	assert.Equal(t, "+OK\r\n", c.do("SET", "k", "v"))
	s.Alloc(1000)
	assert.Equal(t, "-OOM command not allowed when used memory > 'maxmemory'.\r\n", c.do("SET", "k", "w"))
	assert.Equal(t, "$1\r\nv\r\n", c.do("GET", "k"))
	assert.Equal(t, ":1\r\n", c.do("DEL", "k"))
	other := "x"
	for c.keys.layout.Owner(c.keys.layout.Shard(Slot([]byte(other)))) == c.keys.layout.Owner(int(k.Shard)) {
		other += "x"
	}
	assert.Equal(t, "+OK\r\n", c.do("SET", other, "v"), "another owner still has free numbers")
}

func TestPoolReturnsArrays(t *testing.T) {
	var p refPool
	for n := range uint32(200) {
		require.Equal(t, n, p.take())
	}
	assert.Equal(t, 4, p.existing)
	for n := uint32(64); n < 200; n++ {
		p.give(n)
	}
	assert.Equal(t, 2, p.existing, "the array in use and a spare one")
	assert.Equal(t, 64, p.live)
	p.give(3)
	assert.Equal(t, uint32(3), p.take(), "the lowest number first")
	for range 1000 { // at the end of an array
		n := p.take()
		p.give(n)
		require.Equal(t, uint32(64), n)
	}
	assert.Equal(t, 2, p.existing)
	assert.Zero(t, testing.AllocsPerRun(100, func() { p.give(p.take()) }))
}

func TestPoolFindsTheLowestNumberAmongMany(t *testing.T) {
	var p pool[byte, [8]struct{}]
	for range 10_000 {
		p.take()
	}
	free := []uint32{5, 4095, 4096, 8200, 8201, 8202, 8203, 8204, 8205, 8206, 8207}
	for _, n := range free {
		p.give(n)
	}
	assert.Equal(t, 8200/8+1, p.spare)
	for _, n := range append(free, 10_000) {
		assert.Equal(t, n, p.take())
	}
}
