package cache

import (
	"math"
	"slices"
	"strconv"
)

// Commands that set and get whole strings.

// stringOptions are the options of SET, MSETEX and GETEX.
type stringOptions struct {
	nx, xx, get, keep, persist bool
	expire                     []byte // the number after EX, PX, EXAT or PXAT; nil: none
	unit                       Millis // unit of expire in milliseconds
	absolute                   bool   // expire is a Unix time, not a time to live
	condition                  condition
}

// stringForm says which options a command takes beside EX, PX, EXAT and PXAT.
type stringForm uint8

const (
	takesPersist    stringForm = iota // GETEX
	takesNXAndXX                      // MSETEX: these two and KEEPTTL
	takesGet                          // SET below level 4: GET, too
	takesConditions                   // SET: IFEQ and its like, too
)

// parse reads the options, and reports whether they are valid. Only one of EX, PX, EXAT, PXAT, KEEPTTL and
// PERSIST may occur. It may be repeated; then the last one counts. The same holds for conditions.
func (o *stringOptions) parse(args [][]byte, form stringForm) bool {
	sets := form != takesPersist
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		switch {
		case sets && Is(arg, "nx") && !o.xx:
			o.nx = true
		case sets && Is(arg, "xx") && !o.nx:
			o.xx = true
		case form >= takesGet && Is(arg, "get"):
			o.get = true
		case sets && Is(arg, "keepttl") && o.expire == nil:
			o.keep = true
		case !sets && Is(arg, "persist") && o.expire == nil:
			o.persist = true
		case len(args) > 0 && o.parseValued(arg, args[0], form):
			args = args[1:]
		default:
			return false
		}
	}
	return true
}

// parseValued is parse for one option that has a value.
func (o *stringOptions) parseValued(option, value []byte, form stringForm) bool {
	if unit, absolute, known := expireOption(option); known {
		other := o.expire != nil && (o.unit != unit || o.absolute != absolute)
		o.expire, o.unit, o.absolute = value, unit, absolute
		return !other && !o.keep && !o.persist
	}
	before := o.condition.comparison
	o.condition = condition{comparisonNamed(option), value}
	return form == takesConditions && o.condition.comparison != noComparison && !o.nx && !o.xx &&
		(before == noComparison || before == o.condition.comparison)
}

// deadline returns the deadline that the options set, or 0. If it is invalid, deadline appends the error to the reply.
func (o *stringOptions) deadline(c *Call) (deadline Millis, ok bool) {
	if o.expire == nil {
		return 0, true
	}
	return parseExpire(c, o.expire, o.unit, o.absolute)
}

func expireOption(arg []byte) (unit Millis, absolute, known bool) {
	switch {
	case Is(arg, "ex"):
		return 1000, false, true
	case Is(arg, "px"):
		return 1, false, true
	case Is(arg, "exat"):
		return 1000, true, true
	case Is(arg, "pxat"):
		return 1, true, true
	}
	return 0, false, false
}

// parseExpire converts the number of an option to a deadline. If it is invalid, parseExpire appends the error to
// the reply.
func parseExpire(c *Call, expire []byte, unit Millis, absolute bool) (deadline Millis, ok bool) {
	n, ok := parseInteger(c, expire)
	if !ok {
		return 0, false
	}
	if n <= 0 || n > math.MaxInt64/unit {
		appendExpireError(c)
		return 0, false
	}
	n *= unit
	if !absolute {
		if n > math.MaxInt64-c.Now {
			appendExpireError(c)
			return 0, false
		}
		n += c.Now
	}
	return n, true
}

// putString sets a string. If the deadline has passed already, it deletes the key instead and returns false.
func (s *Space) putString(c *Call, k *Key, v []byte, deadline Millis) (set bool) {
	if deadline != 0 && deadline <= c.Now {
		s.delete(c, k)
		return false
	}
	s.set(c, k, v, deadline)
	return true
}

// setNew is set for the commands that are named after it: SET, MSET and others.
func (s *Space) setNew(c *Call, k *Key, v []byte, deadline Millis) {
	s.set(c, k, v, deadline)
	s.event(c, k, EventString, "set")
}

// findString is find for commands on strings. If the key holds another type, it appends the error to the reply and
// ok is false. If the key does not exist, it returns the zero item.
func (s *Space) findString(c *Call, k *Key) (it item, ok bool) {
	it, found := s.find(c, k)
	if found && it.kind() != KindString {
		c.Reply.Error(errWrongType)
		return it, false
	}
	return it, true
}

// readString is findString for reading commands: it counts a hit or a miss and records the access.
func (s *Space) readString(c *Call, k *Key) (it item, ok bool) {
	it, found := s.lookupRead(c, k)
	if found && it.kind() != KindString {
		c.Reply.Error(errWrongType)
		return it, false
	}
	return it, true
}

// appendOld appends the string of the key to the reply, or nil if the key does not exist.
func (s *Space) appendOld(c *Call, k *Key) (it item, ok bool) {
	if it, ok = s.readString(c, k); ok && it.ok() {
		it.appendTo(c.Reply)
	} else if ok {
		c.Reply.Null()
	}
	return it, ok
}

