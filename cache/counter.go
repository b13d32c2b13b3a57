package cache

import (
	"math"
	"math/big"

	"duva/cache/internal/longdouble"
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

// floatCounter is counter for a floating point number.
func (it item) floatCounter() (n *big.Float, ok bool) {
	if !it.ok() {
		return new(big.Float), true
	}
	var tmp [32]byte
	return longdouble.Parse(it.bytes(&tmp))
}

// runIncrByFloat stores the sum as text even if it is an integer. Redis does the same, and OBJECT ENCODING shows
// it.
func runIncrByFloat(s *Space, c *Call) {
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok {
		return
	}
	old, isNumber := it.floatCounter()
	n, ok := longdouble.Parse(c.Args[2])
	if !isNumber || !ok {
		c.Reply.Error(errNotFloat)
		return
	}
	sum := longdouble.Add(old, n)
	if sum == nil {
		c.Reply.Error(errNotFinite)
		return
	}
	text := longdouble.Append(nil, sum)
	s.setText(c, k, text, it.keptDeadline())
	s.event(c, k, EventString, "incrbyfloat")
	c.Reply.Bulk(text)
}

// INCREX increments a number within bounds and sets its deadline, which is all that a rate limit needs.

const (
	errIntegerStep     = "ERR Increment is not an integer or out of range"
	errFloatStep       = "ERR Increment is not a valid float"
	errInfiniteStep    = "ERR BYFLOAT increment cannot be Infinity"
	errInfiniteValue   = "ERR value cannot be Infinity"
	errAppliedOverflow = "ERR applied increment would overflow"
	errAppliedInfinity = "ERR applied increment would be Infinity"
	errBoundsCrossed   = "ERR LBOUND can't be greater than UBOUND"
	errNoExpiration    = "ERR ENX flag requires an expiration"
)

// increment has the options of INCREX.
type increment struct {
	by        int64
	byFloat   *big.Float // nil: the numbers are integers
	low, high int64
	lowFloat  *big.Float
	highFloat *big.Float
	saturates bool // a result beyond a bound becomes the bound; otherwise the key stays as it is

	lifetime stringOptions // only expire and persist are used
	keeps    bool          // ENX: a key that has a deadline keeps it
	deadline Millis
}

func runIncrEX(s *Space, c *Call) {
	var o increment
	if fault := o.parse(c.Args[2:]); fault != "" {
		c.Reply.Error(fault)
		return
	}
	var ok bool
	if o.deadline, ok = o.lifetime.deadline(c); !ok {
		return
	}
	it, ok := s.findString(c, &c.Keys[0])
	switch {
	case !ok:
	case o.byFloat != nil:
		o.addFloat(s, c, it)
	default:
		o.addInteger(s, c, it)
	}
}

// parse reads the options, each of which may occur once. It returns the error, or "".
func (o *increment) parse(args [][]byte) (fault string) {
	o.by = 1
	var bounds [2][]byte // their type is not known yet
	var stepped, hasLow, hasHigh, ok bool
	for ; len(args) > 0; args = args[1:] {
		option, valued := args[0], len(args) > 1
		timed := o.lifetime.expire != nil || o.lifetime.persist
		switch {
		case Is(option, "saturate") && !o.saturates:
			o.saturates = true
			continue
		case Is(option, "enx") && !o.keeps && !o.lifetime.persist:
			o.keeps = true
			continue
		case Is(option, "persist") && !timed && !o.keeps:
			o.lifetime.persist = true
			continue
		case !valued:
			return ErrSyntax
		case Is(option, "byint") && !stepped:
			if o.by, stepped = ParseInt(args[1]); !stepped {
				return errIntegerStep
			}
		case Is(option, "byfloat") && !stepped:
			if o.byFloat, stepped = longdouble.Parse(args[1]); !stepped {
				return errFloatStep
			}
			if o.byFloat.IsInf() {
				return errInfiniteStep
			}
		case Is(option, "lbound") && !hasLow:
			bounds[0], hasLow = args[1], true
		case Is(option, "ubound") && !hasHigh:
			bounds[1], hasHigh = args[1], true
		default:
			if o.lifetime.unit, o.lifetime.absolute, ok = expireOption(option); !ok || timed {
				return ErrSyntax
			}
			o.lifetime.expire = args[1]
		}
		args = args[1:]
	}
	if fault = o.parseBounds(bounds, hasLow, hasHigh); fault == "" && o.keeps && o.lifetime.expire == nil {
		return errNoExpiration
	}
	return fault
}

// parseBounds reads the bounds that the call has. The others are the limits of the type.
func (o *increment) parseBounds(bounds [2][]byte, hasLow, hasHigh bool) (fault string) {
	o.low, o.high, o.lowFloat, o.highFloat = math.MinInt64, math.MaxInt64, longdouble.Least, longdouble.Greatest
	lowValid, highValid, crossed, wrong := true, true, false, " is not an integer or out of range"
	if o.byFloat == nil {
		if hasLow {
			o.low, lowValid = ParseInt(bounds[0])
		}
		if hasHigh {
			o.high, highValid = ParseInt(bounds[1])
		}
		crossed = o.low > o.high
	} else {
		if hasLow {
			o.lowFloat, lowValid = longdouble.Parse(bounds[0])
		}
		if hasHigh {
			o.highFloat, highValid = longdouble.Parse(bounds[1])
		}
		crossed, wrong = lowValid && highValid && o.lowFloat.Cmp(o.highFloat) > 0, " is not a valid float"
	}
	switch {
	case !lowValid:
		return "ERR LBOUND" + wrong
	case !highValid:
		return "ERR UBOUND" + wrong
	case crossed:
		return errBoundsCrossed
	}
	return ""
}

// addInteger runs a call for integers. it is the zero item if the key does not exist.
func (o *increment) addInteger(s *Space, c *Call, it item) {
	old, ok := it.counter()
	if !ok {
		c.Reply.Error(ErrNotInteger)
		return
	}
	sum := old + o.by
	wraps := (sum > old) != (o.by > 0)
	within := !wraps && o.low <= sum && sum <= o.high
	switch {
	case within:
	case !o.saturates:
		sum = old
	case wraps && o.by > 0, !wraps && sum > o.high:
		sum = o.high
	default:
		sum = o.low
	}
	applied := sum - old
	if (applied > 0) != (sum > old) {
		c.Reply.Error(errAppliedOverflow)
		return
	}
	if within || o.saturates {
		o.store(s, c, it, s.store(&c.Keys[0]).number(sum), "incrby")
	} else if it.ok() {
		it.look(c)
	}
	c.Reply.Array(2)
	c.Reply.Int(sum)
	c.Reply.Int(applied)
}

// addFloat is addInteger for BYFLOAT. It computes like INCRBYFLOAT.
func (o *increment) addFloat(s *Space, c *Call, it item) {
	old, ok := it.floatCounter()
	if !ok {
		c.Reply.Error(errNotFloat)
		return
	}
	if old.IsInf() {
		c.Reply.Error(errInfiniteValue)
		return
	}
	sum := longdouble.Add(old, o.byFloat)
	within := sum != nil && sum.Cmp(o.lowFloat) >= 0 && sum.Cmp(o.highFloat) <= 0
	switch {
	case within:
	case !o.saturates:
		sum = old
	case sum == nil && o.byFloat.Sign() > 0, sum != nil && sum.Cmp(o.highFloat) > 0:
		sum = o.highFloat
	default:
		sum = o.lowFloat
	}
	applied := longdouble.Add(sum, new(big.Float).Neg(old))
	if applied == nil {
		c.Reply.Error(errAppliedInfinity)
		return
	}
	text := longdouble.Append(nil, sum)
	s.examined(c, 2*floatWork+sortWork*len(text))
	if within || o.saturates {
		o.store(s, c, it, value{b: text}, "incrbyfloat")
	} else if it.ok() {
		it.look(c)
	}
	c.Reply.Array(2)
	c.Reply.Decimal(text)
	c.Reply.Decimal(longdouble.Append(nil, applied))
}

// store replaces the value of the key, and changes its deadline as the options say.
func (o *increment) store(s *Space, c *Call, it item, v value, event string) {
	k, old := &c.Keys[0], it.keptDeadline()
	deadline, renews := old, o.deadline != 0 && (old == 0 || !o.keeps)
	switch {
	case renews && o.deadline <= c.Now:
		s.delete(c, k)
		return
	case renews, o.lifetime.persist:
		deadline = o.deadline
	}
	s.put(c, c.DB, k, v, deadline)
	s.event(c, k, EventString, event)
	if renews {
		s.event(c, k, EventGeneric, "expire")
	} else if deadline != old {
		s.event(c, k, EventGeneric, "persist")
	}
}
