package rdb

import (
	"fmt"
	"math"
)

// Skipped returns the total length of the strings that the Reader has skipped because of Options.SkipAbove.
func (r *Reader) Skipped() int64 { return r.src.skipped }

// value is like source.text, but applies Options.SkipAbove. A skipped string is returned as empty.
func (s *source) value(space *[]byte) (text, error) {
	if s.skipAbove > 0 {
		if skipped, err := s.skipLong(); skipped || err != nil {
			return text{}, err
		}
	}
	return s.text(space)
}

// skipLong skips the next string if it is longer than skipAbove. Otherwise it leaves the position unchanged.
func (s *source) skipLong() (skipped bool, err error) {
	start := s.from - s.mark // relative, because the buffer may move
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

// stringLengths reads a string's header and returns its stored and decompressed lengths. Both are 0 for an
// integer-encoded string.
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

// discard skips n bytes. It still has to read them to update the checksum.
func (s *source) discard(n uint64) error {
	buffered := min(n, uint64(s.to-s.from))
	s.drop(int(buffered))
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
