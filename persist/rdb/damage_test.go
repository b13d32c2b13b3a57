package rdb

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var everyFlip = flag.Bool("rdb.flips", false, "flip each bit of a dump of 64 KiB, not of one of 2 KiB")

// everything returns a file of about size bytes, with a part of each kind and a string of each form.
func everything(size int) []byte {
	var file bytes.Buffer
	w := NewWriter(&file, true)
	w.Write(AppendHeader(nil, Header{RedisVersion: "7.0.15", Created: 1700000000, UsedMemory: 1 << 40,
		Aux: []Aux{{"repl-id", strings.Repeat("0123456789abcdef", 3)[:40]}, {"duva-hwm", "12"}}}))
	w.Write([]byte("\xf5\x0f#!lua name=lib\n\xf7\x00\x02\x01\x05\x01x\x00"))
	plain, compress := Encoder{}, Encoder{Compress: true}
	b := AppendResize(AppendSelect(nil, 0), 9, 1)
	for i, v := range []string{"", "007", "+5", "200", "40000", "3000000000", "-1", "\x00\xff\r\n", strings.Repeat("ab", 40)} {
		b = plain.AppendString(b, fmt.Append(nil, i), []byte(v), int64(i)*1e12)
	}
	b = AppendSelect(b, 15)
	b = compress.AppendString(b, bytes.Repeat([]byte("key"), 20), bytes.Repeat([]byte("v"), OwnedBytes), 0)
	b = compress.AppendString(append(b, opIdle, 0x40, 70), []byte("idle"), bytes.Repeat([]byte("0123456789"), 40), 1e12)
	b = plain.AppendString(append(b, opFreq, 7), []byte("freq"), nil, 0)
	b = append(b, "\xfd\x01\x00\x00\x00\x00\x01s\x01v\xf4\x01\x02\x03"...)
	w.Write(b)
	for i := 0; w.Bytes() < int64(size)-90; i++ {
		w.Write(plain.AppendString(nil, fmt.Appendf(nil, "key:%d", i), noise(i), 0))
	}
	w.Finish()
	return file.Bytes()
}

func TestDamageIsAnErrorOrChangesNothing(t *testing.T) { // seed:D3, seed:X19
	simtest.Slow(t)
	size := 2 << 10
	if *everyFlip {
		size = 64 << 10
	}
	file := everything(size)
	require.LessOrEqual(t, len(file), 64<<10)
	var c contents
	require.NoError(t, c.read(bytes.NewReader(file), 0))
	want := bytes.Clone(c.all)
	check := func(bad []byte, what string, at int) {
		for _, size := range []int64{0, int64(len(bad))} {
			err := c.read(bytes.NewReader(bad), size)
			if err == nil {
				require.True(t, bytes.Equal(want, c.all), "%s %d: the reader returned other contents without an error", what, at)
				continue
			}
			where, ok := err.(*Error)
			require.True(t, ok, "%s %d: %v", what, at, err)
			require.LessOrEqual(t, where.Offset, int64(len(bad)), "%s %d: %v", what, at, err)
		}
	}
	for i := range file {
		for bit := range 8 {
			file[i] ^= 1 << bit
			check(file, "bit flipped", 8*i+bit)
			file[i] ^= 1 << bit
		}
		require.ErrorIs(t, c.read(bytes.NewReader(file[:i]), 0), ErrTruncated, "cut at %d", i)
	}
}

// contents reads files, and keeps the contents of the last one.
type contents struct {
	all, buf []byte
}

func (c *contents) read(in io.Reader, size int64) error {
	if c.buf == nil {
		c.buf = make([]byte, bufferBytes)
	}
	c.all = c.all[:0]
	r := Reader{src: source{r: in, buf: c.buf, size: size}}
	for {
		e, err := r.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		c.all = append(c.all, byte(e.Kind), byte(e.Type), byte(e.DB))
		for _, n := range []int64{e.Deadline, e.Items, e.Deadlines, int64(len(e.Key)), int64(len(e.Value))} {
			c.all = binary.LittleEndian.AppendUint64(c.all, uint64(n))
		}
		c.all = append(append(c.all, e.Key...), e.Value...)
	}
}

func TestADamagedDumpOf64KiBIsAnError(t *testing.T) { // seed:D3
	simtest.Slow(t)
	file := everything(64 << 10)
	var c contents
	for i := 0; i < len(file); i += 37 {
		file[i] ^= 0x10
		require.Error(t, c.read(bytes.NewReader(file), 0), "bit flipped in byte %d", i)
		file[i] ^= 0x10
		require.ErrorIs(t, c.read(iotest.HalfReader(bytes.NewReader(file[:i])), int64(i)), ErrTruncated, "cut at %d", i)
	}
}

// head returns a file that ends before a value, after the announced length of the value.
func head(announced uint64) []byte {
	return appendLength([]byte("REDIS0009\x00\x01k"), announced)
}

