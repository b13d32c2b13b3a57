package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// ended returns a file of a version: the parts, the end, and the checksum if the version has one.
func ended(version int, parts string) string {
	b := fmt.Appendf(nil, "REDIS%04d%s\xff", version, parts)
	if version >= sumVersion {
		b = binary.LittleEndian.AppendUint64(b, checksum(0, b))
	}
	return string(b)
}

// events reads a file to its end and returns a line for each part.
func events(r io.Reader, o Options) (lines []string, err error) {
	file := NewReader(r, o)
	for {
		e, err := file.Next()
		if err == io.EOF {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
		lines = append(lines, line(e))
	}
}

func line(e Event) string {
	switch e.Kind {
	case KindAux:
		return fmt.Sprintf("aux %s=%s", e.Key, e.Value)
	case KindSelect:
		return fmt.Sprintf("select %d", e.DB)
	case KindResize:
		return fmt.Sprintf("resize %d: %d, %d", e.DB, e.Items, e.Deadlines)
	case KindFunction:
		return fmt.Sprintf("function %s: %q", e.Key, e.Value)
	case KindModule:
		return fmt.Sprintf("module %s", e.Key)
	case KindItem:
		s := fmt.Sprintf("%d: %.80q = %.80q", e.DB, e.Key, e.Value)
		if e.Deadline != 0 {
			s += fmt.Sprintf(" due %d", e.Deadline)
		}
		return s
	}
	return fmt.Sprintf("end %v", e.Checked)
}

// The files are written by hand, after redis src/rdb.c of each version.
func TestFilesOfAllVersionsAreRead(t *testing.T) { // seed:D4
	for _, tt := range []struct {
		name, file string
		want       []string
	}{
		{"version 1 has seconds and no checksum", ended(1, "\xfe\x00\x00\x01a\x01b\xfd\x00\xf1\x53\x65\x00\x01c\xc0\xfe"),
			[]string{"select 0", `0: "a" = "b"`, `0: "c" = "-2" due 1700000000000`, "end false"}},
		{"version 2", ended(2, "\xfe\x02\xfd\xff\xff\xff\x7f\x00\x01a\x00"),
			[]string{"select 2", `2: "a" = "" due 2147483647000`, "end false"}},
		{"version 3 has milliseconds", ended(3, "\xfe\x00\xfc\x00\x68\xe5\xcf\x8b\x01\x00\x00\x00\x01a\x01b"),
			[]string{"select 0", `0: "a" = "b" due 1700000000000`, "end false"}},
		{"version 4", ended(4, ""), []string{"end false"}},
		{"version 5 has a checksum", ended(5, "\xfe\x00\x00\x01a\x01b"), []string{"select 0", `0: "a" = "b"`, "end true"}},
		{"version 6", ended(6, "\xfe\x00\x00\x01a\x01b\xfe\x0f\x00\x01a\x01c"),
			[]string{"select 0", `0: "a" = "b"`, "select 15", `15: "a" = "c"`, "end true"}},
		{"version 7 has aux fields and hints", ended(7, "\xfa\x09redis-ver\x053.2.0\xfa\x0aredis-bits\xc0\x40\xfe\x00\xfb\x01\x00\x00\x01a\x01b"),
			[]string{"aux redis-ver=3.2.0", "aux redis-bits=64", "select 0", "resize 0: 1, 0", `0: "a" = "b"`, "end true"}},
		{"version 8 has 64 bits", ended(8, "\xfe\x00\xfb\x81\x00\x00\x00\x01\x00\x00\x00\x00\x42\x01\x00\x01a\x81\x00\x00\x00\x00\x00\x00\x00\x01b"),
			[]string{"select 0", "resize 0: 4294967296, 513", `0: "a" = "b"`, "end true"}},
		{"version 9 has use and modules' data",
			ended(9, "\xf7\x81\x04\x20\xc4\x14\x61\xc8\x24\x00\x02\x01\x02\x0a\x01\x0b\x03\x00\x00\x80\x3f\x04\x00\x00\x00\x00\x00\x00\x00\x40\x05\x02hi\x00"+
				"\xf8\x64\x00\x00\x01a\x01b\xf9\x05\xfc\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01b\x01c\x00\x01c\x01d"),
			[]string{"module BCDEFGHIJ", `0: "a" = "b"`, `0: "b" = "c" due 1`, `0: "c" = "d"`, "end true"}},
		{"version 10 has functions", ended(10, "\xf5\x1e#!lua name=lib engine=x\nreturn"), []string{`function lib: "#!lua name=lib engine=x\nreturn"`, "end true"}},
		{"a function without a name", ended(10, "\xf5\x01x"), []string{`function : "x"`, "end true"}},
		{"version 11, and slots of Valkey", ended(11, "\xfe\x00\xf4\x40\x64\x01\x00\x00\x01a\x01b"), []string{"select 0", `0: "a" = "b"`, "end true"}},
		{"no deadline is -1", ended(9, "\xfc\xff\xff\xff\xff\xff\xff\xff\xff\x00\x01a\x01b"), []string{`0: "a" = "b"`, "end true"}},
		{"deadlines of 1970 and before", ended(9, "\xfc\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01a\x01b\xfd\xfe\xff\xff\xff\x00\x01b\x01c"),
			[]string{`0: "a" = "b" due 1`, `0: "b" = "c" due 1`, "end true"}},
		{"a checksum of zero is none", "REDIS0009\xff\x00\x00\x00\x00\x00\x00\x00\x00", []string{"end false"}},
	} {
		for reader, r := range map[string]io.Reader{"whole": strings.NewReader(tt.file), "bytes": iotest.OneByteReader(strings.NewReader(tt.file)),
			"with the end": iotest.DataErrReader(strings.NewReader(tt.file))} {
			got, err := events(r, Options{})
			assert.NoError(t, err, "%s, %s", tt.name, reader)
			assert.Equal(t, tt.want, got, "%s, %s", tt.name, reader)
		}
	}
}

func TestStringsOfEachFormAreRead(t *testing.T) { // seed:D4, seed:X20
	long := strings.Repeat("x", OwnedBytes)
	for _, tt := range []struct{ in, want string }{
		{"\x00", ""},
		{"\x03007", "007"},
		{"\xc0\x80", "-128"},
		{"\xc1\x80\x00", "128"},
		{"\xc1\xc8\x00", "200"},
		{"\xc1\x00\x80", "-32768"},
		{"\xc2\x40\x9c\x00\x00", "40000"},
		{"\xc2\x00\x00\x00\x80", "-2147483648"},
		{"\x0a3000000000", "3000000000"},
		{"\x40\x03abc", "abc"},
		{"\x80\x00\x00\x00\x03abc", "abc"},
		{"\x81\x00\x00\x00\x00\x00\x00\x00\x03abc", "abc"},
		{"\xc3\x05\x15\x00a\xe0\x0b\x00", strings.Repeat("a", 21)},
		{"\xc3\x00\x00", ""},
		{"\xc3\x04\x03\x02abc", "abc"},
		{"\x80\x00\x00\x60\x00" + long, long},
		{"\x80\x00\x00\x5f\xff" + long[1:], long[1:]},
	} {
		want := []string{fmt.Sprintf("0: %.80q = %.80q", tt.want, tt.want), "end true"}
		got, err := events(strings.NewReader(ended(9, "\x00"+tt.in+tt.in)), Options{})
		assert.NoError(t, err, "%.40q", tt.in)
		assert.Equal(t, want, got, "%.40q", tt.in)
	}
}

func TestErrorsNameThePlaceOfTheDamage(t *testing.T) { // seed:D3
	const sum = "\x00\x00\x00\x00\x00\x00\x00\x00"
	for _, tt := range []struct {
		name, file, want string
		cause            error
	}{
		{"nothing", "", "rdb: offset 0: the file ends too early", ErrTruncated},
		{"another file", "*3\r\n$3\r\nSET\r\n", "rdb: offset 0: not an RDB file: it does not begin with REDIS and four digits", ErrMagic},
		{"a short other file", "AB", "rdb: offset 0: not an RDB file: it does not begin with REDIS and four digits", ErrMagic},
		{"a beginning", "REDIS00", "rdb: offset 7: the file ends too early", ErrTruncated},
		{"no version", "REDIS00x9\xff" + sum, "rdb: offset 0: not an RDB file: it does not begin with REDIS and four digits", ErrMagic},
		{"version 0", "REDIS0000\xff", "rdb: offset 5: RDB version is not supported: 0", ErrVersion},
		{"a type of a later version", "REDIS0015\x21\x01k", `rdb: offset 9: key "k": unknown opcode or type 33`, ErrOpcode},
		{"an opcode of a later version", "REDIS0015\xf0\x01k", `rdb: offset 9: unknown opcode or type 240`, ErrOpcode},
		{"a type of Redis in a file of Valkey", "VALKEY081\x18\x01k", `rdb: offset 9: key "k": unknown opcode or type 24`, ErrOpcode},
		{"no end", "REDIS0009", "rdb: offset 9: the file ends too early", ErrTruncated},
		{"no end in version 1", "REDIS0001\xfe\x00", "rdb: offset 11: the file ends too early", ErrTruncated},
		{"within the checksum", "REDIS0009\xff\x00\x00", "rdb: offset 12: the file ends too early", ErrTruncated},
		{"within a key", "REDIS0009\x00\x05abc", "rdb: offset 14: the file ends too early", ErrTruncated},
		{"within a value", "REDIS0009\x00\x01k\x05abc", `rdb: offset 16: key "k": the file ends too early`, ErrTruncated},
		{"within a large value", "REDIS0009\x00\x01k\x80\x7f\xff\xff\xffabc", `rdb: offset 20: key "k": the file ends too early`, ErrTruncated},
		{"within a huge value", "REDIS0009\x00\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xffabc",
			`rdb: offset 12: key "k": the file ends too early: 18446744073709551615 bytes announced, 9223372036854775807 left`, ErrTruncated},
		{"a checksum that is not the file's", "REDIS0009\xff\x01\x00\x00\x00\x00\x00\x00\x00",
			"rdb: offset 10: checksum mismatch: the file has 0000000000000001, but its bytes give ", ErrChecksum},
		{"more", ended(9, "") + "\n", "rdb: offset 18: bytes after the end", ErrTrailing},
		{"more in version 1", ended(1, "") + "checksum", "rdb: offset 10: bytes after the end", ErrTrailing},
		{"an unknown part", "REDIS0009\xfe\x00\x64", "rdb: offset 11: unknown opcode or type 100", ErrOpcode},
		{"a type that was never used", "REDIS0009\x08", "rdb: offset 9: unknown opcode or type 8", ErrOpcode},
		{"a type that is too new", "REDIS0009\x1d", "rdb: offset 9: unknown opcode or type 29", ErrOpcode},
		{"a length of no form", "REDIS0009\xfe\x82", "rdb: offset 10: invalid length: 82", ErrLength},
		{"a number where a length belongs", "REDIS0009\xfe\xc0\x01", "rdb: offset 10: invalid length: c0 begins a string", ErrLength},
		{"a string of no form", "REDIS0009\x00\x01k\xc4", `rdb: offset 12: key "k": invalid length: c4`, ErrLength},
		{"a hint of no size", "REDIS0009\xfb\x81\xff\xff\xff\xff\xff\xff\xff\xff", "rdb: offset 10: invalid length: 18446744073709551615", ErrLength},
		{"a database beyond all", "REDIS0009\xfe\x80\x80\x00\x00\x00", "rdb: offset 10: database number is out of range: 2147483648", ErrDatabase},
		{"early functions", "REDIS0010\xf6\x01x", "rdb: offset 9: functions of a release candidate of Redis 7.0 are not supported", ErrFunction},
		{"a module without the time to load", "REDIS0009\xf7\x00\x05", "rdb: offset 11: damaged data of a module AAAAAAAAA: 5 instead of the time to load them", ErrModule},
		{"a module's unknown value", "REDIS0009\xf7\x00\x02\x01\x06", "rdb: offset 13: damaged data of a module AAAAAAAAA: a value has the unknown form 6", ErrModule},
		{"LZF that is too short", "REDIS0009\x00\x01k\xc3\x04\x04\x02abc", `rdb: offset 15: key "k": damaged LZF data: it decompresses to 3 bytes, but 4 were announced`, ErrLZF},
		{"LZF that ends early", "REDIS0009\x00\x01k\xc3\x03\x03\x02ab", `rdb: offset 15: key "k": damaged LZF data: it is incomplete`, ErrLZF},
		{"LZF that begins before", "REDIS0009\x00\x01k\xc3\x04\x04\x00a\x20\x01", `rdb: offset 15: key "k": damaged LZF data: a copy from 1 bytes before the beginning`, ErrLZF},
		{"LZF that announces 4 GB", "REDIS0009\x00\x01k\xc3\x01\x80\xff\xff\xff\xff\x00", `rdb: offset 19: key "k": damaged LZF data: 1 bytes cannot decompress to 4294967295`, ErrLZF},
	} {
		_, err := events(strings.NewReader(tt.file), Options{})
		assert.ErrorIs(t, err, tt.cause, tt.name)
		if assert.Error(t, err, tt.name) {
			assert.True(t, strings.HasPrefix(err.Error(), tt.want), "%s: %q", tt.name, err.Error())
		}
		var where *Error
		assert.ErrorAs(t, err, &where, tt.name)
	}
}

func TestErrorsNameKeyAndTypeOfOtherItemsThanStrings(t *testing.T) {
	for typ := range Type(len(typeNames)) {
		if !typ.known() || typ == TypeString {
			continue
		}
		_, err := events(strings.NewReader(ended(11, "\xfe\x00\x00\x01a\x01b"+string([]byte{byte(typ)})+"\x05a key....")), Options{})
		assert.ErrorIs(t, err, ErrType)
		assert.EqualError(t, err, fmt.Sprintf(`rdb: offset 16: key "a key": %s: not supported`, typ))
	}
}

func TestAnErrorIsFinal(t *testing.T) {
	broken := errors.New("disk on fire")
	r := NewReader(io.MultiReader(strings.NewReader("REDIS0009\xfe\x00"), iotest.ErrReader(broken)), Options{})
	_, err := r.Next()
	require.NoError(t, err)
	for range 3 {
		_, err = r.Next()
		assert.ErrorIs(t, err, broken)
		assert.EqualError(t, err, "rdb: offset 11: disk on fire")
	}
	_, err = NewReader(stuck{}, Options{}).Next()
	assert.ErrorIs(t, err, io.ErrNoProgress)
}

type stuck struct{}

func (stuck) Read([]byte) (int, error) { return 0, nil }

func TestAWrongChecksumIsIgnoredIfUnchecked(t *testing.T) {
	file := []byte(ended(9, "\x00\x01a\x01b"))
	file[len(file)-1]++
	_, err := events(bytes.NewReader(file), Options{})
	assert.ErrorIs(t, err, ErrChecksum)
	got, err := events(bytes.NewReader(file), Options{Unchecked: true})
	assert.NoError(t, err)
	assert.Equal(t, []string{`0: "a" = "b"`, "end false"}, got)
}
