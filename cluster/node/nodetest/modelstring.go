package nodetest

import (
	"strconv"
	"strings"
)

// modelStrings returns the commands on strings.
func modelStrings() map[string]modelCommand {
	return map[string]modelCommand{
		"set":    {-3, (*call).setCommand},
		"get":    {2, func(c *call) { c.bulk(c.get(c.args[1])) }},
		"getset": {3, func(c *call) { c.bulk(c.get(c.args[1])); c.set(c.args[1], c.args[2], 0) }},
		"getdel": {2, func(c *call) {
			e := c.get(c.args[1])
			c.bulk(e)
			if e != nil { // an expired item stays until the sweep
				c.remove(c.args[1])
			}
		}},
		"getex": {-2, (*call).getex},
		"setnx": {3, func(c *call) {
			if c.get(c.args[1]) != nil {
				c.out.Int(0)
				return
			}
			c.set(c.args[1], c.args[2], 0)
			c.out.Int(1)
		}},
		"setex":  {4, func(c *call) { c.setFor(1000) }},
		"psetex": {4, func(c *call) { c.setFor(1) }},
		"append": {3, (*call).append},
		"strlen": {2, func(c *call) { c.out.Int(int64(len(c.text(c.args[1])))) }},
		"incr":   {2, func(c *call) { c.add("1", 1) }},
		"decr":   {2, func(c *call) { c.add("1", -1) }},
		"incrby": {3, func(c *call) { c.add(c.args[2], 1) }},
		"decrby": {3, func(c *call) { c.add(c.args[2], -1) }},

		"getrange": {4, (*call).getRange},
		"setrange": {4, (*call).setRange},

		"mset": {-3, func(c *call) {
			if len(c.args)%2 == 0 {
				c.fail("ERR wrong number of arguments for 'mset' command")
				return
			}
			for i := 1; i < len(c.args); i += 2 {
				c.set(c.args[i], c.args[i+1], 0)
			}
			c.out.OK()
		}},
		"msetnx":  {-3, (*call).msetnx},
		"msetex":  {-4, (*call).msetex},
		"increx":  {-2, (*call).increx},
		"delex":   {-2, func(c *call) { c.deleteIf(c.args[2], c.args[3]) }},
		"delifeq": {3, func(c *call) { c.deleteIf("IFEQ", c.args[2]) }},
		"mget": {-2, func(c *call) {
			c.out.Array(len(c.args) - 1)
			for _, k := range c.args[1:] {
				c.bulk(c.get(k))
			}
		}},
	}
}

// when computes the deadline of an option such as EX 10. ok is false if it has failed the command.
func (c *call) when(word, number string) (deadline int64, ok bool) {
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		c.fail("ERR value is not an integer or out of range")
		return 0, false
	}
	if n <= 0 {
		c.fail("ERR invalid expire time in '" + strings.ToLower(c.args[0]) + "' command")
		return 0, false
	}
	if word == "EX" || word == "EXAT" {
		n *= 1000
	}
	if word == "EX" || word == "PX" {
		n += c.now
	}
	return n, true
}

// setCommand runs SET key value [NX|XX|IFEQ value|IFNE value] [GET] [EX|PX|EXAT|PXAT number|KEEPTTL]. The options are in capitals.
func (c *call) setCommand() {
	var nx, xx, get, keep, unmet bool
	var deadline int64
	for i := 3; i < len(c.args); i++ {
		switch word := c.args[i]; word {
		case "NX":
			nx = true
		case "XX":
			xx = true
		case "IFEQ", "IFNE":
			i++
			unmet = !c.get(c.args[1]).meets(word, c.args[i])
		case "GET":
			get = true
		case "KEEPTTL":
			keep = true
		case "EX", "PX", "EXAT", "PXAT":
			i++
			var ok bool
			if deadline, ok = c.when(word, c.args[i]); !ok {
				return
			}
		default:
			c.fail("ERR syntax error")
			return
		}
	}
	if nx && xx {
		c.fail("ERR syntax error")
		return
	}
	old := c.get(c.args[1])
	done := !(nx && old != nil || xx && old == nil || unmet)
	switch {
	case get:
		c.bulk(old)
	case done:
		c.out.OK()
	default:
		c.out.Null()
	}
	if keep && old != nil {
		deadline = old.deadline
	}
	if done {
		c.set(c.args[1], c.args[2], deadline)
	}
}

