package rdb

import (
	"encoding/binary"
	"fmt"
)

// A node of a stream is a listpack with up to 100 entries, as in Redis (t_stream.c). Their ids are relative to that of the node.
//
//	listpack  | entries | deleted entries | fields | name ... | 0 | entry ...
//	entry     | flags | milliseconds | sequence number | value ...                              | items before this |
//	          | flags | milliseconds | sequence number | fields | name | value | name | value ... | items before this |
//
// An entry without names has those at the beginning of the node.
const (
	StreamEntryDeleted = 1 // a flag
	StreamEntrySame    = 2 // a flag: the entry has the names of the node
)

// nodeChecker reads the items of a node one after the other. After the first error it returns zeros.
type nodeChecker struct {
	packed
	err error
}

func (c *nodeChecker) item() (e packedEntry) {
	if c.err != nil {
		return packedEntry{}
	}
	e, ok, err := c.next()
	if !ok && err == nil {
		err = c.damaged("an entry is incomplete")
	}
	c.err = err
	return e
}

func (c *nodeChecker) number() int64 {
	e := c.item()
	if c.err == nil && !e.number {
		c.err = c.damaged("%.20q is not a number", e.text)
	}
	return e.n
}

// skip skips n names or values.
func (c *nodeChecker) skip(n int64) {
	for ; n > 0 && c.err == nil; n-- {
		c.item()
	}
}

// checkStreamNode returns the number of entries in a node that are not deleted, and the id of the first one.
func checkStreamNode(id [streamIDBytes]byte, b []byte) (live int64, first [2]uint64, err error) {
	var c nodeChecker
	if err := c.open(listpack, b); err != nil {
		return 0, first, err
	}
	announced, deleted, fields := c.number(), c.number(), c.number()
	if c.err == nil && (announced < 0 || deleted < 0 || fields < 0) {
		return 0, first, c.damaged("a number is negative")
	}
	c.skip(fields)
	if zero := c.number(); c.err == nil && zero != 0 {
		return 0, first, c.damaged("%d instead of 0 after the names", zero)
	}
	gone := int64(0)
	for c.err == nil && c.at < len(b)-1 {
		if b[c.at] >= 128 {
			return 0, first, c.damaged("invalid flags")
		}
		flags, ms, seq := c.number(), c.number(), c.number()
		items := fields + 3
		if flags&StreamEntrySame == 0 {
			n := c.number()
			if c.err == nil && (n < 0 || n > int64(len(b))) {
				return 0, first, c.damaged("an entry has %d fields", n)
			}
			items = 2*n + 4
			c.skip(2 * n)
		} else {
			c.skip(fields)
		}
		if n := c.number(); c.err == nil && n != items {
			return 0, first, c.damaged("an entry has %d items, not %d", items, n)
		}
		switch {
		case flags&StreamEntryDeleted != 0:
			gone++
		case live == 0:
			first = [2]uint64{binary.BigEndian.Uint64(id[:]) + uint64(ms), binary.BigEndian.Uint64(id[8:]) + uint64(seq)}
			live++
		default:
			live++
		}
	}
	if c.err != nil {
		return 0, first, c.err
	}
	if _, _, err := c.next(); err != nil { // the end
		return 0, first, err
	}
	if live != announced || gone != deleted {
		return 0, first, fmt.Errorf("%w stream: a node announces %d entries and %d deleted ones, and has %d and %d", ErrPacked, announced, deleted, live, gone)
	}
	return live, first, nil
}
