package resp

import (
	"strconv"
	"unsafe"
)

// BlobBytes is the length from which Reply.Blob refers to a value instead of copying it.
const BlobBytes = OwnedBytes

// Reply collects replies in the protocol version of the client. The zero value is empty and uses RESP2. A Reply is
// not safe for concurrent use.
//
// Replies are appended to Buf. Large values are not copied. When Buf is full, the reply continues in another buffer. A
// long reply is therefore a list of parts, and Buf contains the last one. Use Join, Range or Segments to send the reply.
type Reply struct {
	Buf     []byte  // Buf[from:] is the last part: the whole reply if HasParts returns false
	Bounds  *Bounds // limits for memory; nil: the defaults
	Proto   int8    // 3: RESP3; otherwise RESP2
	Vital   bool    // the current reply may have the only copy of its values, so Shared.Room does not limit it
	long    bool    // parts is not empty
	over    bool    // the current reply is longer than Bounds.Most: it is discarded
	crowded bool    // the replies have exceeded Shared.Room, and are still long
	suspect bool    // over or crowded may be set; with one flag, End is inlined

	// ShortDoubles gives whole numbers from 2^52 on only the digits that identify them, as in 1e+16. The scripts in old
	// log entries have seen them this way.
	ShortDoubles bool

	from   int    // start of the last part in Buf
	parts  []part // the earlier parts, in order
	length int    // total length of parts
	held   int    // bytes in the buffers before Buf

	claim *claimant // nil: the reply uses nothing of Bounds.Shared
}

// Reset removes all replies. It keeps Proto, Bounds and the memory of Buf.
func (r *Reply) Reset() {
	r.Buf = r.Buf[:0]
	if r.long || r.claim != nil {
		r.resetParts()
	}
}

// Len returns the length of the whole reply.
func (r *Reply) Len() int { return r.length + len(r.Buf) - r.from }

// Held returns the number of bytes in the buffers of the reply. It does not count values that were not copied.
func (r *Reply) Held() int { return r.held + len(r.Buf) }

// Swap exchanges the contents and the memory of two replies. Each keeps its Proto, ShortDoubles and Bounds.
func (r *Reply) Swap(o *Reply) {
	*r, *o = *o, *r
	r.Proto, o.Proto = o.Proto, r.Proto
	r.ShortDoubles, o.ShortDoubles = o.ShortDoubles, r.ShortDoubles
	r.Bounds, o.Bounds = o.Bounds, r.Bounds
}

// HasParts reports whether the reply has parts outside Buf.
func (r *Reply) HasParts() bool { return r.long }

// OK appends `+OK`.
func (r *Reply) OK() {
	r.need(5)
	r.Buf = append(r.Buf, "+OK\r\n"...)
}

// Raw appends bytes that are already encoded.
func (r *Reply) Raw(resp []byte) {
	r.need(len(resp))
	r.Buf = append(r.Buf, resp...)
}

// Simple appends `+s`. It replaces line ends within s by blanks.
func (r *Reply) Simple(s string) {
	r.need(len(s) + headBytes)
	r.Buf = AppendSimple(r.Buf, s)
}

// Error appends `-s`. s begins with an error code: "ERR no such key". Line ends within s are replaced by blanks.
func (r *Reply) Error(s string) {
	r.need(len(s) + headBytes)
	r.Buf = AppendError(r.Buf, s)
}

// Int appends `:n`.
func (r *Reply) Int(n int64) {
	r.need(headBytes)
	if uint64(n) < 10 {
		r.Buf = append(r.Buf, ':', '0'+byte(n), '\r', '\n')
		return
	}
	r.Buf = appendLongNumber(r.Buf, ':', n)
}

// IntText is like Int for a number that ParseInt has accepted. Copying its text is faster than formatting it.
func (r *Reply) IntText(text []byte) {
	r.need(headBytes)
	r.Buf = append(append(append(r.Buf, ':'), text...), '\r', '\n')
}

// Bulk appends `$len` and a copy of b. For large values see Blob.
func (r *Reply) Bulk(b []byte) {
	if r.mayShare(len(b)) && r.share(b, nil) {
		return
	}
	r.need(len(b) + headBytes)
	// The following does the same as AppendBulk, without its checks for room: they take a third of the time.
	at := len(r.Buf)
	dst := r.Buf[at : at+len(b)+headBytes]
	i := 4
	switch n := uint(len(b)); {
	case n < 10:
		dst[0], dst[1], dst[2], dst[3] = '$', '0'+byte(n), '\r', '\n'
	case n < 100:
		i, dst[0], dst[1], dst[2], dst[3], dst[4] = 5, '$', '0'+byte(n/10), '0'+byte(n%10), '\r', '\n'
	case n < 1000:
		dst[0], dst[1], dst[2], dst[3] = '$', '0'+byte(n/100), '0'+byte(n/10%10), '0'+byte(n%10)
		i, dst[4], dst[5] = 6, '\r', '\n'
	default:
		i = len(appendLongNumber(dst[:0], '$', int64(n)))
	}
	i += copy(dst[i:], b)
	dst[i], dst[i+1] = '\r', '\n'
	r.Buf = r.Buf[:at+i+2]
}

