package streams

import (
	"fmt"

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
	resizedBytes   = 640 // of the blocks that grow for it, whose old cells remain until the command ends
)

// needDelivery is needPending for the new entries that XREADGROUP would deliver with a count. It also claims their
// memory.
func (c *Call) needDelivery(g *openedGroup, count int64) bool {
	most := min(count, g.Length) * int64(c.Keys) // the command may name the same key several times
	first, more := g.group.Last.Next()
	if more && c.Bounded {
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
