package binreader

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFieldIsReadWholeOrFails(t *testing.T) {
	for _, tt := range []struct {
		message string
		read    func(*Cursor) uint64
		want    uint64
	}{
		{"\x01\x02\x03", func(c *Cursor) uint64 { return c.Little(3) }, 0x030201},
		{"\x01\x02\x03", func(c *Cursor) uint64 { return c.Big(3) }, 0x010203},
		{"abc\x00", func(c *Cursor) uint64 { return uint64(len(c.Terminated())) }, 3},
		{"\x81\x01", (*Cursor).Uvarint, 129},
		{"\x81\x01", func(c *Cursor) uint64 { return c.UpTo(129) }, 129},
		{"\x02ab", func(c *Cursor) uint64 { return uint64(len(c.Prefixed())) }, 2},
		{"\xfa", (*Cursor).Packed, 250},
		{"\xfc\x01\x02", (*Cursor).Packed, 0x0201},
		{"\xfd\x01\x02\x03", (*Cursor).Packed, 0x030201},
		{"\xfe\x00\x00\x00\x00\x00\x00\x00\x01", (*Cursor).Packed, 1 << 56},
	} {
		c := At([]byte(tt.message + "!"))
		assert.Equal(t, tt.want, tt.read(&c), "%q", tt.message)
		assert.False(t, c.Done())
		assert.Equal(t, "!", string(c.Take(1)))
		assert.True(t, c.Done())

		for n := range len(tt.message) {
			c = At([]byte(tt.message[:n]))
			assert.Zero(t, tt.read(&c), "%q", tt.message[:n])
			assert.Nil(t, c.Take(1), "nothing is read after a fault")
			assert.False(t, c.Done())
		}
	}
}

func TestANumberAboveItsLimitFails(t *testing.T) {
	c := At([]byte{7, 8, 1})
	assert.Equal(t, 7, c.Int(7))
	assert.Zero(t, c.Int(7))
	assert.True(t, c.Bad)
}

func TestAppendingToAFieldKeepsTheNextOne(t *testing.T) {
	c := At([]byte("ab"))
	assert.Equal(t, "ax", string(append(c.Take(1), 'x')))
	assert.Equal(t, "b", string(c.Rest))
}
