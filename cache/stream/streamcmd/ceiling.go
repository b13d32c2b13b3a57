package streamcmd

import (
	"fmt"
	"math"

	"duva/cache/stream"
)

const errMaxPending = "OOM a stream cannot have more than %d pending entries: acknowledge some, or ask for fewer"

// fitsPending reports whether a stream has room for n more pending entries.
func (c *Call) fitsPending(o *openedStream, n int64) bool {
	// The container's length includes every pending entry, so it is a cheap upper bound.
	if n == 0 || int64(o.value.Len())+n <= c.MostPending {
		return true
	}
	o.EachGroup(func(_ []byte, g stream.Group) { n += int64(o.PendingOf(g, stream.Consumer{})) })
	return n <= c.MostPending
}

// needPending is like fitsPending, but appends an error to the reply if they don't fit.
func (c *Call) needPending(o *openedStream, n int64) bool {
	fits := c.fitsPending(o, n)
	if !fits {
		c.Reply.Error(fmt.Sprintf(errMaxPending, c.MostPending))
	}
	return fits
}

const (
	deliveredBytes = 64 // per pending entry, in its group's and its consumer's lists
	workingBytes   = 96 // per entry, for its id and its reply
	// resizedBytes replaces workingBytes, per entry, with CLAIM or without Rations. It also covers the old copies of
	// blocks: a block of pending entries is copied as it grows, and the copies may stay until the command ends.
	resizedBytes = 640
)

// needDelivery is like needPending, for the new entries that XREADGROUP would deliver with this count. Without Rations,
// it also reserves their memory.
func (c *Call) needDelivery(g *openedGroup, count int64) bool {
	limit := min(count, g.Length) * int64(c.Keys) // the command may list the same key several times
	first, more := g.group.Last.Next()
	if more && c.Bounded && !c.Rations {
		n := int64(0)
		g.Range(first, stream.MaxID, false, func(*stream.Entry) bool {
			n++
			return c.Takes(resizedBytes, deliveredBytes) && n < count
		})
		if !c.Takes(0, 0) {
			return false
		}
	}
	if !more || c.fitsPending(g.openedStream, limit) {
		return true
	}
	return c.needPending(g.openedStream, min(limit, g.Count(first, stream.MaxID)))
}

// ration returns how many entries XREADGROUP may deliver within its memory budget. Rejecting the command would not
// help, because the consumer would keep asking for the same backlog. Instead, it gets the entries that fit now, and the
// rest on later calls.
func (c *Call) ration(o *reading) int64 {
	if !c.Bounded || !c.Rations || o.noAck && !o.claims {
		return math.MaxInt64
	}
	return c.Affords(o.workingBytes(), deliveredBytes)
}

// takeRation reserves memory for n entries. It reserves nothing if the ration is unlimited or 0. With a ration of 0,
// the caller still delivers one entry.
func (c *Call) takeRation(o *reading, n int, ration int64) {
	if ration > 0 && ration < math.MaxInt64 {
		c.Takes(n*o.workingBytes(), n*deliveredBytes)
	}
}

func (o *reading) workingBytes() int {
	if o.claims {
		return resizedBytes
	}
	return workingBytes
}

// deliverNew makes new entries pending. A group's per-consumer lists are stored in order of consumer number, so only
// the newest consumer's entries can be appended in bulk. Others are inserted one at a time, and the blocks that hold
// them grow repeatedly. The old copies of those blocks would take ten times as much memory as the entries, so
// deliverNew works in chunks and frees the copies in between.
func (c *Call) deliverNew(g *openedGroup, consumer stream.Consumer, ids []stream.ID) {
	const part = 4096
	for ; len(ids) > part; ids = ids[part:] {
		g.DeliverNew(g.group, consumer, ids[:part], c.Now)
		c.Reuse(g.key)
	}
	g.DeliverNew(g.group, consumer, ids, c.Now)
}
