package array

import (
	"bytes"
	"math"
	"slices"

	"duva/cache/internal/longdouble"
	"duva/cache/module"
	"duva/resp"
)

type operation int

const (
	sum operation = iota
	minimum
	maximum
	and
	or
	xor
	match
	used
)

var operationNames = []string{"sum", "min", "max", "and", "or", "xor", "match", "used"}

// Op implements AROP key start end operation [value].
func Op(c *module.MapCall) {
	s, ok := spanArguments(c)
	op := operation(slices.IndexFunc(operationNames, func(name string) bool { return module.Is(c.Args[4], name) }))
	q := aggregation{span: s, op: op}
	switch {
	case !ok:
		return
	case op < 0:
		c.Reply.Error("ERR unknown operation; use SUM, MIN, MAX, AND, OR, XOR, MATCH or USED")
		return
	case op == match && len(c.Args) != 6:
		c.Reply.Error("ERR MATCH requires a value argument")
		return
	case op == match:
		q.wanted = bytes.Clone(c.Args[5])
	case len(c.Args) != 5:
		c.WrongArity("arop")
		return
	}
	if v, ok := c.Open(0, Type); ok {
		h := parseHead(v.Head())
		run(c, v, h.work(s.size()), q)
	}
}

// aggregation is the query of AROP.
type aggregation struct {
	span   span
	op     operation
	wanted []byte // for match

	// The result is whole for as long as that is exact, which is much faster.
	seen    bool
	inexact bool
	whole   int64
	real    longdouble.Number
}

func (q aggregation) read(s module.Scan) {
	if q.op == used {
		s.Reply.Int(int64(q.span.count(s.Map, s.Pause, math.MaxUint64)))
		return
	}
	wanted, wantsInteger := resp.ParseInt(q.wanted)
	q.span.chunks(s.Map, s.Pause, func(base uint64, c chunk, slots slots) (slots, int, bool) {
		if c.width() > 0 && q.op != match && q.addIntegers(c, slots) {
			return 0, 2, true
		}
		return c.elements(s.Map, base, slots, q.span.back, func(_ uint64, e element) (int, bool) {
			if q.op != match {
				return q.add(&e), true
			}
			if e.form == integer && wantsInteger && e.number == wanted || e.form != integer && bytes.Equal(e.text, q.wanted) {
				q.whole++
			}
			return 1, true
		})
	})
	q.reply(s.Reply)
}

// exactSum bounds the sums to which a chunk of integers of up to 7 bytes can be added without overflow.
const exactSum = 1 << 62

// addIntegers is a fast path for adding consecutive elements of a chunk of integers. It reports whether it applies.
func (q *aggregation) addIntegers(c chunk, wanted slots) bool {
	if q.inexact || q.op == sum && (c.width() == 8 || q.whole > exactSum || q.whole < -exactSum) {
		return false
	}
	i := c.slots().before(wanted.lowest())
	end, result := i+wanted.count(), q.whole
	if !q.seen {
		result, q.seen = c.integer(i), true
		i++
	}
	if q.op == sum {
		result += c.sum(i, end)
		i = end
	}
	for ; i < end; i++ {
		result = q.op.combine(result, c.integer(i))
	}
	q.whole = result
	return true
}

// combine applies an operation on numbers. A sum may overflow.
func (op operation) combine(a, b int64) int64 {
	switch op {
	case sum:
		return a + b
	case minimum:
		return min(a, b)
	case maximum:
		return max(a, b)
	case and:
		return a & b
	case or:
		return a | b
	}
	return a ^ b
}

// add adds an element if it is a number, and returns the work that took.
func (q *aggregation) add(e *element) (work int) {
	n, isInteger := e.asInteger()
	if isInteger && !q.inexact && (q.op != sum || (q.whole+n < q.whole) == (n < 0)) {
		q.addWhole(n)
		return 1
	}
	x, ok := longdouble.FromInt(n), true
	if work = 1; !isInteger {
		x, ok, work = parseNumber(e.text)
	}
	switch {
	case !ok:
	case q.op >= and:
		if n, ok := x.Int(); ok {
			q.addWhole(n)
		}
	default:
		q.addReal(x)
	}
	return work
}

func (q *aggregation) addWhole(n int64) {
	if q.seen {
		n = q.op.combine(q.whole, n)
	}
	q.whole, q.seen = n, true
}

func (q *aggregation) addReal(x longdouble.Number) {
	if !q.inexact {
		q.real, q.inexact = longdouble.FromInt(q.whole), true
	}
	switch {
	case !q.seen, q.op == minimum && x.Less(q.real), q.op == maximum && q.real.Less(x):
		q.real, q.seen = x, true
	case q.op == sum:
		q.real = q.real.Add(x)
	}
}

func (q *aggregation) reply(r *resp.Reply) {
	switch {
	case !q.seen && q.op != match:
		r.Null()
	case q.op >= and:
		r.Int(q.whole)
	case q.inexact:
		r.BulkString(q.real.String())
	case -1e17 < q.whole && q.whole < 1e17:
		r.BulkInt(q.whole)
	default:
		r.BulkString(longdouble.FromInt(q.whole).String())
	}
}
