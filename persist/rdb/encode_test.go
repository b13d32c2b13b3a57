package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStringsAreWrittenInTheirShortestForm(t *testing.T) { // seed:D4, seed:X20
	for _, tt := range []struct{ s, want string }{
		{"", "\x00"},
		{"a", "\x01a"},
		{"0", "\xc0\x00"},
		{"-1", "\xc0\xff"},
		{"127", "\xc0\x7f"},
		{"-128", "\xc0\x80"},
		{"128", "\xc1\x80\x00"},
		{"200", "\xc1\xc8\x00"},
		{"-32768", "\xc1\x00\x80"},
		{"32768", "\xc2\x00\x80\x00\x00"},
		{"40000", "\xc2\x40\x9c\x00\x00"},
		{"2147483647", "\xc2\xff\xff\xff\x7f"},
		{"-2147483648", "\xc2\x00\x00\x00\x80"},
		{"2147483648", "\x0a2147483648"},
		{"-2147483649", "\x0b-2147483649"},
		{"3000000000", "\x0a3000000000"},
		{"99999999999", "\x0b99999999999"},
		{"007", "\x03007"},
		{"+5", "\x02+5"},
		{"-0", "\x02-0"},
		{"-", "\x01-"},
		{"1 ", "\x021 "},
		{"1e3", "\x031e3"},
		{"\x00\xff", "\x02\x00\xff"},
		{strings.Repeat("x", 63), "\x3f" + strings.Repeat("x", 63)},
		{strings.Repeat("x", 64), "\x40\x40" + strings.Repeat("x", 64)},
		{strings.Repeat("x", 16383), "\x7f\xff" + strings.Repeat("x", 16383)},
		{strings.Repeat("x", 16384), "\x80\x00\x00\x40\x00" + strings.Repeat("x", 16384)},
	} {
		var e Encoder
		assert.Equal(t, tt.want, string(e.appendString(nil, []byte(tt.s))), "%.40q", tt.s)
	}
	assert.Equal(t, "\x81\x00\x00\x00\x01\x00\x00\x00\x00", string(appendLength(nil, 1<<32)))
	assert.Equal(t, "\x80\xff\xff\xff\xff", string(appendLength(nil, 1<<32-1)))
}

func TestStringsAreCompressedOnlyIfItSavesSpace(t *testing.T) {
	e := Encoder{Compress: true}
	for _, tt := range []struct{ s, want string }{
		{strings.Repeat("a", 20), "\x14" + strings.Repeat("a", 20)},
		{strings.Repeat("a", 21), "\xc3\x05\x15\x00a\xe0\x0b\x00"}, // one plain byte, and a copy of 20 bytes from 1 byte before
		{"abcdefghijklmnopqrstuvwxyz", "\x1aabcdefghijklmnopqrstuvwxyz"},
		{"1234567890123456789012345", "\xc3\x0e\x19\x091234567890\xe0\x06\x09"},
	} {
		assert.Equal(t, tt.want, string(e.appendString(nil, []byte(tt.s))), "%q", tt.s)
	}
}

func TestPartsAreEncodedAsByRedis(t *testing.T) {
	e := Encoder{Compress: true}
	const at = 0x0102030405060708
	for _, tt := range []struct {
		name string
		got  []byte
		want string
	}{
		{"item", e.AppendString(nil, []byte("k"), []byte("v"), 0), "\x00\x01k\x01v"},
		{"item with a deadline", e.AppendString(nil, []byte("k"), []byte("12"), at), "\xfc\x08\x07\x06\x05\x04\x03\x02\x01\x00\x01k\xc0\x0c"},
		{"number", e.AppendString(nil, []byte("k"), []byte("-129"), 0), "\x00\x01k\xc1\x7f\xff"},
		{"number of 64 bits", e.AppendString(nil, []byte("7"), []byte("-9223372036854775808"), 0), "\x00\xc0\x07\x14-9223372036854775808"},
		{"head", e.AppendHead(nil, []byte("k"), 70000, at), "\xfc\x08\x07\x06\x05\x04\x03\x02\x01\x00\x01k\x80\x00\x01\x11\x70"},
		{"select", AppendSelect(nil, 15), "\xfe\x0f"},
		{"resize", AppendResize(nil, 1000000, 3), "\xfb\x80\x00\x0f\x42\x40\x03"},
		{"aux", AppendAux(nil, "repl-offset", "100"), "\xfa\x0brepl-offset\xc0\x64"},
		{"header", AppendHeader(nil, Header{RedisVersion: "7.0.15", Created: 1700000000, UsedMemory: 100, Aux: []Aux{{"duva-hwm", "x"}}}),
			"REDIS0010\xfa\x09redis-ver\x067.0.15\xfa\x0aredis-bits\xc0\x40\xfa\x05ctime\xc2\x00\xf1\x53\x65" +
				"\xfa\x08used-mem\xc0\x64\xfa\x08duva-hwm\x01x"},
	} {
		assert.Equal(t, tt.want, string(tt.got), tt.name)
	}
}

func TestTheWriterWritesChunksAndTheChecksumOfAllBytes(t *testing.T) {
	for _, size := range []int{0, 1, chunkBytes - 1, chunkBytes, chunkBytes + 1, 3*chunkBytes + 5} {
		for _, step := range []int{1000, chunkBytes, 1 << 30} {
			var out chunks
			w := NewWriter(&out, true)
			all := bytes.Repeat([]byte("0123456789abcde"), size/15+1)[:size]
			for rest := all; len(rest) > 0; {
				k := min(step, len(rest))
				n, err := w.Write(rest[:k])
				assert.NoError(t, err)
				assert.Equal(t, k, n)
				rest = rest[k:]
			}
			assert.NoError(t, w.Finish())
			all = append(all, opEnd)
			all = binary.LittleEndian.AppendUint64(all, checksum(0, all))
			assert.True(t, bytes.Equal(all, out.all), "%d bytes, written %d at a time", size, step)
			assert.LessOrEqual(t, out.most, chunkBytes)
			assert.Equal(t, int64(len(all)), w.Bytes())
		}
	}
}

func TestAMissingChecksumIsZero(t *testing.T) {
	var out chunks
	w := NewWriter(&out, false)
	w.Write(AppendSelect(nil, 0))
	assert.NoError(t, w.Finish())
	assert.Equal(t, "\xfe\x00\xff\x00\x00\x00\x00\x00\x00\x00\x00", string(out.all))
}

func TestAWriteErrorIsFinalAndHasTheOffset(t *testing.T) {
	full := errors.New("disk full")
	out := chunks{room: chunkBytes + 10, err: full}
	w := NewWriter(&out, true)
	n, err := w.Write(make([]byte, 3*chunkBytes))
	assert.ErrorIs(t, err, full)
	assert.EqualError(t, err, "rdb: write at offset 262144: disk full")
	assert.Less(t, n, 3*chunkBytes)
	assert.Equal(t, err, w.Finish())
	assert.Len(t, out.all, chunkBytes+10, "the writer must write nothing after an error")

	short := NewWriter(&chunks{room: 5}, true)
	assert.ErrorIs(t, short.Finish(), io.ErrShortWrite)
}

// chunks is an io.Writer with room for a number of bytes. 0 means no limit.
type chunks struct {
	all  []byte
	most int
	room int
	err  error
}

func (c *chunks) Write(p []byte) (int, error) {
	c.most = max(c.most, len(p))
	n := len(p)
	if c.room > 0 {
		n = min(n, c.room-len(c.all))
	}
	c.all = append(c.all, p[:n]...)
	if n < len(p) {
		return n, c.err
	}
	return n, nil
}
