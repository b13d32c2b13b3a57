package rdb

import (
	"fmt"
	"io"
	"slices"
)

// longestBlock limits the length of a block's value, which may include all the dictionaries of its writer.
const longestBlock = 32 << 20

// blockValue reads the value of an item of type TypeBlock. A file consists mostly of those, so they share one buffer.
func (r *Reader) blockValue() (text, error) {
	s := &r.src
	n, err := s.length()
	if err != nil {
		return text{}, err
	}
	if n == 0 || n > longestBlock {
		return text{}, fmt.Errorf("%w: a block of %d bytes", ErrLength, n)
	}
	if left := uint64(max(0, s.size-s.offset())); s.size > 0 && n > left {
		return text{}, fmt.Errorf("%w: %d bytes announced, %d left", ErrTruncated, n, left)
	}
	r.blockSpace = r.blockSpace[:0]
	for have := 0; have < int(n); have = len(r.blockSpace) { // the buffer grows as the bytes arrive
		step := min(int(n)-have, readBytes)
		r.blockSpace = slices.Grow(r.blockSpace, step)[:have+step]
		if err := s.readFull(r.blockSpace[have:]); err != nil {
			return text{}, err
		}
	}
	return text{other: r.blockSpace}, nil
}

// openBlock passes a block to Options.Decoder, and removes its value from the event.
func (r *Reader) openBlock(e *Event) error {
	err := r.decoder.OpenBlock(e)
	e.Value, r.inBlock, r.blockAt = nil, err == nil, e.Offset
	return err
}

// nextInBlock returns the next key in the current block as an ordinary item, or io.EOF. Callers identify an item by its
// offset, so the keys get consecutive offsets within the block.
func (r *Reader) nextInBlock() (Event, error) {
	r.blockAt++
	e := Event{Kind: KindItem, Type: TypeString, Offset: r.blockAt, DB: r.db}
	payload, err := r.decoder.NextInBlock(&e)
	r.key, r.inBlock = text{other: e.Key}, err != io.EOF
	if err == nil && payload != nil {
		err = r.decodeItem(&e, payload)
	}
	return e, err
}
