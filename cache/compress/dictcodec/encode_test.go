package dictcodec

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// spoilingPool overwrites new and freed buffers.
type spoilingPool struct{ lent int }

func (p *spoilingPool) Make(n int) []byte {
	p.lent++
	return bytes.Repeat([]byte{0xff}, n)[:0]
}

func (p *spoilingPool) Free(b []byte) int {
	p.lent--
	clear(b)
	return 0
}

// Each core has an Encoder, and maxmemory does not count them.
func TestAnEncoderKeepsNoBuffersOfLongValues(t *testing.T) {
	pool := new(spoilingPool)
	e := Encoder{Pool: pool}
	value := bytes.Repeat([]byte("<p>text</p>"), 10_000)
	compressed, ok := e.Encode(trained(), value, len(value)/2)
	require.True(t, ok)
	assert.Less(t, cap(e.out)+cap(e.check), 32<<10)
	assert.Zero(t, pool.lent)
	assert.True(t, e.verify(trained(), compressed, value), "the result is not in a freed buffer")
}
