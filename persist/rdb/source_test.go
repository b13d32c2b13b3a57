package rdb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// record is a sequence of parts that is valid in a file of the given version.
type record struct {
	version int
	parts   string
}

// recordsWith returns every kind of record that has a string of unlimited length. All such strings have n bytes, and
// the key is as given.
func recordsWith(key string, n int) []record {
	long := strings.Repeat("x", n)
	k, s := packedString(key), packedString(long)
	literals := strings.Repeat("\x1f"+strings.Repeat("\x1f", 32), n/33)
	lzf := "\xc3" + string(appendLength(appendLength(nil, uint64(len(literals))), uint64(n/33*32))) + literals
	const jsonID, otherID = "\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03", "\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00"
	const group = "\x00\x00\x00\x00" // a group's last ID and two counters
	const emptyStream = "\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00"
	var e Encoder
	stored := func(t Type) string { return string(e.AppendStored(nil, []byte(key), t, nil, []byte(long), 0)) }
	return []record{
		{11, "\x00" + k + s},
		{11, "\xfc" + eight + "\xf8\x05\xf9\x05\x00" + k + lzf},
		{11, stored(TypeStoredPart) + stored(TypeStored)},
		{11, "\xfa" + k + s},
		{11, "\xf5" + s},
		{11, "\xf7" + otherID + "\x02\x01\x05" + s + "\x04" + eight + "\x00"},
		{11, "\x01" + k + "\x02" + s + lzf},
		{11, "\x02" + k + "\x01" + s},
		{11, "\x03" + k + "\x01" + s + "\x032.5"},
		{11, "\x04" + k + "\x02" + s + s + lzf + "\x01v"},
		{11, "\x05" + k + "\x02" + s + eight + lzf + eight},
		{11, "\x07" + k + jsonID + "\x05" + s + "\x00"},
		{11, "\x07" + k + otherID + "\x05" + s + "\x04" + eight + "\x00"},
		{11, "\x10" + k + listpackOf("f", long)},
		{11, "\x12" + k + "\x02\x01" + s + "\x02" + listpackOf(long)},
		{12, "\x18" + k + eight + "\x01\x05" + s + s},
		{12, "\x19" + k + eight + listpackOf("f", long, "9")},
		{11, "\x15" + k + emptyStream + "\x01" + s + group + "\x01" + s + eight + eight + "\x00"},
		{14, "\x1b" + k + emptyStream + "\x00" + "\x05\x05\x01" + s + "\x01" + s + "\x01\x01" + "\x01\x00"},
		{14, "\x1c" + k + "\x02\x00\x00\x03" + s + "\x01\x01" + eight},
		{15, "\xf2\x00\x02" + s + "\x01b\x20" + k + "\x00" + s + s},
		{15, "\x1d" + k + "\x00" + listpackOf(long) + listpackOf("0", long)},
		{9, "\x16" + k + "\x01" + s + s + eight},
		{9, "\x1e" + k + s},
		{9, "\x1f" + k + "\x01" + s + s + "\x015"},
		{9, "\x40" + k + s + eight + eight + "\x01" + s + "\x00"},
		{9, "\x04" + k + "\x01" + s + "\x01v" + memberTTL(long, "77")},
		{9, "\x02" + k + "\x01" + s + memberTTL(long, "77")},
	}
}

// shortRecords returns records in all encodings, including the body of a file from Redis.
func shortRecords(t *testing.T) []record {
	all := append(recordsWith("k", 70),
		record{9, "\xfe\x01\xfb\x05\x01\xf4\x01\x02\x03\xfd\x01\x02\x03\x04\x00\x01k\x01v"})
	for _, d := range dialectParts {
		all = append(all, record{d.version, d.parts})
	}
	for _, h := range handmades() {
		all = append(all, record{11, string([]byte{byte(h.typ)}) + "\x01k" + h.value})
	}
	file, err := os.ReadFile("../../testdata/dumps/recent/redis-8.8-stream.rdb")
	require.NoError(t, err)
	return append(all, record{14, string(file[magicBytes : len(file)-1-checksumBytes])})
}

var padding = make([]byte, bufferBytes)

