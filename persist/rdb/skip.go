package rdb

import (
	"fmt"
	"math"
)

// Skipped returns the total length of the strings that the Reader has left out because of Options.SkipAbove.
func (r *Reader) Skipped() int64 { return r.src.skipped }

// value is text for a string that Options.SkipAbove covers. A skipped string is empty.
func (s *source) value(space *[]byte) (text, error) {
	if s.skipAbove > 0 {
		if skipped, err := s.skipLong(); skipped || err != nil {
			return text{}, err
		}
	}
	return s.text(space)
}

// skipLong passes over the next string if it is longer than skipAbove. Otherwise it leaves the position unchanged.
func (s *source) skipLong() (skipped bool, err error) {
	start := s.from - s.mark // the buffer may move
	stored, length, err := s.stringLengths()
	if err != nil {
		return false, err
	}
	if max(stored, length) <= s.skipAbove {
		s.from = s.mark + start
		return false, nil
	}
	if stored > math.MaxInt64/lzfExpansion || length > stored*lzfExpansion {
		return false, fmt.Errorf("%w: %d bytes stand for %d", ErrLength, stored, length)
	}
	s.skipped += int64(length)
	return true, s.discard(stored)
}

// stringLengths reads the beginning of a string, and returns its length in the file and after decompression. Both are 0
// for a number.
func (s *source) stringLengths() (stored, length uint64, err error) {
	n, coded, err := s.prefix()
	switch {
	case err != nil || !coded:
		return n, n, err
	case n != codedLZF:
		return 0, 0, nil
	}
	if stored, err = s.length(); err != nil {
		return 0, 0, err
	}
	length, err = s.length()
	return stored, length, err
}

// discard reads n bytes only for the checksum.
func (s *source) discard(n uint64) error {
	buffered := min(n, uint64(s.to-s.from))
	s.from += int(buffered)
	n -= buffered
	for space := make([]byte, min(n, growBytes)); n > 0; {
		k, err := s.direct(space[:min(n, growBytes)])
		if err != nil {
			return err
		}
		n -= uint64(k)
	}
	return nil
}
