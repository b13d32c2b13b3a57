package nodetest

import (
	"slices"
	"strconv"

	"duva/persist/rdb"
)

// modelKeys returns the commands on keys of any type.
func modelKeys() map[string]modelCommand {
	return map[string]modelCommand{
		"del":    {-2, func(c *call) { c.countKeys(c.remove) }},
		"unlink": {-2, func(c *call) { c.countKeys(c.remove) }},
		"exists": {-2, func(c *call) { c.countKeys(c.exists) }},
		"touch":  {-2, func(c *call) { c.countKeys(c.exists) }},
		"type": {2, func(c *call) {
			if c.exists(c.args[1]) {
				c.out.Simple("string")
			} else {
				c.out.Simple("none")
			}
		}},
		"object":          {-2, nil},
		"object|encoding": {3, (*call).encoding},
		"rename":          {3, (*call).rename},
		"renamenx":        {3, (*call).renamenx},
		"copy":            {-3, (*call).copy},
		"move":            {3, (*call).move},
		"dump": {2, func(c *call) {
			if e := c.get(c.args[1]); e != nil {
				c.out.Bulk(payload(e.value))
			} else {
				c.out.Null()
			}
		}},
		"restore": {-4, (*call).restore},

		"expire":      {-3, func(c *call) { c.expire(1000, c.now) }},
		"pexpire":     {-3, func(c *call) { c.expire(1, c.now) }},
		"expireat":    {-3, func(c *call) { c.expire(1000, 0) }},
		"pexpireat":   {-3, func(c *call) { c.expire(1, 0) }},
		"ttl":         {2, func(c *call) { c.deadline(func(d int64) int64 { return (d - c.now + 500) / 1000 }) }},
		"pttl":        {2, func(c *call) { c.deadline(func(d int64) int64 { return d - c.now }) }},
		"expiretime":  {2, func(c *call) { c.deadline(func(d int64) int64 { return (d + 500) / 1000 }) }},
		"pexpiretime": {2, func(c *call) { c.deadline(func(d int64) int64 { return d }) }},
		"persist": {2, func(c *call) {
			e := c.get(c.args[1])
			if e == nil || e.deadline == 0 {
				c.out.Int(0)
				return
			}
			e.deadline = 0
			c.out.Int(1)
		}},
	}
}

func (c *call) encoding() {
	e := c.get(c.args[2])
	if e == nil {
		c.out.Null()
		return
	}
	n, err := strconv.ParseInt(e.value, 10, 64)
	switch {
	case !e.raw && err == nil && strconv.FormatInt(n, 10) == e.value:
		c.out.BulkString("int")
	case e.raw || len(c.args[2])+len(e.value) > 41:
		c.out.BulkString("raw")
	default:
		c.out.BulkString("embstr")
	}
}

// transfer copies an item with its deadline.
func (c *call) transfer(from *entry, db int, key string) {
	c.put(db, key, entry{value: from.value, deadline: from.deadline, raw: from.raw})
}

func (c *call) rename() {
	e := c.get(c.args[1])
	if e == nil {
		c.fail("ERR no such key")
		return
	}
	if c.args[1] != c.args[2] {
		c.transfer(e, c.db, c.args[2])
		c.remove(c.args[1])
	}
	c.out.OK()
}

func (c *call) renamenx() {
	e := c.get(c.args[1])
	switch {
	case e == nil:
		c.fail("ERR no such key")
	case c.exists(c.args[2]):
		c.out.Int(0)
	default:
		c.transfer(e, c.db, c.args[2])
		c.remove(c.args[1])
		c.out.Int(1)
	}
}

// copy runs COPY from to [DB n] [REPLACE].
func (c *call) copy() {
	db, replace := c.db, false
	for i := 3; i < len(c.args); i++ {
		if c.args[i] == "REPLACE" {
			replace = true
			continue
		}
		i++
		var ok bool
		if db, ok = c.database(c.args[i]); !ok {
			return
		}
	}
	e := c.get(c.args[1])
	switch {
	case db == c.db && c.args[1] == c.args[2]:
		c.fail("ERR source and destination objects are the same")
	case e == nil, c.getIn(db, c.args[2]) != nil && !replace:
		c.out.Int(0)
	default:
		c.transfer(e, db, c.args[2])
		c.out.Int(1)
	}
}

func (c *call) move() {
	db, ok := c.database(c.args[2])
	if !ok {
		return
	}
	e := c.get(c.args[1])
	switch {
	case db == c.db:
		c.fail("ERR source and destination objects are the same")
	case e == nil || c.getIn(db, c.args[1]) != nil:
		c.out.Int(0)
	default:
		c.transfer(e, db, c.args[1])
		c.remove(c.args[1])
		c.out.Int(1)
	}
}

// payload returns the reply to DUMP.
func payload(value string) []byte {
	enc := rdb.Encoder{Compress: true}
	return enc.AppendPayload(nil, []byte(value))
}

// restore runs RESTORE key ttl payload [REPLACE] [ABSTTL].
func (c *call) restore() {
	options := c.args[4:]
	if c.exists(c.args[1]) && !slices.Contains(options, "REPLACE") {
		c.fail("BUSYKEY Target key name already exists.")
		return
	}
	deadline, err := strconv.ParseInt(c.args[2], 10, 64)
	if err != nil {
		c.fail("ERR value is not an integer or out of range")
		return
	}
	if deadline < 0 {
		c.fail("ERR Invalid TTL value, must be >= 0")
		return
	}
	if deadline > 0 && !slices.Contains(options, "ABSTTL") {
		deadline += c.now
	}
	value, err := rdb.ParsePayload([]byte(c.args[3]), 1<<20)
	if err != nil {
		c.fail("ERR " + err.Error())
		return
	}
	c.set(c.args[1], string(value), deadline)
	c.out.OK()
}

// expire runs EXPIRE key number [NX|XX|GT|LT], with one option at most.
func (c *call) expire(unit, base int64) {
	n, err := strconv.ParseInt(c.args[2], 10, 64)
	if err != nil {
		c.fail("ERR value is not an integer or out of range")
		return
	}
	deadline, e := n*unit+base, c.get(c.args[1])
	allowed := e != nil
	if allowed && len(c.args) == 4 {
		switch old := e.deadline; c.args[3] {
		case "NX":
			allowed = old == 0
		case "XX":
			allowed = old != 0
		case "GT":
			allowed = old != 0 && deadline > old
		case "LT":
			allowed = old == 0 || deadline < old
		}
	}
	if !allowed {
		c.out.Int(0)
		return
	}
	c.setDeadline(c.args[1], deadline)
	c.out.Int(1)
}

func (c *call) deadline(show func(int64) int64) {
	switch e := c.get(c.args[1]); {
	case e == nil:
		c.out.Int(-2)
	case e.deadline == 0:
		c.out.Int(-1)
	default:
		c.out.Int(show(e.deadline))
	}
}
