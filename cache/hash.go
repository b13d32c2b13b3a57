package cache

import (
	"math/big"
	"slices"
	"strconv"

	"duva/cache/internal/longdouble"
	"duva/cache/replicacmd"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Hashes.

// hashForm returns the type that keeps the order: fields in the order of their arrival, or by hash.
func hashForm(v *types.Container) rdb.Type {
	if v.Large() {
		return rdb.TypeHash
	}
	return rdb.TypeHashListpack
}

func eachOfHash(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsHash().Each(rank, n, func(field, value []byte) bool {
		e.Text, e.Value = field, value
		return visit(&e)
	})
}

// loadedHashGrown is hashGrown for a hash from a dump. Of a listpack Redis checks only the number of fields.
func loadedHashGrown(limits *Encodings, t rdb.Type, size int, e *rdb.Element) bool {
	if t == rdb.TypeHash {
		return hashGrown(limits, size, e.Text, e.Value)
	}
	return hashGrown(limits, size)
}

func addToHash(v *types.Container, t rdb.Type, e *rdb.Element) bool {
	h := v.AsHash()
	if t == rdb.TypeHash {
		h.ByHash() // it was ordered by hash, even if it has few fields now
	}
	return h.Append(e.Text, e.Value)
}

var hashCommands = slices.Concat(plainHashCommands, fieldCommands)

var plainHashCommands = []Command{
	{Name: "hdel", Syntax: "key field [field ...]", Flags: Write | Fast, Element: 2, KeyAccess: "RW delete", Run: removalFrom(KindHash),
		Traits: Brief, form: replicacmd.FieldExpiry,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N)) for each field", Summary: "Deletes fields of a hash"},
	{Name: "hexists", Syntax: "key field", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO", Run: runHExists,
		Traits: Brief,
		Group:  "hash", Since: "2.0.0", Complexity: "O(log(N))", Summary: "Returns whether a hash has a field"},
	{Name: "hget", Syntax: "key field", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO access", Run: runHGet,
		Traits: GetsField,
		Group:  "hash", Since: "2.0.0", Complexity: "O(log(N))", Summary: "Returns the value of a field"},
	{Name: "hgetall", Syntax: "key", Flags: ReadOnly, KeyAccess: "RO access", Run: runHGetAll,
		Group: "hash", Since: "2.0.0", Complexity: "O(N)", Summary: "Returns all fields of a hash with their values", Tips: "nondeterministic_output_order"},
	{Name: "hincrby", Syntax: "key field increment", Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW access update", Run: runHIncrBy,
		Traits: Brief, private: increments, form: replicacmd.Fields, fate: Kept,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N))", Summary: "Increments the integer value of a field by a number"},
	{Name: "hincrbyfloat", Syntax: "key field increment:double", Traits: Brief, form: replicacmd.Fields, cost: floatCost,
		fate: Kept, Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW access update", Run: runHIncrByFloat,
		Group: "hash", Since: "2.6.0", Complexity: "O(log(N))", Summary: "Increments the numeric value of a field by a floating point number"},
	{Name: "hkeys", Syntax: "key", Flags: ReadOnly, KeyAccess: "RO access", Run: runHKeys,
		Group: "hash", Since: "2.0.0", Complexity: "O(N)", Summary: "Returns all fields of a hash", Tips: "nondeterministic_output_order"},
	{Name: "hlen", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: runHLen, Traits: Brief,
		Group: "hash", Since: "2.0.0", Complexity: "O(1)", Summary: "Returns the number of fields in a hash"},
	{Name: "hmget", Syntax: "key field [field ...]", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO access", Run: runHMGet, cost: argumentsCost,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N)) for each field", Summary: "Returns the values of several fields"},
	{Name: "hmset", Syntax: "key field value [field value ...]", Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW update", Run: runHMSet,
		Traits: Brief, private: borrows, form: replicacmd.Itself, cost: argumentsCost, event: "hset", fate: Kept,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N)) for each field", Summary: "Sets the values of several fields",
		ReplacedBy: "`HSET` with multiple field-value pairs", DeprecatedSince: "4.0.0"},
	{Name: "hrandfield", Syntax: "key [count [WITHVALUES]]", Flags: ReadOnly, KeyAccess: "RO access", Run: runHRandField,
		Group: "hash", Since: "6.2.0", Complexity: "O(log(N)) for each field", Summary: "Returns random fields of a hash, each once, or with a negative count perhaps more often",
		Tips: "nondeterministic_output"},
	{Name: "hscan", Syntax: "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", Flags: ReadOnly, KeyAccess: "RO access", OptionLevel: elementScanLevel, Run: runHScan,
		Group: "hash", Since: "2.8.0", Complexity: "O(1) for every call, O(N) for a complete iteration", Summary: "Iterates over the fields of a hash and their values",
		Tips: "nondeterministic_output"},
	{Name: "hset", Syntax: "key field value [field value ...]", Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW update", Run: runHSet,
		Traits: Brief, private: loadsDump | borrows, form: replicacmd.Itself, cost: argumentsCost, fate: Kept,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N)) for each field", Summary: "Sets the values of fields and returns how many of them are new"},
	{Name: "hsetnx", Syntax: "key field value", Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW insert", Run: runHSetNX,
		Traits: Brief, private: borrows, form: replicacmd.Fields, event: "hset", fate: Kept,
		Group: "hash", Since: "2.0.0", Complexity: "O(log(N))", Summary: "Sets the value of a field if the hash does not have it"},
	{Name: "hstrlen", Syntax: "key field", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO", Run: runHStrLen,
		Group: "hash", Since: "3.2.0", Complexity: "O(log(N))", Summary: "Returns the length of the value of a field"},
	{Name: "hvals", Syntax: "key", Flags: ReadOnly, KeyAccess: "RO access", Run: runHVals,
		Group: "hash", Since: "2.0.0", Complexity: "O(N)", Summary: "Returns the values of all fields of a hash", Tips: "nondeterministic_output_order"},
}

