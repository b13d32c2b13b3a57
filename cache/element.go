package cache

import (
	"math"
	"math/bits"
	"strconv"
	"strings"

	"duva/cache/internal/glob"
	"duva/cache/types"
	"duva/resp"
)

// The parts that are common to commands for the elements of hashes, sets and sorted sets.

// elementScan is a running HSCAN, SSCAN or ZSCAN. It ends within one call.
type elementScan struct {
	cursor uint64
	count  int
	globs  Pattern
	found  int // number of bulk strings in the reply
	work   int // of all matches, in the unit of Pattern.work
	from   resp.Mark

	namesOnly bool // the option NOVALUES of HSCAN, or NOSCORES of ZSCAN
}

// matches reports whether the reply contains an element.
func (e *elementScan) matches(name []byte) bool {
	e.work += glob.Work(&e.globs, name)
	return e.globs.Match(name)
}

// beginScan reads the arguments and opens the container. If there is nothing to scan, it appends the whole reply and
// returns false.
func (s *Space) beginScan(c *Call, kind Kind) (v types.Container, e elementScan, ok bool) {
	e = elementScan{count: scanCount, globs: glob.All(), from: c.Reply.Mark()}
	if e.cursor, ok = parseCursor(c.Args[2]); !ok {
		c.Reply.Error(errCursor)
		return v, e, false
	}
	if v, ok = s.openRead(c, &c.Keys[0], kind); !ok {
		return v, e, false
	}
	if v.Len() == 0 { // Redis does not look at the options then
		e.finish(c, 0)
		return v, e, false
	}
	for args := c.Args[3:]; len(args) > 0; args = args[2:] {
		for len(args) > 0 && !c.Below(4) && isNamesOnly(args[0]) {
			if !e.omitValues(c, kind, args[0]) {
				return v, e, false
			}
			args = args[1:]
		}
		if len(args) == 0 {
			break
		}
		switch {
		case len(args) > 1 && Is(args[0], "match"):
			e.globs = NewPattern(args[1])
		case len(args) > 1 && Is(args[0], "count"):
			n, ok := parseInteger(c, args[1])
			if !ok {
				return v, e, false
			}
			e.count = int(n)
		default:
			e.count = 0
		}
		if e.count < 1 {
			c.Reply.Error(ErrSyntax)
			return v, e, false
		}
	}
	s.widenCompact(c, &v, &e)
	if s.scanSmall(c, &v, &e) || s.takesLong(c, min(e.count, v.Len())) {
		return v, e, false
	}
	return v, e, true
}

func isNamesOnly(option []byte) bool { return Is(option, "novalues") || Is(option, "noscores") }

// omitValues reads the option NOVALUES or NOSCORES. If it belongs to another command, omitValues appends the error to the reply.
func (e *elementScan) omitValues(c *Call, kind Kind, option []byte) (ok bool) {
	switch values := Is(option, "novalues"); {
	case values && kind != KindHash:
		c.Reply.Error("ERR NOVALUES option can only be used in HSCAN")
	case !values && kind != KindSortedSet:
		c.Reply.Error("ERR NOSCORES option can only be used in ZSCAN")
	default:
		e.namesOnly = true
		return true
	}
	return false
}

// elementScanLevel is the OptionLevel of HSCAN and ZSCAN.
func elementScanLevel(args [][]byte) (level int, option string) {
	for at := 3; at < len(args); at += 2 {
		if isNamesOnly(args[at]) {
			return 4, strings.ToUpper(string(args[at]))
		}
	}
	return 0, ""
}

// finish puts the next cursor and the number of strings before the elements in the reply.
func (e *elementScan) finish(c *Call, next uint64) {
	var room [64]byte
	var text [20]byte
	head := resp.AppendBulk(resp.AppendArray(room[:0], 2), strconv.AppendUint(text[:0], next, 10))
	c.Reply.Insert(e.from, resp.AppendArray(head, e.found))
}

// pick has the arguments of HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
type pick struct {
	counted bool // the reply is an array
	count   int  // negative: elements may repeat
	pairs   bool // each element comes with its value or score
}

