package array

import "duva/cache/module"

// Set implements ARSET key index value [value ...].
func Set(c *module.MapCall) {
	first, ok := index(c, c.Args[2])
	texts := c.Args[3:]
	if !ok {
		return
	}
	if !fits(first, len(texts)) {
		c.Reply.Error("ERR array index overflow")
		return
	}
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) {
		return
	}
	if len(texts) == 1 {
		if added, ok := setInPlace(c, v, first, texts[0]); ok {
			v.Event(module.ArrayEvent, "arset")
			c.Reply.Int(added)
			return
		}
	}
	e := edit(c, v)
	before := e.count
	e.setRun(first, texts)
	e.close(v, "arset")
	c.Reply.Int(int64(e.count - before))
}

// MSet implements ARMSET key index value [index value ...].
func MSet(c *module.MapCall) {
	if len(c.Args)%2 != 0 {
		c.WrongArity("armset")
		return
	}
	if !validIndexes(c, 2) {
		return
	}
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) {
		return
	}
	e := edit(c, v)
	before := e.count
	for pairs := c.Args[2:]; len(pairs) > 0; pairs = pairs[2:] {
		e.set(validIndex(pairs[0]), pairs[1])
	}
	e.close(v, "armset")
	c.Reply.Int(int64(e.count - before))
}

// Del implements ARDEL key index [index ...].
func Del(c *module.MapCall) { deleteSpans(c, 1, "ardel") }

// DelRange implements ARDELRANGE key start end [start end ...].
func DelRange(c *module.MapCall) {
	if len(c.Args)%2 != 0 {
		c.WrongArity("ardelrange")
		return
	}
	deleteSpans(c, 2, "ardelrange")
}

// deleteSpans removes the spans after the key, each of which takes step arguments.
func deleteSpans(c *module.MapCall, step int, event string) {
	if !validIndexes(c, 1) {
		return
	}
	v, ok := c.Open(0, Type)
	if !ok || takesLong(c) {
		return
	}
	spanAt := func(i int) span { return between(validIndex(c.Args[i]), validIndex(c.Args[i+step-1])) }
	h, first, most := parseHead(v.Head()), 0, uint64(0)
	if len(c.Args) == 3 && deleteInPlace(c, v, validIndex(c.Args[2])) {
		v.Event(module.ArrayEvent, event)
		c.Reply.Int(1)
		return
	}
	for i := 2; i < len(c.Args); i += step {
		s := spanAt(i)
		if most += min(s.size(), h.count); first == 0 && s.occupied(v.Map(), c.Pause) {
			first = i
		}
	}
	if first == 0 { // clients that watch the key must not see a change
		c.Reply.Int(0)
		return
	}
	if min(most, h.count) > longDelete && c.TakesLong() {
		return
	}
	e := edit(c, v)
	for i := first; i < len(c.Args) && e.count > 0; i += step {
		e.delete(spanAt(i))
	}
	e.close(v, event)
	c.Reply.Int(int64(h.count - e.count))
}

// longDelete is the number of elements above which deleting them may take more than a few time slices.
const longDelete = 16 * module.SliceWork
