package cache

import (
	"math"

	"duva/cache/replicacmd"
	"duva/cache/types"
)

// This file has the commands that set and read the TTLs of hash fields, and HGETDEL.

// Per-field reply codes.
const (
	fieldMissing   = -2
	fieldNoTTL     = -1 // the field has no TTL
	fieldUnchanged = 0  // the condition was not met
	fieldChanged   = 1
	fieldDeleted   = 2 // the deadline has already passed
)

const (
	errFieldsPosition   = "ERR Mandatory argument FIELDS is missing or not at the right position"
	errFieldsPositive   = "ERR Number of fields must be a positive integer"
	errFieldsMatch      = "ERR The `numfields` parameter must match the number of arguments"
	errFieldsTwice      = "ERR FIELDS keyword specified multiple times"
	errFieldsMissing    = "ERR missing FIELDS argument"
	errFieldsShort      = "ERR FIELDS requires at least numfields and one field argument"
	errFieldsAboveZero  = "ERR Parameter `numFields` should be greater than 0"
	errFieldsNumber     = "ERR invalid number of fields"
	errFieldsArity      = "ERR wrong number of arguments"
	errFieldConditions  = "ERR Multiple condition flags specified"
	errFieldExistence   = "ERR Only one of FXX or FNX arguments can be specified"
	errFieldTimeMissing = "ERR missing expire time"
	errFieldTimeBelow   = "ERR invalid expire time, must be >= 0"
)

// parseFieldList parses the "FIELDS count field ..." arguments after the key. If they are invalid, it appends an error
// to the reply.
func parseFieldList(c *Call) (fields [][]byte, ok bool) {
	switch n, ok := ParseInt(c.Args[3]); {
	case !Is(c.Args[2], "fields"):
		c.Reply.Error(errFieldsPosition)
	case !ok || n < 1:
		c.Reply.Error(errFieldsPositive)
	case n != int64(len(c.Args)-4):
		c.Reply.Error(errFieldsMatch)
	default:
		return c.Args[4:], true
	}
	return nil, false
}

// cutFields parses "count field ..." at the start of args, where each field takes width arguments. invalid is the error
// reply for a bad count.
func cutFields(c *Call, args [][]byte, width int, invalid string) (fields [][]byte, ok bool) {
	switch n, ok := ParseInt(args[0]); {
	case !ok || n < 1 || n > math.MaxInt32:
		c.Reply.Error(invalid)
	case int(n)*width >= len(args):
		c.Reply.Error(errFieldsArity)
	default:
		return args[1 : 1+int(n)*width], true
	}
	return nil, false
}

// parseFieldDeadline returns base + arg*unit. If that is invalid, it appends an error to the reply.
func parseFieldDeadline(c *Call, arg []byte, unit, base Millis) (deadline Millis, ok bool) {
	switch n, ok := parseInteger(c, arg); {
	case !ok:
	case n < 0:
		c.Reply.Error(errFieldTimeBelow)
	case n > (types.MaxDeadline-base)/unit:
		appendExpireError(c)
	default:
		return base + n*unit, true
	}
	return 0, false
}

func appendUnknownArgument(c *Call, arg []byte) {
	c.Reply.Error("ERR unknown argument: " + string(shown(arg, shownKey)))
}

func runHExpire(s *Space, c *Call)    { expireFields(s, c, 1000, c.Now) }
func runHPExpire(s *Space, c *Call)   { expireFields(s, c, 1, c.Now) }
func runHExpireAt(s *Space, c *Call)  { expireFields(s, c, 1000, 0) }
func runHPExpireAt(s *Space, c *Call) { expireFields(s, c, 1, 0) }

// expireFields sets the deadline of the call's fields to base + Args[2]*unit.
func expireFields(s *Space, c *Call, unit, base Millis) {
	var e fieldEditor
	if s.openFields(c, &e) {
		e.expireFields(c, unit, base)
		e.close()
	}
}

func (e *fieldEditor) expireFields(c *Call, unit, base Millis) {
	deadline, ok := parseFieldDeadline(c, c.Args[2], unit, base)
	if !ok {
		return
	}
	fields, condition, ok := parseExpireFields(c)
	if !ok {
		return
	}
	converts := deadline > c.Now && e.lacksDeadlines() && condition.allows(0, deadline)
	if converts && e.anyField(fields, 1) && !e.allowDeadlines() {
		return
	}
	c.Reply.Array(len(fields))
	for _, field := range fields {
		switch old, ok := e.deadlineOf(field); {
		case !ok:
			c.Reply.Int(fieldMissing)
		case !condition.allows(old, deadline):
			c.Reply.Int(fieldUnchanged)
		case deadline <= c.Now:
			e.delete(field)
			c.Reply.Int(fieldDeleted)
		default:
			e.setDeadline(field, deadline)
			c.Reply.Int(fieldChanged)
		}
	}
}