// appendFile appends a file in which the record starts the given number of bytes before the end of the first buffer.
func (r record) appendFile(b []byte, before int) []byte {
	b = fmt.Appendf(b, "REDIS%04d\xfa\x00\x80", r.version)
	n := bufferBytes - before - len(b) - 4
	b = append(binary.BigEndian.AppendUint32(b, uint32(n)), padding[:n]...)
	b = append(append(b, r.parts...), "\x00\x04next\x01v\xff"...)
	return binary.LittleEndian.AppendUint64(b, checksum(0, b))
}

// digest returns the checksum of everything that r returns after the padding. Offsets are relative to the first event.
func digest(r *Reader) (sum uint64, err error) {
	_, err = r.Next()
	for start := r.Offset(); err == nil; {
		var e Event
		if e, err = r.Next(); err != nil || e.Kind == KindEnd {
			return sum, err
		}
		sum = checksum(checksum(sum, e.Key), e.Value)
		sum = checksum(sum, fmt.Append(nil, e.Kind, e.Type, e.Offset-start, e.DB, e.Deadline, e.Use, e.Items))
		if e.Loss != nil {
			sum = checksum(sum, []byte(e.Loss.Key+e.Loss.What))
		}
		if e.Module != nil {
			for _, f := range e.Module.Fields {
				sum = checksum(sum, f.Bytes)
			}
		}
		var all []Element
		all, err = elements(r)
		for _, el := range all {
			sum = checksum(checksum(checksum(sum, el.Text), el.Value), fmt.Append(nil, el.Score, el.Deadline))
		}
	}
	return sum, err
}

// checkAtEveryOffset moves the end of the buffer through the record, except through runs of equal bytes. The result
// must be the same as for a file that is entirely in memory.
func checkAtEveryOffset(t *testing.T, rec record, o Options) {
	o.Containers, o.Losses, o.Stored = true, true, true
	o.Modules = func(name string) bool { return name == jsonModule }
	file := rec.appendFile(nil, 0)
	inMemory := NewReader(nil, o)
	inMemory.src.buf, inMemory.src.to = file, len(file)
	want, err := digest(inMemory)
	require.NoError(t, err, "%.40q", rec.parts)
	require.Equal(t, rec.appendFile(nil, 0), file, "an input in memory must not be modified")

	check := func(how string, before int, in io.Reader) {
		got, err := digest(NewReader(in, o))
		require.NoError(t, err, "%.40q, %d bytes before the end, %s", rec.parts, before, how)
		require.Equal(t, want, got, "%.40q, %d bytes before the end, %s", rec.parts, before, how)
	}
	check("half reads", 0, iotest.HalfReader(bytes.NewReader(file)))
	check("single bytes", 0, io.MultiReader(bytes.NewReader(file[:bufferBytes]),
		iotest.OneByteReader(bytes.NewReader(file[bufferBytes:]))))
	for before := range min(len(rec.parts), bufferBytes-OwnedBytes) + 1 {
		if before > 8 && strings.Count(rec.parts[before-8:before], rec.parts[before-1:before]) == 8 {
			continue
		}
		file = rec.appendFile(file[:0], before)
		check("full reads", before, bytes.NewReader(file))
	}
}

func TestEveryRecordIsReadAtTheEndOfTheBuffer(t *testing.T) {
	simtest.Slow(t)
	for _, rec := range shortRecords(t) {
		checkAtEveryOffset(t, rec, Options{})
	}
}

func TestStringsThatUseUpTheBufferLeaveRoomForTheRestOfTheirRecord(t *testing.T) {
	simtest.Slow(t)
	for _, n := range []int{OwnedBytes - 1, bufferBytes - 12, bufferBytes + 1000} {
		for _, rec := range recordsWith("k", n) {
			checkAtEveryOffset(t, rec, Options{})
		}
	}
}

func TestLongKeysAndSkippedStringsLeaveRoomInTheBuffer(t *testing.T) {
	simtest.Slow(t)
	for _, rec := range recordsWith(strings.Repeat("k", bufferBytes), 70) {
		checkAtEveryOffset(t, rec, Options{})
	}
	for _, rec := range recordsWith("k", bufferBytes) {
		checkAtEveryOffset(t, rec, Options{SkipAbove: 1000})
	}
}
