package cache

import (
	"bytes"
	"math"
	"strings"

	"duva/resp"
)

// Commands that set and read deadlines. A deadline is a Unix time in milliseconds; 0 means none.

// setDeadline sets the deadline of an item. If it has passed already, the item is deleted.
func (s *Space) setDeadline(c *Call, k *Key, it item, deadline Millis) {
	if deadline <= c.Now {
		s.delete(c, k)
		return
	}
	it.setDeadline(deadline)
	it.modified(c)
	s.changed(c, k)
	s.event(c, k, EventGeneric, "expire")
}

// persist removes the deadline of an item.
func (s *Space) persist(c *Call, k *Key, it item) {
	it.setDeadline(0)
	it.modified(c)
	s.changed(c, k)
	s.event(c, k, EventGeneric, "persist")
}

// expireOptions are the conditions of EXPIRE on the current deadline of the key.
type expireOptions struct{ nx, xx, gt, lt bool }

// add sets a condition, and reports whether the argument is one.
func (o *expireOptions) add(arg []byte) bool {
	nx, xx, gt, lt := Is(arg, "nx"), Is(arg, "xx"), Is(arg, "gt"), Is(arg, "lt")
	*o = expireOptions{o.nx || nx, o.xx || xx, o.gt || gt, o.lt || lt}
	return nx || xx || gt || lt
}

// allows reports whether the new deadline may replace the old one. GT and LT treat a missing deadline as later than
// any other.
func (o expireOptions) allows(old, deadline Millis) bool {
	switch {
	case o.nx && old != 0, o.xx && old == 0:
		return false
	case o.gt && (old == 0 || deadline <= old):
		return false
	case o.lt && old != 0 && deadline >= old:
		return false
	}
	return true
}

func runExpire(s *Space, c *Call)    { expire(s, c, 1000, c.Now) }
func runPExpire(s *Space, c *Call)   { expire(s, c, 1, c.Now) }
func runExpireAt(s *Space, c *Call)  { expire(s, c, 1000, 0) }
func runPExpireAt(s *Space, c *Call) { expire(s, c, 1, 0) }

// expire sets the deadline to base plus Args[2] times unit.
func expire(s *Space, c *Call, unit, base Millis) {
	var o expireOptions
	if !parseExpireOptions(c, &o) {
		return
	}
	n, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	if n > math.MaxInt64/unit || n < math.MinInt64/unit || n*unit > math.MaxInt64-base {
		appendExpireError(c)
		return
	}
	deadline := n*unit + base
	it, found := s.find(c, &c.Keys[0])
	if found {
		it.look(c)
	}
	if !found || !o.allows(it.deadline(), deadline) {
		c.Reply.Int(0)
		return
	}
	s.setDeadline(c, &c.Keys[0], it, deadline)
	c.Reply.Int(1)
}

func parseExpireOptions(c *Call, o *expireOptions) bool {
	for _, arg := range c.Args[3:] {
		if !o.add(arg) {
			c.Reply.Error(strings.TrimRight("ERR Unsupported option "+string(untilZero(arg)), "\r\n"))
			return false
		}
	}
	if o.nx && (o.xx || o.gt || o.lt) {
		c.Reply.Error(errNXAndOthers)
		return false
	}
	if o.gt && o.lt {
		c.Reply.Error(errGTAndLT)
		return false
	}
	return true
}

func runTTL(s *Space, c *Call) {
	appendDeadline(s, c, func(d Millis) Millis { return seconds(max(0, d-c.Now)) })
}
func runPTTL(s *Space, c *Call) {
	appendDeadline(s, c, func(d Millis) Millis { return max(0, d-c.Now) })
}
func runExpireTime(s *Space, c *Call) { appendDeadline(s, c, seconds) }
func runPExpireTime(s *Space, c *Call) {
	appendDeadline(s, c, func(d Millis) Millis { return d })
}

// seconds rounds to the nearest second; half a second is rounded up.
func seconds(t Millis) int64 { return t/1000 + t%1000/500 }

// appendDeadline appends the deadline of the key, converted by convert. The reply is -1 if the key has no deadline
// and -2 if it does not exist.
func appendDeadline(s *Space, c *Call, convert func(Millis) Millis) {
	it, found := s.peek(c, &c.Keys[0])
	switch {
	case !found:
		c.Reply.Int(-2)
	case it.deadline() == 0:
		c.Reply.Int(-1)
	default:
		c.Reply.Int(convert(it.deadline()))
	}
}

func runPersist(s *Space, c *Call) {
	it, found := s.find(c, &c.Keys[0])
	if found {
		it.look(c)
	}
	if !found || it.deadline() == 0 {
		c.Reply.Int(0)
		return
	}
	s.persist(c, &c.Keys[0], it)
	c.Reply.Int(1)
}

// ExpireDue deletes a key that Space.Due has named, or its expired fields. The shard actor issues this command; clients cannot. It checks
// the deadline again, because a SET, PERSIST or EXPIRE may have changed it in between.
var ExpireDue = Command{
	Name: "expiredue", Arity: 2, Flags: Write, FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "RM delete",
	private: upkeep, fate: Kept,
	Run: func(s *Space, c *Call) {
		c.Reply.Int(oneIf(s.removeDue(c, &c.Keys[0]) || s.removeDueFields(c, &c.Keys[0])))
	},
}

// expiredAtOnce limits the keys that ExpireAll collects before it deletes them.
const expiredAtOnce = 16 << 10

// ExpireAll deletes all keys and fields of a shard, or of AllShards, whose TTL has ended at a time. Unlike Due it also
// covers shards that this node follows, and it does not pause. marks are those of the deletions.
func (s *Space) ExpireAll(shard int, now Millis, marks Marks) {
	var calls []Call
	var reply resp.Reply
	collect := func(db int, key []byte, _ Millis) {
		key = bytes.Clone(key)
		calls = append(calls, Call{
			Cmd: &ExpireDue, Args: [][]byte{[]byte(ExpireDue.Name), key}, Keys: []Key{s.layout.Key(key)},
			DB: db, Now: now, Marks: marks, Verdict: Accepted, Reply: &reply,
		})
	}
	for {
		for _, st := range s.stores { // deletions move items between pages, so each pass begins anew
			for pn := uint32(0); pn < st.pageEnd && len(calls) < expiredAtOnce; pn++ {
				s.visitDue(st, pn, shard, now, collect)
			}
		}
		if len(calls) == 0 {
			return
		}
		for i := range calls {
			s.Do(&calls[i])
		}
		calls = calls[:0]
		reply.Reset()
	}
}

// visitDue visits the items of a page that have expired or have expired fields, if the page belongs to the shard.
func (s *Space) visitDue(st *store, pn uint32, shard int, now Millis, visit func(int, []byte, Millis)) {
	keys, fields := *st.minimum(pn) <= now, !lives(st.fieldMinimum(pn), now)
	if !keys && !fields {
		return
	}
	if owner := st.owner(pn).shard; owner == nil || shard != AllShards && owner.number != shard {
		return
	}
	if keys {
		st.openDue(pn, now, visit)
	}
	if fields {
		st.openFieldsDue(pn, now, visit)
	}
}
