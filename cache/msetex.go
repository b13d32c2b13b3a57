package cache

import (
	"math"
	"slices"
	"strconv"
)

const (
	errPairCount = "ERR invalid numkeys value"
	errFewPairs  = "ERR wrong number of key-value pairs"
)

func runMSetEX(s *Space, c *Call) {
	n, ok := ParseInt(c.Args[1])
	switch {
	case !ok || n < 1 || n > math.MaxInt32:
		c.Reply.Error(errPairCount)
		return
	case n > int64(len(c.Args)-2)/2:
		c.Reply.Error(errFewPairs)
		return
	}
	var o stringOptions
	if !o.parse(c.Args[2+2*n:], takesNXAndXX) {
		c.Reply.Error(ErrSyntax)
		return
	}
	deadline, ok := o.deadline(c)
	if !ok {
		return
	}
	for i := 0; (o.nx || o.xx) && i < len(c.Keys); i++ {
		s.reach(c, i)
		if _, found := s.find(c, &c.Keys[i]); found == o.nx {
			c.Reply.Int(0)
			return
		}
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		s.reach(c, i)
		if o.keep {
			deadline = 0
			if it, found := s.find(c, k); found {
				deadline = it.deadline()
			}
		}
		if !s.putString(c, k, c.Args[3+2*i], deadline) {
			continue
		}
		if o.expire != nil {
			s.event(c, k, EventGeneric, "expire")
		}
		s.event(c, k, EventString, "set")
	}
	c.Reply.Int(1)
}

// hasSetOptions reports whether the options of SET follow the keys and their new strings.
func (c *Command) hasSetOptions() bool { return c.Has(setsStrings) && c.Has(TakesLifetime) }

// SetOptions returns the options of SET or MSETEX, and nil for other commands.
func (c *Call) SetOptions() [][]byte {
	switch {
	case !c.Cmd.hasSetOptions():
		return nil
	case c.Cmd.CountAt == 0:
		return c.Args[3:]
	}
	return c.Args[min(len(c.Args), c.Cmd.KeyAt(c.Args, len(c.Keys))):]
}

// Separable reports whether a call does the same for each of its keys, whatever the other keys hold. Calls for some of the keys
// then have the same effect together, although not at one instant: see Command.Part.
func (c *Command) Separable(args [][]byte) bool {
	facts := c.facts()
	if facts.hasSetOptions() && facts.Has(PerKey) {
		n, valid := c.CountKeys(args)
		return valid && !readsOld(args[2+2*n:])
	}
	return facts.Has(PerKey) && (len(args)-1)%c.KeyStep == 0
}

// Part returns the arguments of a Separable call for the keys with these numbers.
func (c *Command) Part(args [][]byte, keys []int) [][]byte {
	var own [][]byte
	for _, i := range keys {
		own = append(own, args[c.KeyAt(args, i):][:c.KeyStep]...)
	}
	if c.CountAt == 0 {
		return slices.Concat(args[:1], own)
	}
	n, _ := c.CountKeys(args)
	count := strconv.AppendInt(nil, int64(len(keys)), 10)
	return slices.Concat(args[:c.CountAt], [][]byte{count}, own, args[c.KeyAt(args, n):])
}
