package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestXXH3HasTheDigestsOfRedis(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789"), 500)
	for n, want := range map[int]uint64{
		0:    0x2d06800538d394c2,
		3:    0x8ed2b2f360965d90,
		8:    0x1808e40d6723f646,
		16:   0x84abdf53e8a03697,
		128:  0x2f83c9540ee32c9c,
		240:  0x73697f089085eabd,
		241:  0x367d0ce95644ade5,
		1024: 0xf7158a3b78202e84,
		1025: 0x5133c7904c99fe38,
		5000: 0x4000d9d7d361ce12,
	} {
		assert.Equal(t, want, xxh3(text[:n]), "%d bytes", n)
	}
}
