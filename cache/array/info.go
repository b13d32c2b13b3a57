package array

import (
	"duva/cache/module"
	"duva/cache/types"
)

// redisSliceSize is the default of Redis's setting array-slice-size.
const redisSliceSize = 4096

// Info implements ARINFO key [FULL]. It counts the slices that the array would have in Redis, and calls them all sparse,
// because unused indexes take no memory.
func Info(c *module.MapCall) {
	full := len(c.Args) > 2
	if len(c.Args) > 3 || full && !module.Is(c.Args[2], "full") {
		c.Reply.Error(module.ErrSyntax)
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	if !v.Exists() {
		c.Reply.Error(module.ErrNoKey)
		return
	}
	h := parseHead(v.Head())
	run(c, v, min(h.count, h.length/redisSliceSize+1)*lookupWork, description{h, full})
}

// description is the query of ARINFO.
type description struct {
	head
	full bool
}

func (d description) read(s module.Scan) {
	used, r := countSlices(s.Map, s.Pause), s.Reply
	if d.full {
		r.Map(12)
	} else {
		r.Map(7)
	}
	if d.next > maxIndex {
		d.next = 0
	}
	module.AppendIntField(r, "count", int64(d.count))
	r.BulkString("len")
	replyUnsigned(r, d.length)
	r.BulkString("next-insert-index")
	replyUnsigned(r, d.next)
	module.AppendIntField(r, "slices", used)
	module.AppendIntField(r, "directory-size", used)
	module.AppendIntField(r, "super-dir-entries", 0)
	module.AppendIntField(r, "slice-size", redisSliceSize)
	if !d.full {
		return
	}
	module.AppendIntField(r, "dense-slices", 0)
	module.AppendIntField(r, "sparse-slices", used)
	r.BulkString("avg-dense-size")
	r.Double(0)
	r.BulkString("avg-dense-fill")
	r.Double(0)
	r.BulkString("avg-sparse-size")
	r.Double(float64(d.count) / float64(used))
}

// countSlices returns the number of slices that have an element. It needs one lookup for each.
func countSlices(m *types.Map, pause module.Pause) (n int) {
	const chunksPerSlice = redisSliceSize / chunkSlots
	for from := uint64(0); ; n++ {
		var next uint64
		m.EachFrom(from, nil, false, func(k uint64, _, _ []byte) bool {
			next = k
			return k < from // EachFrom may start at the entry before from
		})
		if next >= longKeys { // the head, at the latest
			return n
		}
		from = (next/chunksPerSlice + 1) * chunksPerSlice
		pause(lookupWork)
	}
}