// parseExpireFields parses HEXPIRE's arguments after the time. Like Valkey, it accepts XX together with GT or LT.
func parseExpireFields(c *Call) (fields [][]byte, o expireOptions, ok bool) {
	for args := c.Args[3:]; len(args) > 0; args = args[1:] {
		switch arg := args[0]; {
		case Is(arg, "fields") && fields != nil:
			c.Reply.Error(errFieldsTwice)
			return nil, o, false
		case Is(arg, "fields") && len(args) < 3:
			c.Reply.Error(errFieldsShort)
			return nil, o, false
		case Is(arg, "fields"):
			if fields, ok = cutFields(c, args[1:], 1, errFieldsAboveZero); !ok {
				return nil, o, false
			}
			args = args[1+len(fields):]
		case !o.add(arg):
			appendUnknownArgument(c, arg)
			return nil, o, false
		}
	}
	switch {
	case fields == nil:
		c.Reply.Error(errFieldsMissing)
	case o.nx && (o.xx || o.gt || o.lt), o.gt && o.lt:
		c.Reply.Error(errFieldConditions)
	default:
		return fields, o, true
	}
	return nil, o, false
}

func runHTTL(s *Space, c *Call)         { appendFieldDeadlines(s, c, 1000, c.Now) }
func runHPTTL(s *Space, c *Call)        { appendFieldDeadlines(s, c, 1, c.Now) }
func runHExpireTime(s *Space, c *Call)  { appendFieldDeadlines(s, c, 1000, 0) }
func runHPExpireTime(s *Space, c *Call) { appendFieldDeadlines(s, c, 1, 0) }

// appendFieldDeadlines replies with each field's deadline relative to base, rounded up to a whole unit.
func appendFieldDeadlines(s *Space, c *Call, unit, base Millis) {
	v, ok := s.openRead(c, &c.Keys[0], KindHash)
	if !ok || v.Len() > 0 && s.takesMany(c) {
		return
	}
	fields, ok := parseFieldList(c)
	if !ok {
		return
	}
	c.Reply.Array(len(fields))
	for _, field := range fields {
		switch _, deadline, ok := measureField(&v, field, c.Now); {
		case !ok:
			c.Reply.Int(fieldMissing)
		case deadline == 0:
			c.Reply.Int(fieldNoTTL)
		default:
			c.Reply.Int((deadline - base + unit - 1) / unit)
		}
		s.pause(c, findWork)
	}
}

func runHPersist(s *Space, c *Call) {
	var e fieldEditor
	if s.openFields(c, &e) {
		e.persistFields(c)
		e.close()
	}
}

func (e *fieldEditor) persistFields(c *Call) {
	fields, ok := parseFieldList(c)
	if !ok {
		return
	}
	c.Reply.Array(len(fields))
	for _, field := range fields {
		switch deadline, ok := e.deadlineOf(field); {
		case !ok:
			c.Reply.Int(fieldMissing)
		case deadline == 0:
			c.Reply.Int(fieldNoTTL)
		default:
			e.setDeadline(field, 0)
			c.Reply.Int(fieldChanged)
		}
	}
}

func runHGetDel(s *Space, c *Call) {
	var e fieldEditor
	if s.openFields(c, &e) {
		e.takeFields(c)
		e.close()
	}
}

func (e *fieldEditor) takeFields(c *Call) {
	fields, ok := parseFieldList(c)
	if !ok {
		return
	}
	c.Reply.Array(len(fields))
	for _, field := range fields {
		if value, _, ok := e.get(field); ok {
			c.Reply.Bulk(value)
			e.delete(field)
		} else {
			c.Reply.Null()
		}
	}
}

// fieldOptions holds the arguments of HGETEX or HSETEX.
type fieldOptions struct {
	fields   [][]byte // for HSETEX, each field is followed by its value
	expires  bool     // set the fields' deadline
	deadline Millis
	other    bool // PERSIST for HGETEX, or KEEPTTL for HSETEX

	fnx, fxx bool // FNX: none of the fields may exist; FXX: all of them must
	nx, xx   bool // the same conditions on the key, as in Valkey
}