func TestAnAnnouncedLengthTakesNoMemory(t *testing.T) { // seed:D3
	const fixed = bufferBytes + 16<<10
	mib := bytes.Repeat([]byte("x"), 1<<20)
	lzf := func(packed, n uint64, in ...byte) []byte {
		b := append([]byte("REDIS0009\x00\x01k"), lengthCoded<<6|codedLZF)
		return append(appendLength(appendLength(b, packed), n), in...)
	}
	for _, tt := range []struct {
		name  string
		in    []byte
		sized bool
		most  uint64
	}{
		{"4 GiB announced, nothing there", head(1 << 32), false, growBytes + fixed},
		{"4 GiB announced, nothing there, size known", head(1 << 32), true, fixed},
		{"2^64-1 announced", head(1<<64 - 1), true, fixed},
		{"4 GiB announced, 1 MiB there", append(head(1<<32), mib...), false, 4<<20 + fixed}, // the last buffer has 2 MiB, and the earlier ones are garbage by then
		{"4 GiB announced, 1 MiB there, size known", append(head(1<<32), mib...), true, fixed},
		{"all there", append(head(1<<20), mib...), true, 1<<20 + fixed},
		{"LZF of 1 GiB out of nothing", lzf(100, 1<<30), false, fixed},
		{"LZF of 1 GiB out of 12 MiB that are not there", lzf(12<<20, 1<<30), false, growBytes + fixed},
		{"LZF of 8000 times what is there", lzf(3, 24<<10, 0xe0, 0xff, 0), false, fixed},
		{"LZF that stands for less than it says", lzf(1<<20, 64<<20, mib...), true, 1<<20 + fixed},
		{"hints of 2^63 items", append([]byte("REDIS0009\xfb"), appendLength(appendLength(nil, 1<<63-1), 1<<63-1)...), false, fixed},
	} {
		o := Options{}
		if tt.sized {
			o.Size = int64(len(tt.in))
		}
		got := allocated(func() {
			r := NewReader(bytes.NewReader(tt.in), o)
			err := error(nil)
			for err == nil {
				_, err = r.Next()
			}
			assert.ErrorAs(t, err, new(*Error), tt.name)
		})
		assert.LessOrEqual(t, got, tt.most, tt.name)
	}
}

func TestHintsTakeNoMemory(t *testing.T) {
	in := append([]byte("REDIS0009"), bytes.Repeat([]byte("\xfd\x01\x02\x03\x04\xf9\x01"), 1<<20)...)
	got := allocated(func() {
		_, err := events(bytes.NewReader(in), Options{})
		assert.ErrorIs(t, err, ErrTruncated)
	})
	assert.LessOrEqual(t, got, uint64(bufferBytes+16<<10))
}

func TestOnlyLargeStringsHaveTheirOwnBuffer(t *testing.T) {
	var file []byte
	plain, compress := Encoder{}, Encoder{Compress: true}
	small, large := bytes.Repeat([]byte("s"), OwnedBytes-1), bytes.Repeat([]byte("l"), OwnedBytes)
	for range 50 {
		file = plain.AppendString(file, small, small, 0)
		file = plain.AppendString(file, large, large, 0)
		file = compress.AppendString(file, large, small, 0)
	}
	r := NewReader(strings.NewReader(ended(9, string(file))), Options{})
	var kept [][]byte
	for {
		var e Event
		var err error
		got := allocated(func() { e, err = r.Next() })
		require.NoError(t, err)
		if e.Kind == KindEnd {
			break
		}
		owned := 0
		for _, s := range [][]byte{e.Key, e.Value} {
			if len(s) >= OwnedBytes {
				kept = append(kept, s)
				owned++
			} else {
				assert.True(t, bytes.Equal(small, s))
			}
		}
		if len(kept) > 6 {
			const other = OwnedBytes / 2 // the Go runtime may allocate something at the same time
			assert.LessOrEqual(t, got, uint64(owned*OwnedBytes+other), "small strings must take no memory of their own")
		}
	}
	assert.Len(t, kept, 150)
	for _, s := range kept {
		assert.True(t, bytes.Equal(large, s), "the reader must not write to an owned string")
	}
}

// Dragonfly rounds the length of a file up to a page, with whatever its buffer has from before.
func TestOnlyPaddingMayFollowTheEnd(t *testing.T) {
	file := ended(9, "\x00\x01k\x01v")
	want, err := events(strings.NewReader(file), Options{})
	assert.NoError(t, err)
	for rest, wantErr := range map[string]error{
		strings.Repeat("\x00", 4096-len(file)): nil,
		strings.Repeat("\x00", 100_000):        nil,
		strings.Repeat("x", 4096-len(file)):    nil,
		strings.Repeat("x", 4095-len(file)):    ErrTrailing,
		strings.Repeat("x", 8192-len(file)):    ErrTrailing,
		strings.Repeat("\x00", 8192) + "x":     ErrTrailing,
		file:                                   ErrTrailing,
	} {
		got, err := events(strings.NewReader(file+rest), Options{Size: int64(len(file + rest))})
		assert.ErrorIs(t, err, wantErr, len(rest))
		assert.True(t, wantErr != nil || len(got) == len(want), len(rest))
	}
}
