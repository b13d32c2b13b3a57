package streamcmd

import (
	"math"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// This file implements XPENDING, XCLAIM and XAUTOCLAIM, which work on pending entries: those that have been delivered
// but not acknowledged.

const (
	errClaimIdle     = "ERR Invalid min-idle-time argument for XCLAIM"
	errAutoClaimIdle = "ERR Invalid min-idle-time argument for XAUTOCLAIM"
	errClaimCount    = "ERR COUNT must be > 0"
)

// readGroup opens a stream for reading and finds one of its groups. If it cannot, it appends the error to the reply.
func (c *Call) readGroup(name []byte) (st stream.Stream, g stream.Group, ok bool) {
	st, exists, ok := c.read(0)
	if !ok {
		return st, g, false
	}
	if ok = exists; ok {
		g, ok = st.Group(name)
	}
	if !ok {
		appendNoGroup(c, noSuchGroup, 0, name)
	}
	return st, g, ok
}

func XPending(c *Call) {
	args := c.Args[3:]
	if len(args) == 0 {
		if st, g, ok := c.readGroup(c.Args[2]); ok {
			appendPendingSummary(c.Reply, &st, g)
			c.Spend(st.Consumers(g) * module.ScoreWork)
		}
		return
	}
	if len(args) < 3 || len(args) > 6 {
		c.Reply.Error(module.ErrSyntax)
		return
	}
	idle, ok := int64(0), true
	if module.Is(args[0], "idle") {
		if idle, ok = c.Integer(args[1]); !ok {
			return
		} else if len(args) < 5 {
			c.Reply.Error(module.ErrSyntax)
			return
		}
		args = args[2:]
	}
	count, ok := c.Integer(args[2])
	if !ok {
		return
	}
	from, to, ok := parseInterval(c, args[0], args[1])
	if !ok {
		return
	}
	st, g, ok := c.readGroup(c.Args[2])
	if !ok {
		return
	}
	var of stream.Consumer
	if len(args) > 3 {
		if of, ok = st.Consumer(g, args[3]); !ok {
			c.Reply.Array(0)
			return
		}
	}
	mark, n := c.Reply.Mark(), 0
	if count > 0 {
		st.EachPending(g, of, from, func(p stream.Pending) bool {
			if to.Less(p.ID) {
				return false
			}
			if idle != 0 && c.Now-p.Time < idle && !p.Released() {
				c.Spend(module.CombineWork)
				return true
			}
			n++
			c.Reply.Array(4)
			appendStreamID(c.Reply, p.ID)
			c.Reply.Bulk(st.Name(g, p))
			if p.Released() {
				c.Reply.Int(-1)
			} else {
				c.Reply.Int(max(0, c.Now-p.Time))
			}
			c.Reply.Int(p.Count)
			return int64(n) < count
		})
	}
	c.Reply.InsertArray(mark, n)
}

// appendPendingSummary replies with the number of pending entries, the first and last ids, and the count for each
// consumer.
func appendPendingSummary(r *resp.Reply, st *stream.Stream, g stream.Group) {
	r.Array(4)
	n := st.PendingOf(g, stream.Consumer{})
	r.Int(int64(n))
	if n == 0 {
		r.Null()
		r.Null()
		r.NullArray()
		return
	}
	first, last := st.PendingEnds(g)
	appendStreamID(r, first)
	appendStreamID(r, last)
	from, consumers := r.Mark(), 0
	st.EachConsumer(g, func(name []byte, c stream.Consumer) {
		if n := st.PendingOf(g, c); n > 0 {
			consumers++
			r.Array(2)
			r.Bulk(name)
			r.BulkInt(int64(n))
		}
	})
	r.InsertArray(from, consumers)
}

// claim holds the state of an XCLAIM or XAUTOCLAIM in progress.
type claim struct {
	openedGroup
	consumer stream.Consumer
	known    bool // the consumer field has been set
	name     []byte
	idle     int64            // entries that have been idle for less than this are skipped
	at       int64            // the new delivery time
	count    int64            // the new delivery count, or -1 to increment it
	justID   bool             // reply with ids only, and do not count a delivery
	claimed  int              // entries in the reply
	taken    []stream.Pending // claimed, but not yet assigned to the consumer; see claim.deliver
	gone     []stream.ID      // pending entries that no longer exist
}

// take claims a pending entry for the consumer and appends it to the reply. It skips an entry that has not been idle
// for long enough, unless the entry is forced or released. If the entry no longer exists, it is removed from the
// pending list instead.
func (l *claim) take(c *Call, p stream.Pending, forced bool) {
	c.Spend(module.ScoreWork)
	e, exists := l.Find(p.ID)
	if !exists {
		if l.Acknowledge(l.group, p.ID) {
			l.changes++
			l.gone = append(l.gone, p.ID)
			c.sendAcknowledged(l.openedGroup.name, p.ID)
		}
		return
	}
	if !forced && l.idle > 0 && c.Now-p.Time < l.idle && !p.Released() {
		return
	}
	if l.claimed++; l.justID {
		appendStreamID(c.Reply, p.ID)
	} else {
		appendEntry(c.Reply, &e)
	}
	if !l.known {
		l.consumer, l.known = c.takeConsumer(&l.openedGroup, l.name, true), true
	}
	if p.Time = l.at; l.count >= 0 {
		p.Count = l.count
	} else if !l.justID {
		p.Count = nextDeliveryCount(c, p.Count)
	}
	l.taken = append(l.taken, p)
	c.sendDelivered(&l.openedGroup, l.name, p.Time, p.Count, p.ID)
	l.changes++
}

// close stores the group. From feature level 4 on, the consumer counts as seen even if it claimed nothing.
func (l *claim) close(c *Call) {
	if !l.known && !l.Legacy {
		c.takeConsumer(&l.openedGroup, l.name, false)
	}
	c.closeGroup(&l.openedGroup)
}

// deliver assigns the entries collected by take to the consumer.
func (l *claim) deliver() {
	l.Deliver(l.group, l.consumer, l.taken...)
	l.taken = l.taken[:0]
}

// takeFrom claims pending entries, starting at the given id. It stops once count entries have been claimed or found
// deleted, or after examining 10*count entries. It returns the id at which to continue, or 0-0 if it reached the end.
func (l *claim) takeFrom(c *Call, from stream.ID, count int64) (next stream.ID) {
	defer l.deliver()
	var few [64]stream.Pending
	for attempts, more := 10*count, true; more; l.deliver() {
		list := few[:0]
		l.EachPending(l.group, stream.Consumer{}, from, func(p stream.Pending) bool {
			list = append(list, p)
			return len(list) < len(few)
		})
		for _, p := range list {
			if attempts == 0 || int64(l.claimed+len(l.gone)) == count {
				return p.ID
			}
			l.take(c, p, false)
			attempts--
		}
		if more = len(list) == len(few); more {
			from, more = list[len(list)-1].ID.Next()
		}
	}
	return stream.ID{}
}

func XClaim(c *Call) {
	l := claim{name: c.Args[3], at: c.Now, count: -1}
	if !c.needGroup(0, c.Args[2], &l.openedGroup, noSuchGroup) {
		return
	}
	var ok bool
	if l.idle, ok = resp.ParseInt(c.Args[4]); !ok {
		c.Reply.Error(errClaimIdle)
		return
	}
	args := c.Args[5:]
	var ids []stream.ID
	for len(args) > 0 {
		id, ok := parseID(args[0], 0, true)
		if !ok {
			break
		}
		ids, args = append(ids, id), args[1:]
	}
	force, last, ok := l.parseOptions(c, args)
	if !ok || force && !c.needPending(l.openedStream, int64(len(ids))) {
		return
	}
	if l.group.Last.Less(last) {
		l.group.Last = last
		c.sendPosition(0, c.Args[2], l.group)
		l.changes++
	}
	from := c.Reply.Mark()
	for _, id := range ids {
		p, pending := l.Pending(l.group, id)
		if !pending {
			p = stream.Pending{ID: id, Count: 1}
		}
		if pending || force {
			l.take(c, p, !pending)
			l.deliver() // the same id may be listed again
		}
	}
	c.Reply.InsertArray(from, l.claimed)
	l.close(c)
}

// parseOptions parses the arguments of XCLAIM that follow the ids. If they are invalid, it appends an error to the
// reply.
func (l *claim) parseOptions(c *Call, args [][]byte) (force bool, last stream.ID, ok bool) {
	number := func(name string) (n int64, ok bool) {
		if n, ok = resp.ParseInt(args[1]); !ok {
			c.Reply.Error("ERR Invalid " + name + " option argument for XCLAIM")
		}
		args = args[1:]
		return n, ok
	}
	at := int64(-1)
	for ok = true; ok && len(args) > 0; args = args[1:] {
		more := len(args) > 1
		switch arg := args[0]; {
		case module.Is(arg, "force"):
			force = true
		case module.Is(arg, "justid"):
			l.justID = true
		case more && module.Is(arg, "idle"):
			at, ok = number("IDLE")
			at = c.Now - at
		case more && module.Is(arg, "time"):
			at, ok = number("TIME")
		case more && module.Is(arg, "retrycount"):
			l.count, ok = number("RETRYCOUNT")
		case more && module.Is(arg, "lastid"):
			last, ok = parseStrictID(c, args[1])
			args = args[1:]
		default:
			c.Reply.Error("ERR Unrecognized XCLAIM option '" + string(module.UntilZero(arg)) + "'")
			ok = false
		}
	}
	if 0 <= at && at <= c.Now {
		l.at = at
	}
	return force, last, ok
}

func XAutoClaim(c *Call) {
	l, ok := claim{name: c.Args[3], at: c.Now, count: -1}, false
	if l.idle, ok = resp.ParseInt(c.Args[4]); !ok {
		c.Reply.Error(errAutoClaimIdle)
		return
	}
	from, _, ok := parseInterval(c, c.Args[5], []byte("+"))
	if !ok {
		return
	}
	count := int64(100)
	for args := c.Args[6:]; len(args) > 0; args = args[1:] {
		switch {
		case len(args) > 1 && module.Is(args[0], "count"):
			if count, ok = resp.ParseInt(args[1]); !ok || count < 1 || count > math.MaxInt64/16 {
				c.Reply.Error(errClaimCount)
				return
			}
			args = args[1:]
		case module.Is(args[0], "justid"):
			l.justID = true
		default:
			c.Reply.Error(module.ErrSyntax)
			return
		}
	}
	if !c.needGroup(0, c.Args[2], &l.openedGroup, noSuchGroup) {
		return
	}
	mark := c.Reply.Mark()
	next := l.takeFrom(c, from, count)
	c.Reply.InsertArray(mark, l.claimed)
	c.Reply.Insert(mark, resp.AppendBulk(resp.AppendArray(nil, 3), appendIDText(nil, next)))
	c.Reply.Array(len(l.gone))
	for _, id := range l.gone {
		appendStreamID(c.Reply, id)
	}
	l.close(c)
}
