package cache

import (
	"cmp"
	"encoding/binary"
	"strconv"

	"duva/resp"
)

// embeddedMax is the length of the longest string with the encoding embstr: OBJ_ENCODING_EMBSTR_SIZE_LIMIT of redis
// object.c.
const embeddedMax = 44

// item refers to a key and its value. It is valid until the next change of the Space, except for changes by its own
// methods. The zero item refers to nothing.
type item struct {
	d  *dict
	s  *place
	pn uint32
	i  uint32
}

func (d *dict) item(pn, i uint32) item {
	i &= pagePlaces - 1
	return item{d, &d.st.pages.at(pn).places[i], pn, i}
}

func (it item) ok() bool { return it.d != nil }

// key returns the key. It aliases the store.
func (it item) key() []byte { return it.d.st.key(it.s.ref) }

// deadline returns the deadline of the item, 0 if it has none.
func (it item) deadline() Millis {
	if it.s.meta&metaDeadline == 0 {
		return 0
	}
	return it.d.st.deadline(it.pn, it.i)
}

// keptDeadline returns the deadline for a new value that keeps the TTL of its key. It is 0 if the key is missing.
func (it item) keptDeadline() Millis {
	if !it.ok() {
		return 0
	}
	return it.deadline()
}

// setDeadline changes the deadline of the item; 0 removes it.
func (it item) setDeadline(at Millis) {
	it.change()
	it.d.setDeadline(it.pn, it.i, at)
}

// change must be called before every change of the item. It hands the page to a cut that needs its old state.
func (it item) change() {
	it.d.touchItem(it.pn, it.i)
	it.d.st.changes++
}

// due reports whether the item has expired at the given time, or each field of its hash has. An item without any deadline costs one
// comparison, because metaDeadline is a higher bit than the kind.
func (it item) due(now Millis) bool {
	return it.s.meta&(metaDeadline|metaKind) >= uint32(kindExpiringHash) && it.passed(now)
}

func (it item) passed(now Millis) bool {
	if it.kind() == kindExpiringHash {
		if _, end := it.fieldDeadlines(); !lives(end, now) {
			return true
		}
	}
	return it.keyDue(now)
}

// keyDue reports whether the deadline of the key has passed.
func (it item) keyDue(now Millis) bool {
	return it.s.meta&metaDeadline != 0 && it.d.st.deadline(it.pn, it.i) <= now
}

// length returns the length of the string in bytes. For a number that is the number of its digits and its sign.
func (it item) length() int {
	if it.s.meta&metaBlob != 0 {
		return it.d.st.valueBlob(it.s).len()
	}
	if st := it.d.st; st.compressed(it.s) {
		return int(st.header(it.s) & rawLengthMask)
	}
	if !it.isInteger() {
		return len(it.d.st.value(it.s))
	}
	var tmp [32]byte
	return len(it.bytes(&tmp))
}

// bytes returns the string. It aliases the store or tmp: the caller must not write to it, and it is valid until the
// next change. To keep a string, use shared.
func (it item) bytes(tmp *[32]byte) []byte {
	if it.s.meta&metaInt != 0 {
		return strconv.AppendInt(tmp[:0], it.number(), 10)
	}
	return it.d.st.value(it.s)
}

// shared returns the string if it has its own memory, else nil. These bytes never change, so replies and cuts may
// keep them.
func (it item) shared() []byte {
	if it.s.meta&metaBlob == 0 {
		return nil
	}
	b := it.d.st.valueBlob(it.s)
	it.d.st.whole(b)
	b.shared = true
	return b.b
}

// integer returns the value if it is stored as a number.
func (it item) integer() (n int64, ok bool) {
	if !it.isInteger() {
		return 0, false
	}
	return it.number(), true
}

// isInteger reports whether the value, which may have any kind, is stored as a number.
func (it item) isInteger() bool { return it.s.meta&(metaKind|metaInt) == metaInt }

func (it item) number() int64 {
	return int64(binary.LittleEndian.Uint64(it.d.st.value(it.s)))
}

// setInteger replaces the value by a number and keeps the deadline.
func (it item) setInteger(n int64) {
	it.change()
	it.d.setValue(it.pn, it.i, it.key(), it.d.st.number(n))
}

// appendTo appends the string to a reply. A large string is not copied.
func (it item) appendTo(r *resp.Reply) {
	switch {
	case it.s.meta&metaInt != 0:
		r.BulkInt(it.number())
	case it.d.st.compressed(it.s):
		it.appendCompressed(r)
	case it.s.meta&metaBlob == 0:
		r.Bulk(it.d.st.value(it.s))
	default:
		b := it.d.st.valueBlob(it.s)
		if b.patches != nil {
			r.Blobs(b.parts())
			return
		}
		if len(b.b) < resp.BlobBytes {
			r.Bulk(b.b)
			return
		}
		b.shared = true
		r.Blob(b.b)
	}
}

// encoding returns the reply of OBJECT ENCODING.
func (it item) encoding() string {
	switch row := it.row(); {
	case it.isInteger():
		return "int"
	case it.kind() == kindMap:
		return it.mapEncoding()
	case it.s.meta&metaRaw != 0 || it.kind() == KindString && it.length() > embeddedMax:
		return cmp.Or(row.large, row.small)
	default:
		return row.small
	}
}

// idle returns the seconds since the last access. Under an LFU policy the result is meaningless.
func (it item) idle(now Millis) int64 { return max(0, now/1000-it.d.st.lastUse(it.s, now)/1000) }
