package nodetest

import (
	"slices"
	"strconv"
)

// This file models the conditional commands, and generates random calls to them. The model assumes that options are
// valid and in uppercase.

// meets reports whether e, which may be nil, satisfies an IFEQ or IFNE condition.
func (e *entry) meets(word, value string) bool {
	return (e != nil && e.value == value) == (word == "IFEQ")
}

// deleteIf deletes the key if it satisfies the condition.
func (c *call) deleteIf(word, value string) {
	if e := c.get(c.args[1]); e == nil || !e.meets(word, value) {
		c.out.Int(0)
		return
	}
	c.remove(c.args[1])
	c.out.Int(1)
}

// msetex runs MSETEX count key value ... [NX|XX] [EX|PX|EXAT|PXAT number|KEEPTTL].
func (c *call) msetex() {
	n, _ := strconv.Atoi(c.args[1])
	pairs, options := c.args[2:2+2*n], c.args[2+2*n:]
	nx, xx, keep := slices.Contains(options, "NX"), slices.Contains(options, "XX"), slices.Contains(options, "KEEPTTL")
	if nx || xx {
		options = options[1:]
	}
	deadline, ok := int64(0), true
	if len(options) == 2 {
		if deadline, ok = c.when(options[0], options[1]); !ok {
			return
		}
	}
	for pair := range slices.Chunk(pairs, 2) {
		if exists := c.exists(pair[0]); nx && exists || xx && !exists {
			c.out.Int(0)
			return
		}
	}
	for pair := range slices.Chunk(pairs, 2) {
		own := deadline
		if e := c.get(pair[0]); keep && e != nil {
			own = e.deadline
		}
		c.set(pair[0], pair[1], own)
	}
	c.out.Int(1)
}

// increx runs INCREX key BYINT number LBOUND number UBOUND number [SATURATE]
// [EX|PX|EXAT|PXAT number [ENX]|PERSIST]. It only supports small numbers.
func (c *call) increx() {
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(c.args[i], 10, 64)
		return n
	}
	by, low, high, options := number(3), number(5), number(7), c.args[8:]
	saturates := slices.Contains(options, "SATURATE")
	if saturates {
		options = options[1:]
	}
	renewed, ok := int64(0), true
	if len(options) >= 2 {
		if renewed, ok = c.when(options[0], options[1]); !ok {
			return
		}
	}
	var old, deadline int64
	if e := c.get(c.args[1]); e != nil {
		old, _ = strconv.ParseInt(e.value, 10, 64)
		if deadline = e.deadline; strconv.FormatInt(old, 10) != e.value {
			c.fail("ERR value is not an integer or out of range")
			return
		}
	}
	near := min(max(old, -1<<40), 1<<40) // clamped to avoid overflow; the sum still crosses the same bound
	sum := min(max(near+by, low), high)
	switch {
	case sum != near+by && !saturates:
		sum = old
	case (sum-old > 0) != (sum > old):
		c.fail("ERR applied increment would overflow")
		return
	case len(options) == 0, slices.Contains(options, "ENX") && deadline != 0:
		c.set(c.args[1], strconv.FormatInt(sum, 10), deadline)
	default:
		c.set(c.args[1], strconv.FormatInt(sum, 10), renewed)
	}
	c.out.Array(2)
	c.out.Int(sum)
	c.out.Int(sum - old)
}

// drawConditional returns a random conditional command. It uses only a few values, so that conditions often hold.
func (p *Private) drawConditional() []string {
	value := func() string { return pick(p.w, "1", "2", "one") }
	var args []string
	switch p.w.Rand.IntN(8) {
	case 0:
		return []string{"DELIFEQ", p.key(), value()}
	case 1:
		return []string{"DELEX", p.key(), pick(p.w, "IFEQ", "IFNE"), value()}
	case 2, 3:
		args = []string{"SET", p.key(), value(), pick(p.w, "IFEQ", "IFNE"), value()}
	case 4, 5:
		args = append([]string{"MSETEX", "2", p.key(), value(), p.key(), p.value()},
			pick(p.w, nil, []string{"NX"}, []string{"XX"})...)
	default:
		args = []string{"INCREX", p.key(), "BYINT", p.number(p.w.Rand.Int64N(7) - 3), "LBOUND", "-2", "UBOUND", "2"}
		args = append(args, pick(p.w, nil, []string{"SATURATE"})...)
		word, number := p.deadline()
		return append(args,
			pick(p.w, nil, []string{"PERSIST"}, []string{word, number}, []string{word, number, "ENX"})...)
	}
	word, number := p.deadline()
	return append(args, pick(p.w, nil, []string{"KEEPTTL"}, []string{word, number})...)
}
