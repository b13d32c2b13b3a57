package cuckoo

import (
	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

// CF.SCANDUMP and CF.LOADCHUNK copy a filter in chunks. The first chunk is the header, and has cursor 1. Each later one
// contains slots from a single layer. Its cursor is 1 plus the number of slots up to its end.

const chunkBytes = 1 << 20 // each chunk becomes one log entry

const (
	errCursor sketch.Error = "ERR Invalid position"
	errHeader sketch.Error = "ERR Invalid header: this is not the first chunk of CF.SCANDUMP"
	errChunk  sketch.Error = "ERR Couldn't load chunk: it does not fit a layer of this filter at this position"
)

// ScanDump runs CF.SCANDUMP.
func ScanDump(c *module.Call) {
	v, ok := sketch.Existing(c, 0, Type, errNotFound)
	if !ok {
		return
	}
	cursor, ok := resp.ParseInt(c.Args[2])
	if !ok || cursor < 0 {
		sketch.Failed(c, errCursor)
		return
	}
	var f filter
	f.init(c, v)
	c.Reply.Array(2)
	switch at, left := f.locate(max(cursor-1, 0)); {
	case f.items == 0 || left == 0:
		c.Reply.Int(0)
		c.Reply.Null()
	case cursor == 0:
		c.Reply.Int(1)
		c.Reply.Bulk(f.Slice(0, HeaderBytes))
	default:
		n := min(left, chunkBytes)
		c.Reply.Int(cursor + int64(n))
		v.Reply(at, at+n)
	}
}

// LoadChunk runs CF.LOADCHUNK.
func LoadChunk(c *module.Call) {
	var f filter
	cursor, ok := resp.ParseInt(c.Args[2])
	switch chunk := c.Args[3]; {
	case !ok || cursor < 1:
		sketch.Failed(c, errCursor)
	case !f.open(c):
	case cursor == 1:
		if h, length, err := parseHeader(chunk); f.exists() || !sketch.Failed(c, err) {
			f.reserve(c, h, length)
		}
	case !sketch.Failed(c, f.loadSlots(cursor-1-int64(len(chunk)), chunk)):
		c.Reply.OK()
	}
}

// LoadChunkGrowth returns the bytes that CF.LOADCHUNK will add.
func LoadChunkGrowth(c *module.Call) int {
	if string(c.Args[2]) != "1" {
		return 0
	}
	_, length, _ := parseHeader(c.Args[3])
	return sketch.CreateGrowth(c, Type, length)
}

func parseHeader(chunk []byte) (h header, length int, err sketch.Error) {
	if len(chunk) != HeaderBytes {
		return h, 0, errHeader
	}
	h.decode(chunk)
	length, invalid := h.check()
	if invalid != nil {
		return h, 0, sketch.Error("ERR Invalid header: " + invalid.Error())
	}
	return h, length, ""
}

func (f *filter) loadSlots(position int64, chunk []byte) sketch.Error {
	if !f.exists() {
		return errNotFound
	}
	at, left := f.locate(position)
	if len(chunk) == 0 || len(chunk) > left {
		return errChunk
	}
	f.Write(at, chunk)
	return ""
}

// locate converts the number of a slot to an offset in the value. left is the number of bytes from there to the end of
// the layer. Outside the filter, both are 0.
func (f *filter) locate(position int64) (at, left int) {
	if position < 0 || position >= int64(f.length-HeaderBytes) {
		return 0, 0
	}
	at, l := HeaderBytes+int(position), f.oldest()
	for ; l.end <= at; l = f.newer(l) {
		f.Spend(1)
	}
	return at, l.end - at
}