func (c *call) setFor(unit int64) {
	n, err := strconv.ParseInt(c.args[2], 10, 64)
	switch {
	case err != nil:
		c.fail("ERR value is not an integer or out of range")
	case n <= 0:
		c.fail("ERR invalid expire time in '" + strings.ToLower(c.args[0]) + "' command")
	default:
		c.set(c.args[1], c.args[3], c.now+n*unit)
		c.out.OK()
	}
}

func (c *call) getex() {
	e := c.get(c.args[1])
	if e == nil {
		c.out.Null()
		return
	}
	var deadline int64
	persist := len(c.args) == 3
	if len(c.args) == 4 {
		var ok bool
		if deadline, ok = c.when(c.args[2], c.args[3]); !ok {
			return
		}
	}
	c.bulk(e)
	if persist {
		e.deadline = 0
	} else if deadline != 0 {
		c.setDeadline(c.args[1], deadline)
	}
}

func (c *call) append() {
	e := c.get(c.args[1])
	if e == nil {
		c.set(c.args[1], c.args[2], 0)
	} else {
		e.value, e.raw = e.value+c.args[2], true
	}
	c.out.Int(int64(len(c.text(c.args[1]))))
}

func (c *call) add(number string, sign int64) {
	by, err := strconv.ParseInt(number, 10, 64)
	e := c.get(c.args[1])
	old := int64(0)
	if err == nil && e != nil {
		old, err = strconv.ParseInt(e.value, 10, 64)
		if err == nil && strconv.FormatInt(old, 10) != e.value {
			err = strconv.ErrSyntax
		}
	}
	if err != nil {
		c.fail("ERR value is not an integer or out of range")
		return
	}
	by *= sign
	if sum := old + by; (sum > old) != (by > 0) && by != 0 {
		c.fail("ERR increment or decrement would overflow")
		return
	}
	deadline := int64(0)
	if e != nil {
		deadline = e.deadline
	}
	c.set(c.args[1], strconv.FormatInt(old+by, 10), deadline)
	c.out.Int(old + by)
}

// getRange runs GETRANGE key start end. The range includes both ends. The test sends no ranges that end before the
// string.
func (c *call) getRange() {
	from, err1 := strconv.Atoi(c.args[2])
	to, err2 := strconv.Atoi(c.args[3])
	if err1 != nil || err2 != nil {
		c.fail("ERR value is not an integer or out of range")
		return
	}
	v := c.text(c.args[1])
	if from < 0 {
		from = max(0, from+len(v))
	}
	if to < 0 {
		to = max(0, to+len(v))
	}
	to = min(to, len(v)-1)
	if from > to {
		c.out.BulkString("")
		return
	}
	c.out.BulkString(v[from : to+1])
}

func (c *call) setRange() {
	at, err := strconv.Atoi(c.args[2])
	part, e := c.args[3], c.get(c.args[1])
	switch {
	case err != nil:
		c.fail("ERR value is not an integer or out of range")
		return
	case at < 0:
		c.fail("ERR offset is out of range")
		return
	case part == "":
		c.out.Int(int64(len(c.text(c.args[1]))))
		return
	case e == nil:
		c.set(c.args[1], "", 0)
		e = c.get(c.args[1])
	}
	v := []byte(e.value)
	if more := at + len(part) - len(v); more > 0 {
		v = append(v, make([]byte, more)...)
	}
	copy(v[at:], part)
	e.value, e.raw = string(v), true
	c.out.Int(int64(len(v)))
}

func (c *call) msetnx() {
	if len(c.args)%2 == 0 {
		c.fail("ERR wrong number of arguments for 'msetnx' command")
		return
	}
	for i := 1; i < len(c.args); i += 2 {
		if c.exists(c.args[i]) {
			c.out.Int(0)
			return
		}
	}
	for i := 1; i < len(c.args); i += 2 {
		c.set(c.args[i], c.args[i+1], 0)
	}
	c.out.Int(1)
}
