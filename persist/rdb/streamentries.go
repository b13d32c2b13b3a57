package rdb

import (
	"encoding/binary"
	"iter"
	"strconv"
)

// StreamEntries returns the live entries in a StreamNode element from a Reader. Each entry is laid out like the
// arguments of XADD: the ID, followed by each field's name and value. An entry is valid only until the next iteration.
func StreamEntries(node *Element) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		var c nodeChecker
		c.err = c.open(listpack, node.Value)
		count := c.number()
		count += c.number() // the deleted entries
		names := c.appendTexts(nil, c.number())
		c.skip(1)
		var id []byte
		var entry [][]byte
		for range count {
			flags := c.number()
			ms := binary.BigEndian.Uint64(node.Text[1:]) + uint64(c.number())
			seq := binary.BigEndian.Uint64(node.Text[9:]) + uint64(c.number())
			id = strconv.AppendUint(append(strconv.AppendUint(id[:0], ms, 10), '-'), seq, 10)
			entry = append(entry[:0], id)
			if flags&StreamEntrySame == 0 {
				entry = c.appendTexts(entry, 2*c.number())
			} else {
				for _, name := range names {
					entry = c.appendTexts(append(entry, name), 1)
				}
			}
			c.skip(1)
			if flags&StreamEntryDeleted == 0 && !yield(entry) {
				return
			}
		}
	}
}

// appendTexts appends the next n names or values.
func (c *nodeChecker) appendTexts(to [][]byte, n int64) [][]byte {
	for range n {
		e := c.item()
		if e.number {
			e.text = strconv.AppendInt(nil, e.n, 10)
		}
		to = append(to, e.text)
	}
	return to
}
