package cache

import (
	"duva/cache/types"
	"duva/resp"
)

// A long reply keeps compressed values in that form until the client reads them: see resp.Codec.

// offerDictionary lets a long reply compress whatever a command takes from the item, such as the fields of a hash.
func (it item) offerDictionary(r *resp.Reply) {
	if st := it.d.st; st.compressed(it.s) {
		r.PackWith(st.compression.slotOf(st.header(it.s)).dictionary)
	} else if d := it.leafDictionary(); d != nil {
		r.PackWith(d)
	}
}

// appendPacked appends a compressed string without decoding it, and reports whether the reply has accepted that.
func (it item) appendPacked(r *resp.Reply) bool {
	st := it.d.st
	p := st.pieceOf(&st.compression.compressedCells, it.s.ref, st.header(it.s))
	return r.Packed(p.Codec(), p.Bytes, p.RawLength)
}

// vital reports whether the reply to a call may have the only copy of its values. A write may return jobs that it has
// removed, and a transaction may delete what it has read. SORT returns values only if it writes nothing.
func (c *Call) vital() bool { return c.amidWrites || c.Cmd.Flags&Write != 0 && c.Cmd.StoreAt == 0 }

// noteWrites makes all replies of a transaction vital if one of its calls writes.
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

// machineHolds reports whether a call may keep so many decoded bytes. A write in a log has its bound instead, because
// all replicas must decide alike. A transaction that writes may go on to delete the value, so it gets its copy.
func (c *Call) machineHolds(bytes int) bool {
	inLog := c.Level != 0 || c.Marks&Legacy != 0
	if inLog && c.Cmd.Flags&Write != 0 || c.amidWrites || c.Reply.Bounds == nil {
		return true
	}
	return c.Reply.Bounds.Shared.Fits(int64(bytes))
}

// isCompressedList reports whether a value is a list that would take far more memory raw.
func (it item) isCompressedList() bool {
	return it.kind() == KindList && it.savedBytes() > longestCompressed
}

// canDecode reports whether the machine holds a raw copy of n elements of a list from a rank on. It may pause.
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
