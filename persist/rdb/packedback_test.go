package rdb

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// An entry of 16383 bytes is followed by its size in three bytes, or in Redis 8.8 in two.
func TestBothFormsOfTheSizeOfAnEntryAreRead(t *testing.T) {
	text := strings.Repeat("x", 16378)
	for _, back := range []string{"\x00\xff\xff", "\x7f\xff"} {
		body := "\x01\x00\xf0\xfa\x3f\x00\x00" + text + back + "\xff"
		listpack := string(binary.LittleEndian.AppendUint32(nil, uint32(4+len(body)))) + body
		p := payload("\x14"+packedString(listpack), Version)
		assert.Equal(t, quoted([]byte(text)), payloadContents(t, p), "%q", back)
	}
}

func TestListpacksGetTheSizesOfRedis88(t *testing.T) {
	packedOf := func(body string) []byte {
		return append(binary.LittleEndian.AppendUint32(nil, uint32(4+2+len(body)+1)), "\x04\x00"+body+"\xff"...)
	}
	small, large := "\xf0\xfa\x3f\x00\x00"+strings.Repeat("x", 16378), "\xf0\xfa\xff\x1f\x00"+strings.Repeat("y", 2097146)
	other := string(AppendListpack(AppendListpackInt(nil, 7), make([]byte, 16379)))
	long := packedOf(small + "\x00\xff\xff" + other + large + "\x00\xff\xff\xff")
	short := packedOf(small + "\x7f\xff" + other + large + "\x7f\xff\xff")

	assert.True(t, bytes.Equal(short, withShortBacks(long)))
	assert.True(t, bytes.Equal(short, withShortBacks(short)))
}