func runSet(s *Space, c *Call) {
	k := &c.Keys[0]
	if len(c.Args) == 3 {
		s.setNew(c, k, c.Args[2], 0)
		c.Reply.OK()
		return
	}
	var o stringOptions
	form := takesConditions
	if c.Below(4) {
		form = takesGet
	}
	if !o.parse(c.Args[3:], form) {
		c.Reply.Error(ErrSyntax)
		return
	}
	deadline, ok := o.deadline(c)
	if !ok {
		return
	}
	if o.get {
		if _, ok := s.appendOld(c, k); !ok {
			return
		}
	}
	var old item
	if o.nx || o.xx || o.keep || o.condition.comparison != noComparison {
		old, _ = s.find(c, k)
	}
	allowed := !(o.nx && old.ok() || o.xx && !old.ok())
	if allowed && o.condition.comparison != noComparison {
		var fault string
		if allowed, fault = o.condition.holds(s, c, old); fault != "" {
			c.Reply.Truncate(c.From) // the reply of GET
			c.Reply.Error(fault)
			return
		}
	}
	if !allowed {
		if old.ok() {
			old.look(c)
		}
		if !o.get {
			c.Reply.Null()
		}
		return
	}
	if o.keep && old.ok() {
		deadline = old.deadline()
	}
	if s.putString(c, k, c.Args[2], deadline) {
		s.event(c, k, EventString, "set")
		if o.expire != nil {
			s.event(c, k, EventGeneric, "expire")
		}
	}
	if !o.get {
		c.Reply.OK()
	}
}

func runSetNX(s *Space, c *Call) {
	if _, found := s.find(c, &c.Keys[0]); found {
		c.Reply.Int(0)
		return
	}
	s.setNew(c, &c.Keys[0], c.Args[2], 0)
	c.Reply.Int(1)
}

func runSetEX(s *Space, c *Call)  { setFor(s, c, 1000) }
func runPSetEX(s *Space, c *Call) { setFor(s, c, 1) }

func setFor(s *Space, c *Call, unit Millis) {
	if deadline, ok := parseExpire(c, c.Args[2], unit, false); ok {
		s.setNew(c, &c.Keys[0], c.Args[3], deadline)
		s.event(c, &c.Keys[0], EventGeneric, "expire")
		c.Reply.OK()
	}
}

func runGet(s *Space, c *Call) {
	s.appendOld(c, &c.Keys[0])
}

func runGetSet(s *Space, c *Call) {
	if _, ok := s.appendOld(c, &c.Keys[0]); ok {
		s.setNew(c, &c.Keys[0], c.Args[2], 0)
	}
}

func runGetDel(s *Space, c *Call) {
	if it, ok := s.appendOld(c, &c.Keys[0]); ok && it.ok() {
		s.delete(c, &c.Keys[0])
	}
}

func runGetEX(s *Space, c *Call) {
	var o stringOptions
	if !o.parse(c.Args[2:], takesPersist) {
		c.Reply.Error(ErrSyntax)
		return
	}
	it, ok := s.readString(c, &c.Keys[0])
	if !ok {
		return
	}
	if !it.ok() {
		c.Reply.Null()
		return
	}
	deadline, ok := o.deadline(c)
	if !ok {
		return
	}
	it.appendTo(c.Reply)
	switch {
	case deadline != 0:
		s.setDeadline(c, &c.Keys[0], it, deadline)
	case o.persist && it.deadline() != 0:
		s.persist(c, &c.Keys[0], it)
	}
}

func runMGet(s *Space, c *Call) {
	c.Reply.Array(len(c.Keys))
	var ahead forecast
	for i := range c.Keys {
		if ahead.due(c) {
			c.Reply.Expect(s.copiedStrings(c, c.Keys[i:]))
		}
		s.reach(c, i)
		it, found := s.lookupRead(c, &c.Keys[i])
		if found && it.kind() == KindString {
			it.appendTo(c.Reply)
		} else {
			c.Reply.Null()
		}
	}
}

func runMSet(s *Space, c *Call) {
	if len(c.Args)%2 == 0 {
		AppendWrongArity(c.Reply, c.Cmd)
		return
	}
	for i := range c.Keys {
		s.reach(c, i)
		s.setNew(c, &c.Keys[i], c.Args[2+2*i], 0)
	}
	c.Reply.OK()
}

func runMSetNX(s *Space, c *Call) {
	if len(c.Args)%2 == 0 {
		AppendWrongArity(c.Reply, c.Cmd)
		return
	}
	for i := range c.Keys {
		s.reach(c, i)
		if _, found := s.find(c, &c.Keys[i]); found {
			c.Reply.Int(0)
			return
		}
	}
	for i := range c.Keys {
		s.reach(c, i)
		s.setNew(c, &c.Keys[i], c.Args[2+2*i], 0)
	}
	c.Reply.Int(1)
}

func runStrLen(s *Space, c *Call) {
	if it, ok := s.readString(c, &c.Keys[0]); !ok {
		return
	} else if it.ok() {
		c.Reply.Int(int64(it.length()))
	} else {
		c.Reply.Int(0)
	}
}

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
			it, _ := s.find(c, k)
			deadline = it.keptDeadline()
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
func (c *Command) hasSetOptions() bool { return c.hasPrivate(setsStrings) && c.Has(TakesLifetime) }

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
