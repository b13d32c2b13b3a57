package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPayloadsOfOtherServersAreRestoredFromTheirLevelOn(t *testing.T) {
	const stamp = "\xfa\x0bmvcc-tstamp\x0218"
	tc := newTestClient(t)
	restore := func(payload string, level uint8) string {
		batch := tc.batch("RESTORE", "k", "0", payload, "REPLACE")
		batch.First.Level = level
		return tc.finish(batch, nil)
	}
	for _, tt := range []struct{ payload, read, want string }{
		{sealedAs("\x00\x01v"+stamp, 9), "GET k", "$1\r\nv\r\n"},
		{sealedAs("\x04\x01\x01f\x01v"+stamp, 9), "HGET k f", "$1\r\nv\r\n"},
		{sealedAs("\x1e\x03[1]", 9), "JSON.GET k", "$3\r\n[1]\r\n"},
		{sealedAs("\x1f\x01\x01f\x01v\x0a2000000000", 9), "HEXPIRETIME k FIELDS 1 f", "*1\r\n:3675209600\r\n"},
		{sealedAs("\x1f\x01\x01\x01f\x01w", 15), "HGET k f", "$1\r\nw\r\n"},
	} {
		assert.Equal(t, "-ERR Bad data format\r\n", restore(tt.payload, dialectsLevel-1), tt.read)
		assert.Equal(t, "+OK\r\n", restore(tt.payload, dialectsLevel), tt.read)
		assert.Equal(t, tt.want, tc.line(tt.read))
	}
	assert.Equal(t, "+OK\r\n", restore(sealedAs("\x00\x10"+stamp, 9), dialectsLevel-1), "the value looks like a stamp")
	assert.Equal(t, "-ERR Bad data format\r\n", restore(sealedAs("\x00\x01v"+stamp+"x", 9), dialectsLevel))
}
