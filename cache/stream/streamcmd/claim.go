package streamcmd

import (
	"math"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// XNACK releases pending entries. XREADGROUP CLAIM delivers released entries, and those that have been pending for too
// long.

const (
	errNackMode    = "ERR mode must be SILENT, FAIL, or FATAL"
	errNackIDs     = "ERR syntax error, expected IDS keyword"
	errNackCount   = "ERR numids must be a positive integer"
	errNackTooFew  = "ERR number of IDs doesn't match numids"
	errNackRetries = "ERR Invalid RETRYCOUNT value, must be >= 0"
)

// release holds the arguments of XNACK.
type release struct {
	ids    [][]byte
	count  int64 // the new delivery count, or -1 to derive it from the old one
	silent bool  // SILENT: don't count the last delivery
	force  bool  // also release entries that are not pending
}

// parseRelease parses the arguments of XNACK, and returns an error message or "".
func parseRelease(args [][]byte) (r release, errText string) {
	r.count, r.silent = -1, module.Is(args[0], "silent")
	if module.Is(args[0], "fatal") {
		r.count = math.MaxInt64
	} else if !r.silent && !module.Is(args[0], "fail") {
		return r, errNackMode
	}
	for args = args[1:]; len(args) > 0; {
		switch arg, more := args[0], len(args) > 1; {
		case more && module.Is(arg, "ids"):
			if r.ids, args, errText = cutIDs(args, errNackCount, errNackTooFew); errText != "" {
				return r, errText
			}
		case more && module.Is(arg, "retrycount"):
			n, ok := resp.ParseInt(args[1])
			if !ok {
				return r, module.ErrNotInteger
			} else if n < 0 {
				return r, errNackRetries
			}
			r.count, args = n, args[2:]
		case module.Is(arg, "force"):
			r.force, args = true, args[1:]
		default:
			return r, "ERR Unrecognized XNACK option '" + string(module.UntilZero(arg)) + "'"
		}
	}
	if r.ids == nil {
		return r, errNackIDs
	}
	return r, ""
}

func XNack(c *Call) {
	var g openedGroup
	o, ok := c.openStream(0)
	if !ok {
		return
	}
	if !g.open(o, c.Args[2]) {
		appendNoGroup(c, noSuchGroup, 0, c.Args[2])
		return
	}
	r, errText := parseRelease(c.Args[3:])
	if errText != "" {
		c.Reply.Error(errText)
		return
	}
	var few [8]stream.ID
	ids, ok := parseIDs(c, few[:0], r.ids)
	if !ok || r.force && !c.needPending(o, int64(len(ids))) {
		return
	}
	for _, id := range ids {
		c.Spend(2 * module.ScoreWork)
		p, pending := g.Pending(g.group, id)
		if !pending && (!r.force || !c.hasEntry(&g.Stream, id)) {
			continue
		}
		if p.ID = id; r.count >= 0 {
			p.Count = r.count
		} else if r.silent && p.Count > 0 {
			p.Count--
		}
		g.Release(g.group, p)
		g.changes++
	}
	if g.changes > 0 {
		c.sendExtended()
	}
	c.Reply.Int(int64(g.changes))
	c.closeGroup(&g)
}

// hasEntry reports whether an entry exists, and charges the work for the lookup.
func (c *Call) hasEntry(st *stream.Stream, id stream.ID) bool {
	c.Spend(module.NodeWork)
	_, ok := st.Find(id)
	return ok
}

// claimIdle delivers the pending entries that have been idle for long enough, appends them to the reply, and returns
// how many there were. An entry that has been deleted stays with its consumer.
func (c *Call) claimIdle(g *openedGroup, o *reading) int {
	if !g.group.Ordered() {
		g.Order(&g.group)
		g.touched = true
	}
	var few [16]stream.Pending
	claimed, ration := few[:0], c.ration(o)
	g.EachOldest(g.group, func(p stream.Pending) bool {
		if c.Now-p.Time < o.idle {
			return false
		}
		c.Spend(2 * module.ScoreWork)
		if e, ok := g.Find(p.ID); ok {
			appendClaimed(c.Reply, &e, c.Now-p.Time, p.Count)
			p.Time, p.Count = c.Now, nextDeliveryCount(c, p.Count)
			claimed = append(claimed, p)
			c.sendDelivered(g, o.consumer, p.Time, p.Count, p.ID)
		}
		return int64(len(claimed)) < min(o.count, max(ration, 1))
	})
	c.takeRation(o, len(claimed), ration)
	if len(claimed) > 0 {
		g.Deliver(g.group, c.takeConsumer(g, o.consumer, true), claimed...)
	}
	return len(claimed)
}

// nextDeliveryCount increments a delivery count. From feature level 4 on, it saturates at the maximum, which XNACK
// FATAL sets.
func nextDeliveryCount(c *Call, deliveries int64) int64 {
	if deliveries == math.MaxInt64 && !c.Legacy {
		return deliveries
	}
	return deliveries + 1
}

// claimableAt returns the earliest time at which one of a group's entries will have been pending for idle milliseconds.
// ok is false if that cannot happen without another command.
func claimableAt(st *stream.Stream, g stream.Group, idle int64) (at int64, ok bool) {
	st.EachOldest(g, func(p stream.Pending) bool {
		_, exists := st.Find(p.ID)
		if exists {
			at, ok = p.Time+idle, p.Time <= math.MaxInt64-idle
		}
		return !exists
	})
	return at, ok
}
