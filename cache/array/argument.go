package array

import (
	"bytes"
	"math"
	"math/bits"
	"strconv"

	"duva/cache/module"
	"duva/resp"
)

const errIndex = "ERR invalid array index"

// parseUnsigned accepts what Redis does, which includes leading blanks, zeros and a sign.
func parseUnsigned(arg []byte) (n uint64, ok bool) {
	if signed, ok := resp.ParseInt(arg); ok {
		return uint64(signed), signed >= 0
	}
	digits, negative := bytes.CutPrefix(bytes.TrimLeft(arg, " \t\n\v\f\r"), []byte("-"))
	if !negative {
		digits = bytes.TrimPrefix(digits, []byte("+"))
	}
	n, err := strconv.ParseUint(string(digits), 10, 64)
	return n, err == nil && (n == 0 || !negative)
}

// MostlyLong reports whether the elements of an array are long on average. It accepts the head of any other map, too.
func MostlyLong(stored []byte) bool {
	h := parseHead(stored)
	return h.longBytes/maxShort > h.count
}

// EntryKey returns the key of the entry that holds the element at an index, so that it can be prefetched. isLong is a
// guess at the element's form. It returns false if arg is not a number.
func EntryKey(arg []byte, isLong bool) (k uint64, ok bool) {
	n, ok := parseUnsigned(arg)
	if k = chunkKey(n); isLong {
		k, _ = longKey(n)
	}
	return k, ok
}

// index parses an index. If it is invalid, index appends an error to the reply.
func index(c *module.MapCall, arg []byte) (n uint64, ok bool) {
	if n, ok = parseUnsigned(arg); !ok || n > maxIndex {
		c.Reply.Error(errIndex)
		return 0, false
	}
	return n, true
}

// validIndexes is like index for every step-th argument after the key.
func validIndexes(c *module.MapCall, step int) bool {
	for i := 2; i < len(c.Args); i += step {
		if _, ok := index(c, c.Args[i]); !ok {
			return false
		}
	}
	return true
}

// validIndex parses an argument that validIndexes has accepted.
func validIndex(arg []byte) uint64 {
	n, _ := parseUnsigned(arg)
	return n
}

// spanArguments parses the two arguments after the key, like index.
func spanArguments(c *module.MapCall) (s span, ok bool) {
	start, ok := index(c, c.Args[2])
	if !ok {
		return s, false
	}
	end, ok := index(c, c.Args[3])
	return between(start, end), ok
}

// limitArgument parses the value of LIMIT, like index.
func limitArgument(c *module.MapCall, arg []byte) (limit uint64, ok bool) {
	n, ok := c.Integer(arg)
	if ok && n <= 0 {
		c.Reply.Error("ERR LIMIT must be positive")
	}
	return uint64(n), ok && n > 0
}

// fits reports whether n elements fit from an index on.
func fits(first uint64, n int) bool {
	_, carry := bits.Add64(first, uint64(n), 0)
	return carry == 0
}

// manyArguments is the number of arguments above which a command runs in time slices.
const manyArguments = 4_000

// takesLong reports whether the command must return, to run again in time slices.
func takesLong(c *module.MapCall) bool { return len(c.Args) > manyArguments && c.TakesLong() }

// replyUnsigned appends a number that may not fit in an integer reply.
func replyUnsigned(r *resp.Reply, n uint64) {
	if n <= math.MaxInt64 {
		r.Int(int64(n))
	} else {
		r.BigNumber(strconv.FormatUint(n, 10))
	}
}

// reply appends an element that has its content.
func (e *element) reply(r *resp.Reply) {
	switch e.form {
	case hole:
		r.Null()
	case integer:
		r.BulkInt(e.number)
	default:
		r.Bulk(e.text)
	}
}
