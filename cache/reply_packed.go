package cache

import "duva/resp"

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
	vlen := st.header(it.s)
	packed, memory := st.payload(it.s.ref, vlen)
	return r.Packed(st.compression.slotOf(vlen).dictionary, packed[:min(len(packed), memory)], it.length())
}
