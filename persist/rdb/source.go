package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
)

const (
	// bufferBytes is the size of the buffer. It has room for the largest part without strings in own buffers: two
	// strings and a few bytes.
	bufferBytes = 128 << 10
	// growBytes is the first size of the buffer for a string whose length may be wrong. The size doubles as the bytes
	// arrive.
	growBytes = 64 << 10
	// readBytes is the largest read that bypasses the buffer. It is so small that the bytes are still in the
	// processor's cache for the checksum.
	readBytes = 256 << 10
	// emptyReads is the number of reads without a result after which source gives up.
	emptyReads = 100
)

// source is the input: a buffer, and the checksum of the bytes that were read from it.
//
//	            0     mark       from           to        len(buf)
//	buf         |------|----------|-------------|----------|
//	                    current    not read
//	                    part       yet
//
// The bytes from mark on keep their distance to mark when the buffer moves, because texts refer to them. A string that
// is read into its own buffer, or skipped, is not included in the current part: see drop.
type source struct {
	r         io.Reader // nil if buf is the whole input, which must not be written to
	buf       []byte
	mark      int
	from, to  int
	base      int64  // offset of buf[0] in the input
	at        int64  // offset of the current field, for errors
	size      int64  // size of the input, 0 if unknown
	most      uint64 // limit for the length of a decompressed string, 0 for none
	err       error  // final error of r
	sum       uint64
	summed    int // the bytes of buf before this index are in sum
	unchecked bool

	skipAbove uint64 // see Options.SkipAbove
	skipped   int64
}

// text is a string in the input: a part of the buffer, or other bytes.
type text struct {
	at, n int // position after mark, and length
	other []byte
}

// bytes returns the bytes of a text, which are valid until the next read. The text is valid until begin is called.
func (s *source) bytes(t text) []byte {
	if t.other != nil {
		return t.other
	}
	from := s.mark + t.at
	return s.buf[from : from+t.n : from+t.n]
}

func (s *source) offset() int64 { return s.base + int64(s.from) }

// begin begins the next part. Earlier texts become invalid.
func (s *source) begin() { s.mark = s.from }

// need reads until the buffer has n more bytes. The current part with them must fit into bufferBytes.
func (s *source) need(n int) error {
	if s.to-s.from >= n {
		return nil
	}
	return s.fill(n)
}

func (s *source) fill(n int) error {
	if s.r == nil {
		return s.truncated()
	}
	if s.mark >= len(s.buf)/2 || s.from+n > len(s.buf) {
		s.sumTo(s.mark)
		copy(s.buf, s.buf[s.mark:s.to])
		s.base += int64(s.mark)
		s.from -= s.mark
		s.to -= s.mark
		s.summed = max(0, s.summed-s.mark)
		s.mark = 0
	}
	for s.to-s.from < n {
		k, err := s.read(s.buf[s.to:])
		s.to += k
		if err != nil {
			return err
		}
	}
	return nil
}

// read reads at least one byte, or returns the final error.
func (s *source) read(p []byte) (int, error) {
	for range emptyReads {
		if s.err == io.EOF {
			return 0, s.truncated()
		} else if s.err != nil {
			s.at = s.base + int64(s.to)
			return 0, s.err
		}
		k, err := s.r.Read(p)
		s.err = err
		if k > 0 {
			return k, nil
		}
	}
	s.err = io.ErrNoProgress
	return 0, s.err
}

// truncated returns the error for an input that is shorter than announced.
func (s *source) truncated() error {
	s.at = s.base + int64(s.to)
	return ErrTruncated
}

// sumTo adds the bytes of the buffer before index i to the checksum.
func (s *source) sumTo(i int) {
	if i > s.summed {
		if !s.unchecked {
			s.sum = checksum(s.sum, s.buf[s.summed:i])
		}
		s.summed = i
	}
}

// sumSoFar returns the checksum of all bytes read so far.
func (s *source) sumSoFar() uint64 {
	s.sumTo(s.from)
	return s.sum
}

func (s *source) byte() (byte, error) {
	s.at = s.offset()
	if err := s.need(1); err != nil {
		return 0, err
	}
	s.from++
	return s.buf[s.from-1], nil
}

// fixed reads a number of n bytes, at most 8, the least significant first.
func (s *source) fixed(n int) (v uint64, err error) {
	s.at = s.offset()
	if err := s.need(n); err != nil {
		return 0, err
	}
	for i, b := range s.buf[s.from : s.from+n] {
		v |= uint64(b) << (8 * i)
	}
	s.from += n
	return v, nil
}

// count reads a length that is used as a number.
func (s *source) count() (int64, error) {
	n, err := s.length()
	if err == nil && n > math.MaxInt64 {
		err = fmt.Errorf("%w: %d", ErrLength, n)
	}
	return int64(n), err
}

// announced reads the number of things that follow, each of which takes least bytes or more. It refuses a number for which the input
// has no room.
func (s *source) announced(things string, least int) (int64, error) {
	n, err := s.count()
	if most := (s.size - s.offset()) / int64(least); err == nil && s.size > 0 && n > most {
		err = fmt.Errorf("%w: %d %s announced, room for %d", ErrTruncated, n, things, max(0, most))
	}
	return n, err
}

// length reads a length, and returns an error if it is the first byte of a coded string.
func (s *source) length() (uint64, error) {
	n, coded, err := s.prefix()
	if err == nil && coded {
		err = fmt.Errorf("%w: %02x begins a string", ErrLength, lengthCoded<<6|n)
	}
	return n, err
}