// parsePick reads the arguments of a command that returns random elements. with is the name of its option, or "" if it has
// none. If the arguments are invalid, parsePick appends the error to the reply.
func parsePick(c *Call, with string) (p pick, ok bool) {
	switch {
	case len(c.Args) == 2:
		return p, true
	case len(c.Args) > 3 && with == "":
		c.Reply.Error(ErrSyntax)
		return p, false
	}
	n, ok := parseInteger(c, c.Args[2])
	p = pick{counted: true, count: int(n), pairs: len(c.Args) == 4 && Is(c.Args[3], with)}
	switch {
	case !ok:
	case n == math.MinInt64:
		c.Reply.Error(errCount)
	case len(c.Args) > 3 && !p.pairs:
		c.Reply.Error(ErrSyntax)
	case p.pairs && (n > math.MaxInt64/2 || n < -math.MaxInt64/2):
		c.Reply.Error(errOutOfRange)
	default:
		return p, true
	}
	return p, false
}

// run replies with random elements of a container of the given size. visit appends n elements from a rank on.
func (p *pick) run(s *Space, c *Call, size int, visit func(rank, n int)) {
	r := draws(c.chance())
	switch {
	case !p.counted && size == 0:
		c.Reply.Null()
		return
	case !p.counted:
		visit(int(r.below(uint64(size))), 1)
		return
	}
	n := p.count
	if n >= 0 {
		n = min(n, size)
	} else if n = -n; size == 0 {
		n = 0
	}
	if s.takesLong(c, n) {
		return
	}
	const part = 1 << 8 // elements
	if p.pairs && c.Reply.Proto != 3 {
		c.Reply.Array(2 * n)
	} else {
		c.Reply.Array(n)
	}
	switch {
	case n == size && p.count >= 0:
		for rank := 0; rank < n; rank += part {
			visit(rank, min(part, n-rank))
			s.pause(c, part)
		}
	case p.count >= 0:
		order := newShuffle(size, &r)
		for range n {
			visit(order.next(), 1)
			s.pause(c, pickWork)
		}
	default:
		var ahead forecast
		for i := 0; i < n && !c.Reply.Over(); i++ {
			if ahead.due(c) && !c.Below(4) {
				expectPicks(c, n-i, size, visit)
			}
			visit(int(r.below(uint64(size))), 1)
			s.pause(c, pickWork)
		}
	}
}

const pickWork = 8 // finding an element by its rank takes as long as reading so many

// run calls scan with a cursor and a number of elements until the call has enough. scan returns the next cursor.
func (e *elementScan) run(s *Space, c *Call, scan func(cursor uint64, n int) (next uint64)) {
	const part = 1 << 9
	next := scan(e.cursor, min(e.count, part))
	for left := e.count - part; left > 0 && next != 0; left -= part {
		s.pause(c, 2*part)
		next = scan(next, min(left, part))
	}
	s.examined(c, e.work*matchWork)
	e.finish(c, next)
}

// shuffle returns the numbers below a size in a random order, each once. It needs no memory for them: the order is a
// Feistel network with four rounds, applied to a counter. The network permutes the numbers of 2 x half bits, and results
// that are too large are skipped.
type shuffle struct {
	size, i uint64
	half    int
	keys    [4]uint64
}

func newShuffle(size int, r *draws) *shuffle {
	o := &shuffle{size: uint64(size), half: max(1, (bits.Len(uint(size-1))+1)/2)}
	for i := range o.keys {
		o.keys[i] = r.next()
	}
	return o
}

// next returns the next number. It must not be called more often than there are numbers.
func (o *shuffle) next() int {
	mask := uint64(1)<<o.half - 1
	for {
		left, right := o.i>>o.half, o.i&mask
		o.i++
		for _, key := range o.keys {
			r := draws(key ^ right)
			left, right = right, left^r.next()&mask
		}
		if n := left<<o.half | right; n < o.size {
			return int(n)
		}
	}
}
