package rdb

import (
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