// parse parses the arguments of HSETEX if sets is true, and of HGETEX otherwise. If they are invalid, it appends an
// error to the reply.
func (o *fieldOptions) parse(c *Call, sets bool) (ok bool) {
	width, other, errTwice := 1, "persist", "ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified"
	if sets {
		width, other, errTwice = 2, "keepttl",
			"ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified"
	}
	fail := func(errReply string) bool {
		c.Reply.Error(errReply)
		return false
	}
	for args := c.Args[2:]; len(args) > 0; args = args[1:] {
		arg := args[0]
		switch unit, absolute, timed := expireOption(arg); {
		case Is(arg, "fields") && o.fields != nil:
			return fail(errFieldsTwice)
		case Is(arg, "fields") && len(args) < 2:
			AppendWrongArity(c.Reply, c.Cmd)
			return false
		case Is(arg, "fields"):
			if o.fields, ok = cutFields(c, args[1:], width, errFieldsNumber); !ok {
				return false
			}
			args = args[1+len(o.fields):]
		case (timed || Is(arg, other)) && (o.expires || o.other):
			return fail(errTwice)
		case timed && len(args) < 2:
			return fail(errFieldTimeMissing)
		case timed:
			if o.deadline, o.expires = parseFieldDeadline(c, args[1], unit, side(0, c.Now, absolute)); !o.expires {
				return false
			}
			args = args[1:]
		case Is(arg, other):
			o.other = true
		case sets && (Is(arg, "fnx") || Is(arg, "fxx")):
			if o.fnx || o.fxx {
				return fail(errFieldExistence)
			}
			o.fnx, o.fxx = Is(arg, "fnx"), Is(arg, "fxx")
		case sets && (Is(arg, "nx") || Is(arg, "xx")):
			if o.nx, o.xx = o.nx || Is(arg, "nx"), o.xx || Is(arg, "xx"); o.nx && o.xx {
				return fail(ErrSyntax)
			}
		default:
			appendUnknownArgument(c, arg)
			return false
		}
	}
	return o.fields != nil || fail(errFieldsMissing)
}

func runHGetEX(s *Space, c *Call) {
	var e fieldEditor
	if s.openFields(c, &e) {
		e.getAndExpire(c)
		e.close()
	}
}

func (e *fieldEditor) getAndExpire(c *Call) {
	var o fieldOptions
	if !o.parse(c, false) ||
		o.deadline > c.Now && e.lacksDeadlines() && e.anyField(o.fields, 1) && !e.allowDeadlines() {
		return
	}
	c.Reply.Array(len(o.fields))
	var ahead forecast
	for i, field := range o.fields {
		// Skip the size forecast if the fields are being deleted, because the reply then can't repeat a value.
		if ahead.due(c) && (!o.expires || o.deadline > c.Now) {
			c.Reply.Expect(copiedFields(&e.Container, o.fields[i:], c.Now, e.Rest))
		}
		value, old, ok := e.get(field)
		if !ok {
			c.Reply.Null()
			continue
		}
		c.Reply.Bulk(value)
		if o.expires {
			e.expire(field, o.deadline)
		} else if o.other && old != 0 {
			e.setDeadline(field, 0)
		}
	}
}

func runHSetEX(s *Space, c *Call) {
	var o fieldOptions
	var e fieldEditor
	if o.parse(c, true) && s.openFields(c, &e) {
		e.setAndExpire(c, &o)
		e.close()
	}
}

func (e *fieldEditor) setAndExpire(c *Call, o *fieldOptions) {
	if o.nx && e.exists() || o.xx && !e.exists() ||
		o.fnx && e.anyField(o.fields, 2) || o.fxx && !e.allFields(o.fields, 2) {
		c.Reply.Int(0)
		return
	}
	if o.deadline > c.Now && !e.allowDeadlines() {
		return
	}
	passed := o.expires && o.deadline <= c.Now
	for i := 0; i < len(o.fields); i += 2 {
		field, deadline := o.fields[i], o.deadline
		if o.other {
			deadline, _ = e.deadlineOf(field)
		} else if passed {
			deadline = 0
		}
		e.set(field, o.fields[i+1], deadline)
		e.note(&e.written, "hset", field)
		if passed {
			e.delete(field)
		} else if o.expires {
			e.note(&e.last, "hexpire", field)
		}
	}
	c.Reply.Int(1)
}

