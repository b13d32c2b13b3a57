package cache

import (
	"duva/cache/types"
	"duva/resp"
)

// A long reply keeps values compressed until the client reads them. See resp.Codec.

// offerDictionary gives r the item's dictionary, so that a long reply can compress whatever the command takes from the
// item, such as a hash's fields.
func (it item) offerDictionary(r *resp.Reply) {
	if st := it.d.st; st.compressed(it.s) {
		r.PackWith(st.compression.slotOf(st.header(it.s)).dictionary)
	} else if d := it.leafDictionary(); d != nil {
		r.PackWith(d)
	}
}

// appendPacked appends a compressed string without decoding it, and reports whether the reply accepted it.
func (it item) appendPacked(r *resp.Reply) bool {
	st := it.d.st
	p := st.pieceOf(&st.compression.compressedCells, it.s.ref, st.header(it.s))
	return r.Packed(p.Codec(), p.Bytes, p.RawLength)
}

// vital reports whether the call's reply may hold the only copy of its values. A write may return jobs that it removed
// from a queue, and a transaction may delete what it read. SORT and GEORADIUS don't count as writes here, because they
// return values only if they store nothing.
func (c *Call) vital() bool { return c.amidWrites || c.Cmd.Flags&Write != 0 && c.Cmd.StoreAt == 0 }

// noteWrites marks all of a transaction's replies as vital if any of its calls may change a key.
func (b *Batch) noteWrites() {
	writes := false
	for c := b.First; c != nil && !writes; c = c.Next {
		writes = c.Cmd.Flags&Write != 0 && (c.Cmd.StoreAt == 0 || len(c.Keys) > 1)
	}
	for c := b.First; c != nil; c = c.Next {
		c.amidWrites = writes
	}
}

const errDecoded = "OOM command not allowed: the list is compressed, and a raw copy of it needs more memory than the " +
	"machine has left. Read it in parts with LRANGE"

// machineHolds reports whether there is enough memory for the call to keep this many decoded bytes. A logged write is
// limited by its entry's memory bound instead, because all replicas must make the same decision. A transaction that
// writes may go on to delete the value, so it always gets its copy.
func (c *Call) machineHolds(bytes int) bool {
	inLog := c.Level != 0
	if inLog && c.Cmd.Flags&Write != 0 || c.amidWrites || c.Reply.Bounds == nil {
		return true
	}
	return c.Reply.Bounds.Shared.Fits(int64(bytes))
}

// isCompressedList reports whether the value is a list that would use much more memory uncompressed.
func (it item) isCompressedList() bool {
	return it.kind() == KindList && it.savedBytes() > longestCompressed
}

// canDecode reports whether there is enough memory for a raw copy of n list elements, starting at rank. It may pause
// the call.
func (s *Space) canDecode(c *Call, list *types.Container, rank, n int) bool {
	bytes := n * listedBytes
	for done := 0; done < n && c.machineHolds(bytes); done += dumpedElements {
		list.AsList().Each(rank+done, min(dumpedElements, n-done), false, func(element []byte) bool {
			bytes += len(element)
			return true
		})
		s.pause(c, dumpedElements)
	}
	return c.machineHolds(bytes)
}
