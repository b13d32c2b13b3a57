package cache

import (
	"math"
	"math/big"
)

// Commands that increment and decrement numbers.

func runIncr(s *Space, c *Call) { add(s, c, 1) }
func runDecr(s *Space, c *Call) { add(s, c, -1) }

func runIncrBy(s *Space, c *Call) {
	if n, ok := parseInteger(c, c.Args[2]); ok {
		add(s, c, n)
	}
}

func runDecrBy(s *Space, c *Call) {
	n, ok := parseInteger(c, c.Args[2])
	switch {
	case !ok:
	case n == math.MinInt64: // -n would overflow
		c.Reply.Error(errDecrOverflow)
	default:
		add(s, c, -n)
	}
}

// add adds n to the integer of a key and replies with the sum. A missing key counts as 0.
func add(s *Space, c *Call, n int64) {
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok {
		return
	}
	if !it.ok() {
		s.setInteger(c, k, n, 0)
		s.event(c, k, EventString, "incrby")
		c.Reply.Int(n)
		return
	}
	old, ok := it.counter()
	if !ok {
		c.Reply.Error(ErrNotInteger)
		return
	}
	sum := old + n
	if (sum > old) != (n > 0) && n != 0 {
		c.Reply.Error(errOverflow)
		return
	}
	if it.s.meta&metaInt != 0 {
		it.setInteger(sum)
		it.use(c)
		s.changed(c, k)
	} else {
		s.setInteger(c, k, sum, it.deadline())
	}
	s.event(c, k, EventString, "incrby")
	c.Reply.Int(sum)
}

// counter returns the integer in a string, and reports whether it is one. The zero item has 0.
func (it item) counter() (n int64, ok bool) {
	if !it.ok() {
		return 0, true
	}
	if n, ok = it.integer(); ok {
		return n, true
	}
	var tmp [32]byte
	return ParseInt(it.bytes(&tmp)) // APPEND and INCRBYFLOAT store integers as text
}

// runIncrByFloat stores the sum as text even if it is an integer. Redis does the same, and OBJECT ENCODING shows
// it.
func runIncrByFloat(s *Space, c *Call) {
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok {
		return
	}
	old, deadline := new(big.Float), Millis(0)
	if it.ok() {
		var tmp [32]byte
		if old, ok = parseFloat(it.bytes(&tmp)); !ok {
			c.Reply.Error(errNotFloat)
			return
		}
		deadline = it.deadline()
	}
	n, ok := parseFloat(c.Args[2])
	if !ok {
		c.Reply.Error(errNotFloat)
		return
	}
	sum := addFloats(old, n)
	if sum == nil {
		c.Reply.Error(errNotFinite)
		return
	}
	text := appendFloat(nil, sum)
	s.setText(c, k, text, deadline)
	s.event(c, k, EventString, "incrbyfloat")
	c.Reply.Bulk(text)
}