// fieldCommands defines the commands in this file. Element is the position of the first field in the usual form of each
// command.
var fieldCommands = []Command{
	{Name: "hexpire", Syntax: "key seconds [NX|XX|GT|LT] FIELDS <numfields:integer field [field ...]>",
		Flags: Write | Fast, Element: 5, KeyAccess: "RW update", Level: 4, Run: runHExpire,
		Traits: TakesSeconds, private: retimesFields | claims,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Sets the time to live of fields in seconds"},
	{Name: "hexpireat", Syntax: "key unix-time-seconds [NX|XX|GT|LT] FIELDS <numfields:integer field [field ...]>",
		Flags: Write | Fast, Element: 5, KeyAccess: "RW update", Level: 4, Run: runHExpireAt,
		Traits: TakesSeconds | TakesUnixTime, private: retimesFields | claims,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Sets the time at which fields expire, as a Unix time in seconds"},
	{Name: "hexpiretime", Syntax: "key FIELDS <numfields:integer field [field ...]>", cost: argumentsCost,
		Flags: ReadOnly | Fast, Element: 4, KeyAccess: "RO access", Level: 4, Run: runHExpireTime,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Returns the time at which fields expire, as a Unix time in seconds"},
	{Name: "hgetdel", Syntax: "key FIELDS <numfields:integer field [field ...]>", form: replicacmd.FieldExpiry,
		cost: argumentsCost, Flags: Write | Fast, Element: 4, KeyAccess: "RW access delete", Level: 4, Run: runHGetDel,
		Group: "hash", Since: "8.0.0", Complexity: "O(log(N)) for each field",
		Summary: "Returns the values of fields and deletes them"},
	{Name: "hgetex", Syntax: "key [EX seconds|PX milliseconds|EXAT unix-time-seconds|PXAT unix-time-milliseconds|PERSIST] FIELDS <numfields:integer field [field ...]>",
		Flags: Write | Fast, Element: 6, KeyAccess: "RW access update", Level: 4, Run: runHGetEX,
		Traits: TakesLifetime, private: retimesFields | claims,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Group: "hash", Since: "8.0.0", Complexity: "O(log(N)) for each field",
		Summary:  "Returns the values of fields, and optionally changes their time to live",
		KeyNotes: "RW and UPDATE because it changes the TTL"},
	{Name: "hpersist", Syntax: "key FIELDS <numfields:integer field [field ...]>", private: retimesFields,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Flags: Write | Fast, Element: 4, KeyAccess: "RW update", Level: 4, Run: runHPersist,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Removes the time to live of fields"},
	{Name: "hpexpire", Syntax: "key milliseconds [NX|XX|GT|LT] FIELDS <numfields:integer field [field ...]>",
		Flags: Write | Fast, Element: 5, KeyAccess: "RW update", Level: 4, Run: runHPExpire,
		Traits: TakesMillis, private: retimesFields | claims,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Sets the time to live of fields in milliseconds"},
	{Name: "hpexpireat",
		Syntax: "key unix-time-milliseconds [NX|XX|GT|LT] FIELDS <numfields:integer field [field ...]>",
		Flags:  Write | Fast, Element: 5, KeyAccess: "RW update", Level: 4, Run: runHPExpireAt,
		Traits: TakesMillis | TakesUnixTime, private: retimesFields | claims,
		form: replicacmd.FieldExpiry, cost: argumentsCost,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Sets the time at which fields expire, as a Unix time in milliseconds"},
	{Name: "hpexpiretime", Syntax: "key FIELDS <numfields:integer field [field ...]>", cost: argumentsCost,
		Flags: ReadOnly | Fast, Element: 4, KeyAccess: "RO access", Level: 4, Run: runHPExpireTime,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Returns the time at which fields expire, as a Unix time in milliseconds"},
	{Name: "hpttl", Syntax: "key FIELDS <numfields:integer field [field ...]>", cost: argumentsCost,
		Flags: ReadOnly | Fast, Element: 4, KeyAccess: "RO access", Level: 4, Run: runHPTTL,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Returns the time to live of fields in milliseconds", Tips: "nondeterministic_output"},
	{Name: "hsetex", Syntax: "key [FNX|FXX] [EX seconds|PX milliseconds|EXAT unix-time-seconds|PXAT unix-time-milliseconds|KEEPTTL] FIELDS <numfields:integer field value [field value ...]>",
		Flags: Write | DenyOOM | Fast, Element: 6, KeyAccess: "RW update", Level: 4, Run: runHSetEX,
		Traits: TakesLifetime, private: claims, form: replicacmd.Fields, cost: argumentsCost,
		Group: "hash", Since: "8.0.0", Complexity: "O(log(N)) for each field",
		Summary: "Sets the values of fields, optionally with a time to live and a condition on the fields, or with NX or XX on the key"},
	{Name: "httl", Syntax: "key FIELDS <numfields:integer field [field ...]>", cost: argumentsCost,
		Flags: ReadOnly | Fast, Element: 4, KeyAccess: "RO access", Level: 4, Run: runHTTL,
		Group: "hash", Since: "7.4.0", Complexity: "O(log(N)) for each field",
		Summary: "Returns the time to live of fields in seconds", Tips: "nondeterministic_output"},
}