// prefix reads a length, or the code of a coded string.
func (s *source) prefix() (n uint64, coded bool, err error) {
	b, err := s.byte()
	if err != nil {
		return 0, false, err
	}
	switch b >> 6 {
	case length6:
		return uint64(b), false, nil
	case length14:
		if err := s.need(1); err != nil {
			return 0, false, err
		}
		s.from++
		return uint64(b&63)<<8 | uint64(s.buf[s.from-1]), false, nil
	case lengthCoded:
		return uint64(b & 63), true, nil
	}
	var tmp [8]byte
	wide := tmp[:]
	switch b {
	case length32:
		wide = tmp[4:]
	case length64:
	default:
		return 0, false, fmt.Errorf("%w: %02x", ErrLength, b)
	}
	if err := s.need(len(wide)); err != nil {
		return 0, false, err
	}
	s.from += copy(wide, s.buf[s.from:])
	return binary.BigEndian.Uint64(tmp[:]), false, nil
}

// text reads a string in any form. If it must decode a string shorter than OwnedBytes, it uses the memory in space.
func (s *source) text(space *[]byte) (text, error) {
	start := s.offset()
	if s.to-s.from > OwnedBytes { // fast path: a short string that is completely in the buffer
		if b := int(s.buf[s.from]); b>>6 == length6 {
			s.at = start
			s.from += 1 + b
			return text{at: s.from - b - s.mark, n: b}, nil
		}
	}
	n, coded, err := s.prefix()
	switch {
	case err != nil:
		return text{}, err
	case coded && n == codedLZF:
		b, err := s.compressed(space)
		return text{other: b}, err
	case coded && n > codedLZF:
		s.at = start
		return text{}, fmt.Errorf("%w: %02x", ErrLength, lengthCoded<<6|n)
	case coded:
		v, err := s.fixed(1 << n)
		if err != nil {
			return text{}, err
		}
		shift := 64 - 8<<n
		*space = strconv.AppendInt((*space)[:0], int64(v<<shift)>>shift, 10)
		return text{other: *space}, nil
	}
	return s.raw(n)
}

// raw reads a string of n plain bytes.
func (s *source) raw(n uint64) (text, error) {
	if n >= OwnedBytes {
		own, err := s.own(n)
		return text{other: own}, err
	}
	if err := s.need(int(n)); err != nil {
		return text{}, err
	}
	t := text{at: s.from - s.mark, n: int(n)}
	s.from += int(n)
	return t, nil
}

// compressed reads a compressed string after its first byte.
func (s *source) compressed(space *[]byte) ([]byte, error) {
	packed, err := s.length()
	if err != nil {
		return nil, err
	}
	n, err := s.length()
	if err != nil {
		return nil, err
	}
	if s.most > 0 && n > s.most {
		return nil, fmt.Errorf("%w: %d bytes, at most %d are allowed", ErrTooLong, n, s.most)
	}
	at := s.offset()
	in, err := s.raw(packed)
	if err != nil {
		return nil, err
	}
	s.at = at
	if n >= OwnedBytes {
		return decompress(nil, s.bytes(in), n)
	}
	out, err := decompress(*space, s.bytes(in), n)
	if err == nil {
		*space = out
	}
	return out, err
}

// own reads n bytes into a buffer of their own. If the size of the input is unknown, the buffer doubles as the bytes
// arrive.
func (s *source) own(n uint64) ([]byte, error) {
	left := uint64(math.MaxInt64)
	if s.size > 0 {
		left = uint64(max(0, s.size-s.offset()))
	}
	if n > left {
		return nil, fmt.Errorf("%w: %d bytes announced, %d left", ErrTruncated, n, left)
	}
	first := n
	if s.size == 0 {
		first = min(n, growBytes)
	}
	own := make([]byte, 0, first)
	for uint64(len(own)) < n {
		if len(own) == cap(own) {
			own = append(make([]byte, 0, min(n, 2*uint64(cap(own)))), own...)
		}
		if err := s.readFull(own[len(own):cap(own)]); err != nil {
			return nil, err
		}
		own = own[:cap(own)]
	}
	return own, nil
}

// readFull fills p, whose bytes are not included in the current part.
func (s *source) readFull(p []byte) error {
	for len(p) > 0 {
		k := copy(p, s.buf[s.from:s.to])
		s.drop(k)
		if k == 0 {
			var err error
			if k, err = s.direct(p); err != nil {
				return err
			}
		}
		p = p[k:]
	}
	return nil
}

// drop consumes n buffered bytes and removes them from the current part, by moving the part's earlier bytes over them.
// Otherwise a long string could fill the buffer, and leave no room for the fields that follow it.
func (s *source) drop(n int) {
	s.from += n
	if s.r == nil || n == 0 {
		return
	}
	s.sumTo(s.from)
	copy(s.buf[s.mark+n:], s.buf[s.mark:s.from-n])
	s.mark += n
}

// direct reads from the input past the buffer, which must be empty.
func (s *source) direct(p []byte) (int, error) {
	if s.r == nil {
		return 0, s.truncated()
	}
	s.sumTo(s.from)
	k, err := s.read(p[:min(len(p), readBytes)])
	if err == nil && !s.unchecked {
		s.sum = checksum(s.sum, p[:k])
	}
	s.base += int64(k)
	return k, err
}

// pageBytes is the unit to which Dragonfly rounds up the length of a file.
const pageBytes = 4096

// skipPadding reads the rest of the input. That may be zeros, or any bytes up to the next multiple of pageBytes,
// because Dragonfly does not clear its buffer.
func (s *source) skipPadding() error {
	end, zeros := s.offset(), true
	for zeros || s.offset()-end < pageBytes {
		s.begin()
		b, err := s.byte()
		if errors.Is(err, ErrTruncated) {
			if zeros || s.offset()%pageBytes == 0 {
				return nil
			}
			break
		}
		if err != nil {
			return err
		}
		zeros = zeros && b == 0
	}
	s.at = end
	return ErrTrailing
}
