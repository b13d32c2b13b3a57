package origin

import (
	"errors"
	"slices"
)

// When a shard splits, each child takes the writes of its keys, with their numbers and under a name of its own. The
// origin may have some of them already, and a store of the parent's leader may still be on its way. So a child first
// closes the former names: it adds closed to their positions. A late store then fails, and each child can still read
// how far the parent has come.
//
// The newest name is closed first. A leader of the parent takes a closed name for a complete one, and must not be
// able to continue with the next.

// closed exceeds the position of each name that accepts writes.
const closed = 1 << 62

// formerName is a name under which an ancestor may have sent writes up to the number last.
type formerName struct {
	Name
	last uint64
}

// Part returns the Backlog of a child of the shard: the unsent and refused writes of the keys that it has. child is the
// number of its shard.
func (b *Backlog) Part(child int, has func(key []byte) bool) *Backlog {
	part := NewBacklog()
	part.Stored, part.Last = b.Stored, b.Last
	joined := false // the part has an earlier write of the present command
	for _, u := range b.unsent {
		joined = joined && u.Joined
		if has(u.Name) {
			own := *u
			own.Joined, joined = joined, true
			part.append(&own)
		}
	}
	for _, u := range b.refused {
		if has(u.Name) {
			part.setAside(u)
		}
	}

	newest := b.names[len(b.names)-1].Name
	part.names = []Name{{(newest + uint64(child)) * 0x9e3779b97f4a7c15, b.Stored}}
	if part.Len() == 0 {
		return part
	}
	part.former = slices.Clone(b.former)
	for i, n := range b.names {
		last := b.Last
		if i+1 < len(b.names) {
			last = b.names[i+1].After
		}
		if last > b.Stored {
			part.former = append(part.former, formerName{n, last})
		}
	}
	return part
}

// closing is the way of a Sender through the former names of its Backlog.
type closing struct {
	open     []formerName
	position uint64 // of the last one in open, as far as it is known
	reached  uint64 // number of the last write that the origin has under a closed name
}

// Uncounted tells a new Sender that the origin keeps no positions, so that there is nothing to close.
func (s *Sender) Uncounted() { s.closing.open = nil }

// endClosing is End for a store that closes a name.
func (s *Sender) endClosing(err error) Report {
	c := s.closing
	elsewhere, moved := errors.AsType[Elsewhere](err)
	if err != nil && !moved {
		return Report{Kind: Fails}
	}
	s.busy = false
	if moved {
		c.position = elsewhere.Last &^ closed
	}
	if moved && elsewhere.Last < closed {
		return Report{Kind: Continues}
	}

	n := c.open[len(c.open)-1]
	if c.position > 0 {
		c.reached = max(c.reached, min(n.After+c.position, n.last))
	}
	c.open, c.position = c.open[:len(c.open)-1], 0
	if len(c.open) > 0 || c.reached <= s.of.Stored {
		return Report{Kind: Continues}
	}
	return Report{Kind: Arrives, To: c.reached}
}
