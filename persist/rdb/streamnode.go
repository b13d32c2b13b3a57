package rdb

import (
	"cmp"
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

// streamID is the id of an entry or a node: milliseconds and a sequence number.
type streamID [2]uint64

func (id streamID) less(other streamID) bool {
	return id[0] < other[0] || id[0] == other[0] && id[1] < other[1]
}

// liveEntries describes the entries of a stream that are not deleted.
type liveEntries struct {
	n           int64
	first, last streamID // 0-0 if there are none
}

// add checks the next node of the stream and adds its entries.
//
// Commands find an entry by the order of the ids. So the id of a node or an entry must be greater than those of the live entries before it.
// It may be less than that of a deleted one, because XSETID can lower the last id. Only the nodes before the first live entry may have
// none, which XTRIM can cause.
func (l *liveEntries) add(node streamID, b []byte) error {
	var c nodeChecker
	if err := c.open(listpack, b); err != nil {
		return err
	}
	announced, deleted, fields := c.number(), c.number(), c.number()
	if c.err == nil && (announced < 0 || deleted < 0 || fields < 0) {
		return c.damaged("a number is negative")
	}
	c.skip(fields)
	if c.number(); c.err == nil && b[c.last] != 0 { // package stream relies on its shortest form
		return c.damaged("the 0 after the names is missing")
	}
	if c.err == nil && (!l.last.less(node) || announced == 0 && l.n > 0) {
		return c.damaged("the node cannot follow the entry %d-%d", l.last[0], l.last[1])
	}
	live, gone := int64(0), int64(0)
	for c.err == nil && c.at < len(b)-1 {
		if b[c.at] >= 128 {
			return c.damaged("invalid flags")
		}
		flags, ms, seq := c.number(), c.number(), c.number()
		items := fields + 3
		if flags&StreamEntrySame == 0 {
			n := c.number()
			if c.err == nil && (n < 0 || n > int64(len(b))) {
				return c.damaged("an entry has %d fields", n)
			}
			items = 2*n + 4
			c.skip(2 * n)
		} else {
			c.skip(fields)
		}
		if n := c.number(); c.err == nil && n != items {
			return c.damaged("an entry has %d items, not %d", items, n)
		}
		id := streamID{node[0] + uint64(ms), node[1] + uint64(seq)}
		if c.err == nil && (id.less(node) || !l.last.less(id)) {
			return c.damaged("the entry %d-%d is out of order", id[0], id[1])
		}
		if flags&StreamEntryDeleted != 0 {
			gone++
			continue
		}
		l.first, l.last = cmp.Or(l.first, id), id
		live++
	}
	if c.err != nil {
		return c.err
	}
	if _, _, err := c.next(); err != nil { // the end
		return err
	}
	if live != announced || gone != deleted {
		return fmt.Errorf("%w stream: a node announces %d entries and %d deleted ones, and has %d and %d", ErrPacked, announced, deleted, live, gone)
	}
	l.n += live
	return nil
}