// hashGrown reports whether Redis would keep a hash of this size with these fields and values in a hash table.
func hashGrown(e *Encodings, size int, elements ...[]byte) bool {
	return size > e.HashFields || slices.ContainsFunc(elements, func(b []byte) bool { return len(b) > e.HashBytes })
}

func runHSet(s *Space, c *Call) {
	if added, ok := setFields(s, c); ok {
		c.Reply.Int(int64(added))
	}
}

func runHMSet(s *Space, c *Call) {
	if _, ok := setFields(s, c); ok {
		c.Reply.OK()
	}
}

// setFields sets all fields of HSET or HMSET and returns the number of new ones. If it cannot, it appends the error to
// the reply.
func setFields(s *Space, c *Call) (added int, ok bool) {
	fields := c.Args[2:]
	if len(fields)%2 != 0 {
		AppendWrongArity(c.Reply, c.Cmd)
		return 0, false
	}
	k := &c.Keys[0]
	var o opened
	if !s.openMany(c, k, KindHash, &o) {
		return 0, false
	}
	if s.needsEditor(k, &o) {
		e := s.editor(c, &o)
		added = e.setAll(fields)
		e.close()
		return added, true
	}
	h := o.AsHash()
	for left := fields; len(left) > 0; {
		some := c.part(left)
		added += h.SetAll(some)
		h.Rest(fillWork * len(some) / 2)
		left = left[len(some):]
	}
	o.grown = o.grown || hashGrown(s.encodings(k), h.Len(), fields...)
	s.closeMany(c, k, &o, len(fields)/2)
	return added, true
}

func runHSetNX(s *Space, c *Call) {
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindHash, &o) {
		return
	}
	if _, _, taken := measureField(&o.Container, c.Args[2], c.Now); taken {
		c.Reply.Int(0)
		return
	}
	s.setField(c, &o, c.Args[3], 0)
	c.Reply.Int(1)
}

// deleteFields completes HDEL for a hash that needs an editor.
func (s *Space) deleteFields(c *Call, o *opened) {
	e := s.editor(c, o)
	deleted := e.deleteAll(c.Args[2:])
	e.close()
	c.Reply.Int(int64(deleted))
}

func runHLen(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindHash); ok {
		c.Reply.Int(int64(countFields(&v, c.Now)))
	}
}

func runHGet(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindHash); ok {
		appendField(c, &v, c.Args[2])
	}
}

// appendField appends the value of a field to the reply, or nil if there is no such field.
func appendField(c *Call, v *types.Container, field []byte) {
	if value, _, ok := getField(v, field, c.Now); ok {
		c.Reply.Bulk(value)
	} else {
		c.Reply.Null()
	}
}

func runHMGet(s *Space, c *Call) {
	v, ok := s.openRead(c, &c.Keys[0], KindHash)
	if !ok || v.Len() > 0 && s.takesMany(c) {
		return
	}
	c.Reply.Array(len(c.Args) - 2)
	var ahead forecast
	for i, field := range c.Args[2:] {
		if ahead.due(c) {
			c.Reply.Expect(copiedFields(&v, c.Args[2+i:], c.Now, func(work int) { s.pause(c, work) }))
		}
		appendField(c, &v, field)
		s.pause(c, findWork)
	}
}

func runHStrLen(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindHash); ok {
		length, _, _ := measureField(&v, c.Args[2], c.Now)
		c.Reply.Int(int64(length))
	}
}

func runHExists(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindHash); ok {
		_, _, found := measureField(&v, c.Args[2], c.Now)
		c.Reply.Int(oneIf(found))
	}
}

func runHKeys(s *Space, c *Call)   { onlyFields.reply(s, c) }
func runHVals(s *Space, c *Call)   { onlyValues.reply(s, c) }
func runHGetAll(s *Space, c *Call) { fieldsAndValues.reply(s, c) }

// hashPart says which parts of a hash a reply has.
type hashPart uint8

const (
	fieldsAndValues hashPart = iota
	onlyFields
	onlyValues
)

