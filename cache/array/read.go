package array

import (
	"math"

	"duva/cache/module"
	"duva/cache/types"
	"duva/resp"
)

// query is a read of many elements. It must not refer to the call or its arguments.
type query interface{ read(s module.Scan) }

// run runs a query at once if it takes little work, and otherwise in time slices.
func run[Q query](c *module.MapCall, v module.MapValue, work uint64, q Q) {
	if work > module.SliceWork && v.Exists() {
		v.Scan(func(s *module.Scan) { q.read(*s) })
		return
	}
	pause := c.Maps.Pause
	q.read(module.Scan{Map: v.Map(), Reply: c.Reply, Pause: pause, Send: pause})
}

// Get implements ARGET key index.
func Get(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	if at, ok := index(c, c.Args[2]); ok {
		e := get(v.Map(), at)
		e.reply(c.Reply)
	}
}

// MGet implements ARMGET key index [index ...].
func MGet(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) || !validIndexes(c, 1) {
		return
	}
	c.Reply.Array(len(c.Args) - 2)
	m := v.Map()
	for _, arg := range c.Args[2:] {
		e := get(m, validIndex(arg))
		e.reply(c.Reply)
		c.Pause(lookupWork + len(e.text)/bytesPerWork)
	}
}

// Len implements ARLEN key.
func Len(c *module.MapCall) {
	if v, ok := c.Open(0, Type); ok {
		replyUnsigned(c.Reply, parseHead(v.Head()).length)
	}
}

// Count implements ARCOUNT key.
func Count(c *module.MapCall) {
	if v, ok := c.Open(0, Type); ok {
		replyUnsigned(c.Reply, parseHead(v.Head()).count)
	}
}

// maxPositions limits ARGETRANGE, whose reply may be long even if the array is empty.
const maxPositions = 1_000_000

// GetRange implements ARGETRANGE key start end.
func GetRange(c *module.MapCall) {
	s, ok := spanArguments(c)
	if !ok {
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	if s.size() > maxPositions {
		c.Reply.Error("ERR range exceeds maximum of 1000000 items")
		return
	}
	h := parseHead(v.Head())
	c.Reply.Array(int(s.size()))
	run(c, v, h.work(s.size())+s.size()/holesPerWork, positions{spans: [2]span{s}, used: 1})
}

// positions is a query that appends an element or nil for each index in its spans.
type positions struct {
	spans [2]span
	used  int
}

const holesPerWork = 8

func (p positions) read(scan module.Scan) {
	for _, s := range p.spans[:p.used] {
		for left := s.size(); left > 0 && !scan.Reply.Over(); { // in parts, so that a long run of holes pauses too
			n, part := min(left, batchWork*holesPerWork), s
			if s.back {
				part.low, s.high = s.high-(n-1), s.high-n
			} else {
				part.high, s.low = s.low+(n-1), s.low+n
			}
			part.appendPositions(scan.Map, scan.Reply, scan.Send)
			scan.Send(int(n / holesPerWork))
			left -= n
		}
	}
}

func (s span) appendPositions(m *types.Map, r *resp.Reply, pause module.Pause) {
	appended := uint64(0)
	appendElement := func(index uint64, e element) (int, bool) {
		offset := index - s.low
		if s.back {
			offset = s.high - index
		}
		for ; appended < offset; appended++ {
			r.Null()
		}
		e.reply(r)
		appended++
		return 1, true
	}
	s.chunks(m, pause, func(base uint64, c chunk, wanted slots) (slots, int, bool) {
		first, n := wanted.lowest(), wanted.count()
		if s.back || c.width() == 0 || base+uint64(first) != s.low+appended || wanted.highest() != first+n-1 {
			return c.elements(m, base, wanted, s.back, appendElement)
		}
		from := c.slots().before(first) // consecutive integers need no test for each
		for i := range n {
			r.BulkInt(c.integer(from + i))
		}
		appended += uint64(n)
		return 0, n, true
	})
	for ; appended < s.size(); appended++ {
		r.Null()
	}
}

// Scan implements ARSCAN key start end [LIMIT count].
func Scan(c *module.MapCall) {
	s, ok := spanArguments(c)
	q := pairs{s, math.MaxUint64}
	switch {
	case !ok:
		return
	case len(c.Args) != 4 && len(c.Args) != 6:
		c.WrongArity("arscan")
		return
	case len(c.Args) == 6 && !module.Is(c.Args[4], "limit"):
		c.Reply.Error(module.ErrSyntax)
		return
	case len(c.Args) == 6:
		if q.limit, ok = limitArgument(c, c.Args[5]); !ok {
			return
		}
	}
	if v, ok := c.Open(0, Type); ok {
		h := parseHead(v.Head())
		run(c, v, h.work(min(s.size(), q.limit)), q)
	}
}

// pairs is a query that replies with the indexes and elements in a span.
type pairs struct {
	span  span
	limit uint64
}

func (q pairs) read(s module.Scan) {
	left := q.span.count(s.Map, s.Pause, q.limit) // counting first lets the reply leave in parts
	s.Reply.Array(int(left))
	q.span.elements(s.Map, s.Send, func(index uint64, e element) (int, bool) {
		replyPair(s.Reply, index, &e)
		left--
		return 1, left > 0
	})
}

func replyPair(r *resp.Reply, index uint64, e *element) {
	r.Array(2)
	replyUnsigned(r, index)
	e.reply(r)
}
