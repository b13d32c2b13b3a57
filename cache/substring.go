package cache

import "duva/resp"

// Commands that read and write parts of strings.

// maxStringBytes limits the strings that APPEND and SETRANGE create. It is Redis's default of proto-max-bulk-len.
const maxStringBytes = 512 << 20

// fits reports whether a string of length plus more bytes is short enough. If not, it appends the error to the
// reply. Neither number is negative.
func fits(c *Call, length int64, more int) bool {
	if length > maxStringBytes-int64(more) {
		c.Reply.Error(errTooLong)
		return false
	}
	return true
}

func runAppend(s *Space, c *Call) {
	it, ok := s.findString(c, &c.Keys[0])
	if !ok {
		return
	}
	tail := c.Args[2]
	if it.ok() && !(fits(c, int64(it.length()), len(tail)) && c.lengthens(it, it.length()+len(tail))) {
		return
	}
	length := s.appendString(c, &c.Keys[0], it, tail)
	s.event(c, &c.Keys[0], EventString, "append")
	c.Reply.Int(int64(length))
}

// setRangePads is Command.pads for SETRANGE.
func setRangePads(args [][]byte) bool {
	offset, ok := ParseInt(args[2])
	return ok && len(args[3]) > 0 && offset <= maxStringBytes-int64(len(args[3]))
}

func runSetRange(s *Space, c *Call) {
	offset, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	if offset < 0 {
		c.Reply.Error(errOffset)
		return
	}
	it, ok := s.findString(c, &c.Keys[0])
	if !ok {
		return
	}
	part := c.Args[3]
	switch {
	case len(part) == 0 && it.ok():
		c.Reply.Int(int64(it.length()))
	case len(part) == 0:
		c.Reply.Int(0)
	case fits(c, offset, len(part)) && c.lengthens(it, int(offset)+len(part)):
		length := s.setRange(c, &c.Keys[0], it, int(offset), part)
		s.event(c, &c.Keys[0], EventString, "setrange")
		c.Reply.Int(int64(length))
	}
}

// runGetRange replies with the bytes from start to end, both included. Negative positions count from the end of the
// string.
func runGetRange(s *Space, c *Call) {
	start, end, ok := parseRange(c)
	if !ok {
		return
	}
	it, ok := s.readString(c, &c.Keys[0])
	if !ok {
		return
	}
	if !it.ok() || start < 0 && end < 0 && start > end {
		c.Reply.BulkString("")
		return
	}
	start, end = clampRange(start, end, int64(it.length()))
	if start > end {
		c.Reply.BulkString("")
		return
	}
	it.appendRange(c.Reply, int(start), int(end)+1)
}

// appendRange appends the bytes from..to of the string to a reply. Many bytes are not copied.
func (it item) appendRange(r *resp.Reply, from, to int) {
	if b := it.patched(); b != nil {
		r.Blobs(cutParts(b.parts(), from, to))
		return
	}
	if b := it.fewBytes(from, to); b != nil {
		r.Bulk(b)
		return
	}
	if to-from >= resp.BlobBytes {
		if b := it.shared(); b != nil {
			r.Blob(b[from:to])
			return
		}
	}
	var tmp [32]byte
	r.Bulk(it.bytes(&tmp)[from:to])
}

// clampRange converts the positions of GETRANGE or BITCOUNT to positions among n units. If start > end, the range is
// empty. As in Redis, an end before the string means its first byte: GETRANGE k 0 -100 returns one byte.
func clampRange(start, end, n int64) (int64, int64) {
	if start < 0 {
		start = max(0, start+n)
	}
	if end < 0 {
		end = max(0, end+n)
	}
	return start, min(end, n-1)
}
