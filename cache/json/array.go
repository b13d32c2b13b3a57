package json

import (
	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// ArrAppend is JSON.ARRAPPEND.
var ArrAppend = command(func(c *call) error {
	return c.insert("json.arrappend", c.Args[3:], func(length int) int { return length })
})

// ArrInsert is JSON.ARRINSERT.
var ArrInsert = command(func(c *call) error {
	index, err := parseInteger(c.Args[3])
	if err != nil {
		return err
	}
	return c.insert("json.arrinsert", c.Args[4:], func(length int) int { return fromEnd(index, length) })
})

// fromEnd resolves a negative index, which counts from the end. Other indexes are unchanged.
func fromEnd(index, length int) int {
	if index < 0 {
		return index + length
	}
	return index
}

// clampIndex resolves index and clamps it to the array's bounds. It returns 0 for an empty array.
func clampIndex(index, length int) int { return max(0, min(fromEnd(index, length), length-1)) }

// insert inserts values into each array at the path. position returns the insertion index for an array of the given
// length.
func (c *call) insert(event string, values [][]byte, position func(length int) int) (err error) {
	c.input = c.input[:0]
	for _, v := range values {
		if c.input, err = c.w.Compact(append(c.input, ','), v); err != nil {
			return err
		}
		if len(c.input) > jsondoc.MaxBytes {
			return jsondoc.ErrTooLarge
		}
	}
	piece, depth := c.w.Piece(c.input), 1+c.w.Depth(c.input)
	return c.update(c.Args[2], jsondoc.Array, event, func(m jsondoc.Match, v jsondoc.Value) error {
		length := c.w.Len(v)
		index := position(length)
		switch {
		case !m.CanHold(depth):
			return jsondoc.ErrTooDeep
		case index < 0 || index > length:
			return replyError("ERR index out of bounds")
		case index == length:
			index = jsondoc.AtEnd
		}
		r := c.nextUpdate(m)
		if r.isLast() {
			all, err := c.repeated(r, piece, c.input)
			if err != nil {
				return err
			}
			c.w.Insert(c.doc, m, index, all)
		}
		c.Reply.Int(int64(length) + int64(r.done)*int64(len(values)))
		return nil
	})
}

// optionalIntegers parses the optional integer arguments in c.Args[at:]. Each one that is given overwrites its default.
func (c *call) optionalIntegers(at int, defaults ...*int) (err error) {
	args := c.Args[min(at, len(c.Args)):]
	if len(args) > len(defaults) {
		return replyError(module.ErrSyntax)
	}
	for i := 0; i < len(args) && err == nil; i++ {
		*defaults[i], err = parseInteger(args[i])
	}
	return err
}

// ArrPop is JSON.ARRPOP.
var ArrPop = command(func(c *call) error {
	path, index := legacyRoot, -1
	if len(c.Args) > 2 {
		path = c.Args[2]
	}
	if err := c.optionalIntegers(3, &index); err != nil {
		return err
	}
	return c.update(path, jsondoc.Array, "json.arrpop", func(m jsondoc.Match, v jsondoc.Value) error {
		if v.IsEmpty() {
			c.Reply.Null()
			return nil
		}
		r := c.nextUpdate(m)
		left := c.w.Len(v) - (r.to - r.from)
		if left == 0 {
			c.Reply.Null()
			return nil
		}
		at := clampIndex(index, left)
		switch { // repeated pops remove adjacent elements
		case r.done == 1:
			r.from, r.to = at, at+1
		case at < r.from:
			r.from = at
		default:
			at = r.to
			r.to++
		}
		element := c.w.Child(c.doc, m, at)
		c.w.Remove(element)
		c.bulk(element.In(c.doc))
		return nil
	})
})

// ArrTrim is JSON.ARRTRIM.
var ArrTrim = command(func(c *call) error {
	var start, stop int
	if err := c.optionalIntegers(3, &start, &stop); err != nil {
		return err
	}
	return c.update(c.Args[2], jsondoc.Array, "json.arrtrim", func(m jsondoc.Match, v jsondoc.Value) error {
		r, whole := c.nextUpdate(m), c.w.Len(v)
		if r.done == 1 {
			r.to = whole
		}
		length := r.to - r.from
		from, to := clampIndex(start, length), clampIndex(stop, length)+1
		if start >= length || from >= to || length == 0 {
			from, to = length, length
		}
		if r.from, r.to = r.from+from, r.from+to; r.isLast() {
			c.removeElements(m, 0, r.from)
			c.removeElements(m, r.to, whole)
		}
		c.Reply.Int(int64(to - from))
		return nil
	})
})

// removeElements removes the array's elements in the range [from, to).
func (c *call) removeElements(array jsondoc.Match, from, to int) {
	if from < to {
		c.w.RemoveRange(c.w.Child(c.doc, array, from), c.w.Child(c.doc, array, to-1))
	}
}

// ArrIndex is JSON.ARRINDEX.
var ArrIndex = command(func(c *call) error {
	var start, stop int
	if err := c.optionalIntegers(4, &start, &stop); err != nil {
		return err
	}
	wanted, err := c.parseValue(c.Args[3])
	if err != nil {
		return err
	}
	matches, err := c.locate(c.Args[2])
	if err != nil {
		return err
	}
	if c.doc == nil {
		return c.pathError("does not exist")
	}
	return c.inspect(matches, jsondoc.Array, func(_ jsondoc.Match, v jsondoc.Value) error {
		c.Reply.Int(int64(c.indexOf(v, wanted, start, stop)))
		return c.w.Err()
	})
})

// indexOf returns the index of the first element in [start, stop) that equals wanted, or -1. Negative bounds count from
// the end, start is clamped to the last element, and a stop of 0 means the end of the array.
func (c *call) indexOf(array, wanted jsondoc.Value, start, stop int) int {
	from, to := 0, len(array)
	if start != 0 || stop != 0 {
		length := c.w.Len(array)
		if from = clampIndex(start, length); stop != 0 {
			to = fromEnd(stop, length)
		}
	}
	elements := c.w.Children(array)
	for i := 0; i < to && elements.Next(); i++ {
		if i >= from && c.w.Equal(elements.Value(), wanted) {
			return i
		}
	}
	return -1
}