// BulkString appends `$len` and the bytes of s.
func (r *Reply) BulkString(s string) {
	if r.mayShare(len(s)) && r.share(unsafe.Slice(unsafe.StringData(s), len(s)), nil) { // share only reads them
		return
	}
	r.need(len(s) + headBytes)
	r.Buf = AppendBulkString(r.Buf, s)
}

// BulkInt appends the digits of n as a bulk string.
func (r *Reply) BulkInt(n int64) {
	r.need(2 * headBytes)
	r.Buf = appendBulkInt(r.Buf, n)
}

// Blob is Bulk without a copy if b has BlobBytes or more. Such a value must not change until the reply is written.
func (r *Reply) Blob(b []byte) {
	if len(b) < BlobBytes {
		r.Bulk(b)
		return
	}
	r.need(headBytes)
	r.Buf = appendLongNumber(r.Buf, '$', int64(len(b)))
	r.refer(b)
	r.need(2)
	r.Buf = append(r.Buf, '\r', '\n')
}

// Blobs is Blob for a value that consists of several parts.
func (r *Reply) Blobs(parts [][]byte) { r.blobs(parts, r.refer) }

func (r *Reply) blobs(parts [][]byte, add func([]byte)) {
	n := 0
	for _, b := range parts {
		n += len(b)
	}
	r.need(headBytes)
	r.Buf = appendLongNumber(r.Buf, '$', int64(n))
	for _, b := range parts {
		add(b)
	}
	r.need(2)
	r.Buf = append(r.Buf, '\r', '\n')
}

// Null appends `$-1`, in RESP3 `_`.
func (r *Reply) Null() { r.either("$-1\r\n", "_\r\n") }

// NullArray appends `*-1`, in RESP3 `_`.
func (r *Reply) NullArray() { r.either("*-1\r\n", "_\r\n") }

// Bool appends `:1` or `:0`, in RESP3 `#t` or `#f`.
func (r *Reply) Bool(b bool) {
	if b {
		r.either(":1\r\n", "#t\r\n")
	} else {
		r.either(":0\r\n", "#f\r\n")
	}
}

// Array appends the header of an array. The caller appends its n elements.
func (r *Reply) Array(n int) { r.header('*', n) }

// Map appends the header of a map of n pairs, in RESP2 of an array of 2n elements.
func (r *Reply) Map(n int) {
	if r.Proto == 3 {
		r.header('%', n)
		return
	}
	r.Array(2 * n)
}

// Set appends the header of a set of n elements, in RESP2 of an array.
func (r *Reply) Set(n int) { r.aggregate('~', n) }

// Push appends the header of a message of n elements that does not belong to a command, in RESP2 of an array.
func (r *Reply) Push(n int) { r.aggregate('>', n) }

// Attribute appends the header of n pairs that describe the following reply. RESP2 has no attributes, so the caller
// must leave them out there.
func (r *Reply) Attribute(n int) { r.header('|', n) }

// Double appends f in the format of AppendDouble: as a bulk string, in RESP3 as `,f`.
func (r *Reply) Double(f float64) {
	if r.Proto == 3 {
		r.need(2 * headBytes)
		r.Buf = append(r.AppendDouble(append(r.Buf, ','), f), '\r', '\n')
		return
	}
	var tmp [32]byte
	r.Bulk(r.AppendDouble(tmp[:0], f))
}

// BigNumber appends an integer of any size, given by its decimal digits: as a bulk string, in RESP3 as `(digits`.
func (r *Reply) BigNumber(digits string) {
	if r.Proto == 3 {
		r.need(len(digits) + headBytes)
		r.Buf = appendLine(append(r.Buf, '('), digits)
		return
	}
	r.BulkString(digits)
}

// Verbatim appends a text with its format, which has three letters like "txt". In RESP2 it is a bulk string without
// the format.
func (r *Reply) Verbatim(format, s string) {
	if r.Proto != 3 {
		r.BulkString(s)
		return
	}
	r.need(len(format) + len(s) + headBytes)
	r.Buf = appendNumber(r.Buf, '=', int64(len(format)+1+len(s)))
	r.Buf = append(r.Buf, format...)
	r.Buf = append(r.Buf, ':')
	r.Buf = append(r.Buf, s...)
	r.Buf = append(r.Buf, '\r', '\n')
}

func (r *Reply) either(two, three string) {
	if r.Proto == 3 {
		two = three
	}
	r.need(len(two))
	r.Buf = append(r.Buf, two...)
}

func (r *Reply) aggregate(kind byte, n int) {
	if r.Proto != 3 {
		kind = '*'
	}
	r.header(kind, n)
}

// header appends the line of a type byte and a number.
func (r *Reply) header(kind byte, n int) {
	r.need(headBytes)
	r.Buf = appendNumber(r.Buf, kind, int64(n))
}

func appendBulkInt(dst []byte, n int64) []byte {
	if uint64(n) < 10 {
		return append(dst, '$', '1', '\r', '\n', '0'+byte(n), '\r', '\n')
	}
	var tmp [20]byte
	return AppendBulk(dst, strconv.AppendInt(tmp[:0], n, 10))
}
