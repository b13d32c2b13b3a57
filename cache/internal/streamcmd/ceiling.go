package streamcmd

import (
	"fmt"
	"math"

	"duva/cache/stream"
)

const errMostPending = "OOM a stream cannot have more than %d pending entries: acknowledge some, or ask for fewer"

// fitsPending reports whether a stream has room for n more pending entries.
func (c *Call) fitsPending(o *openedStream, n int64) bool {
	if n == 0 || int64(o.value.Len())+n <= c.MostPending { // each pending entry is among the elements
		return true
	}
	o.EachGroup(func(_ []byte, g stream.Group) { n += int64(o.PendingOf(g, stream.Consumer{})) })
	return n <= c.MostPending
}

// needPending is fitsPending that appends the error to the reply.
func (c *Call) needPending(o *openedStream, n int64) bool {
	fits := c.fitsPending(o, n)
	if !fits {
		c.Reply.Error(fmt.Sprintf(errMostPending, c.MostPending))
	}
	return fits
}

const (
	deliveredBytes = 64  // of a pending entry, in its group and at its consumer
	workingBytes   = 96  // of its id and its reply
	resizedBytes   = 640 // with CLAIM, also of the blocks that grow for it; their old cells remain for the command
)

// needDelivery is needPending for the new entries that XREADGROUP would deliver with a count. Without Rations, it
// also claims their memory.
func (c *Call) needDelivery(g *openedGroup, count int64) bool {
	most := min(count, g.Length) * int64(c.Keys) // the command may name the same key several times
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
	if !more || c.fitsPending(g.openedStream, most) {
		return true
	}
	return c.needPending(g.openedStream, min(most, g.Count(first, stream.MaxID)))
}

// ration returns how many entries XREADGROUP may deliver. A consumer that is refused would ask for the same backlog
// again and again, so it gets the entries that fit, and the others with its next call.
func (c *Call) ration(o *reading) int64 {
	if !c.Bounded || !c.Rations || o.silent && !o.claims {
		return math.MaxInt64
	}
	return c.Affords(o.workingBytes(), deliveredBytes)
}

// takeRation claims the memory of n entries. One entry is delivered even without a ration, and claims nothing.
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

// deliverNew makes new entries pending, in parts. Unless the consumer is the newest one, they are inserted one by one,
// and the old cells of the growing blocks would take ten times as much memory as they do.
func (c *Call) deliverNew(g *openedGroup, consumer stream.Consumer, ids []stream.ID) {
	const part = 4096
	for ; len(ids) > part; ids = ids[part:] {
		g.DeliverNew(g.group, consumer, ids[:part], c.Now)
		c.Reuse(g.key)
	}
	g.DeliverNew(g.group, consumer, ids, c.Now)
}