func (p hashPart) reply(s *Space, c *Call) {
	v, ok := s.openRead(c, &c.Keys[0], KindHash)
	if !ok {
		return
	}
	if v.Expiring() {
		p.replyLiving(s, c, &v)
		return
	}
	n := v.Len()
	p.header(c.Reply, n)
	if done := p.encode(c.Reply, &v, 0, n, c.mostOf(&v)); done < n {
		s.remain(c, &c.Keys[0], &v, done, n-done, 1, p.encode)
	}
}

// header begins a reply about n fields.
func (p hashPart) header(r *resp.Reply, n int) {
	if p == fieldsAndValues {
		r.Map(n)
	} else {
		r.Array(n)
	}
}

func (p hashPart) append(r *resp.Reply, field, value []byte) {
	if p != onlyValues {
		r.Bulk(field)
	}
	if p != onlyFields {
		r.Bulk(value)
	}
}

// encode is an encoder.
func (p hashPart) encode(r *resp.Reply, v *types.Container, rank, n, most int) (done int) {
	if p == onlyFields {
		v.AsHash().SkipValues()
	}
	v.AsHash().Each(rank, n, func(field, value []byte) bool {
		p.append(r, field, value)
		done++
		return r.Len() < most
	})
	return done
}

func runHIncrBy(s *Space, c *Call) {
	n, ok := parseInteger(c, c.Args[3])
	if !ok {
		return
	}
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindHash, &o) {
		return
	}
	old := int64(0)
	value, deadline, found := getField(&o.Container, c.Args[2], c.Now)
	if found {
		if old, ok = ParseInt(value); !ok {
			c.Reply.Error(errHashInteger)
			return
		}
	}
	sum := old + n
	if (sum > old) != (n > 0) && n != 0 {
		c.Reply.Error(errOverflow)
		return
	}
	var text [20]byte
	s.setField(c, &o, strconv.AppendInt(text[:0], sum, 10), deadline)
	c.Reply.Int(sum)
}

func runHIncrByFloat(s *Space, c *Call) {
	n, ok := longdouble.Parse(c.Args[3])
	switch {
	case !ok:
		c.Reply.Error(errNotFloat)
		return
	case n.IsInf():
		c.Reply.Error(errInfinity)
		return
	}
	var o opened
	if !s.openWrite(c, &c.Keys[0], KindHash, &o) {
		return
	}
	old := new(big.Float)
	value, deadline, found := getField(&o.Container, c.Args[2], c.Now)
	if found {
		if old, ok = longdouble.Parse(value); !ok {
			c.Reply.Error(errHashFloat)
			return
		}
	}
	sum := longdouble.Add(old, n)
	if sum == nil {
		c.Reply.Error(errNotFinite)
		return
	}
	text := longdouble.Append(nil, sum)
	s.setField(c, &o, text, deadline)
	c.Reply.Bulk(text)
}

// setField completes HSETNX, HINCRBY and HINCRBYFLOAT: it sets the field that the command names.
func (s *Space) setField(c *Call, o *opened, value []byte, deadline Millis) {
	k := &c.Keys[0]
	if s.needsEditor(k, o) {
		e := s.editor(c, o)
		e.set(c.Args[2], value, deadline)
		e.note(&e.written, eventOf(c), c.Args[2])
		e.close()
		return
	}
	h := o.AsHash()
	h.Set(c.Args[2], value)
	o.grown = o.grown || hashGrown(s.encodings(k), h.Len(), c.Args[2], value)
	s.closeWrite(c, k, o, 1)
}

func runHRandField(s *Space, c *Call) {
	p, ok := parsePick(c, "withvalues")
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindHash)
	if !ok {
		return
	}
	if v.Expiring() {
		p.pickLiving(s, c, v.AsExpiringHash())
		return
	}
	h := v.AsHash()
	if !p.pairs {
		h.SkipValues()
	}
	p.run(s, c, h.Len(), func(rank, n int) {
		h.Each(rank, n, func(field, value []byte) bool {
			p.appendField(c.Reply, field, value)
			return true
		})
	})
}

// appendField appends a field that HRANDFIELD has chosen.
func (p *pick) appendField(r *resp.Reply, field, value []byte) {
	if p.pairs && r.Proto == 3 {
		r.Array(2)
	}
	r.Bulk(field)
	if p.pairs {
		r.Bulk(value)
	}
}

func runHScan(s *Space, c *Call) {
	v, e, ok := s.beginScan(c, KindHash)
	if !ok {
		return
	}
	visit := func(field, value []byte) {
		if !e.matches(field) {
			return
		}
		c.Reply.Bulk(field)
		if e.found++; !e.namesOnly {
			c.Reply.Bulk(value)
			e.found++
		}
	}
	if v.Expiring() {
		e.scanLiving(s, c, v.AsExpiringHash(), visit)
		return
	}
	h := v.AsHash()
	if e.namesOnly {
		h.SkipValues()
	}
	e.run(s, c, func(cursor uint64, n int) uint64 { return h.Scan(cursor, n, visit) })
}
