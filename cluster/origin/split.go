package origin

import (
	"errors"
	"slices"
)

// When a shard splits, each child takes over the unsent writes to its keys. They keep their numbers, but get a new
// outbox name, which is the name under which the origin counts the writes it has stored. That count is the outbox's
// position. The origin may already have some of the writes, and a store (a batch of writes) from the parent's leader
// may still be in flight. So a child first closes the parent's outboxes, by adding a huge constant to their positions.
// A late store then fails, and each child can still read how far the parent got.
//
// The newest outbox is closed first, because the parent's leader mistakes a closed outbox for a completed one, and must
// not be able to move on to the next.

// closed is added to an outbox's position to close it. It is greater than the position of any open outbox.
const closed = 1 << 62

// formerName is an outbox through which an ancestor shard may have sent writes, together with the number of its last
// write.
type formerName struct {
	Name
	last uint64
}

// Part returns the Backlog for a child shard. It holds the unsent and refused writes to the child's keys, which the
// callback selects.
func (b *Backlog) Part(child int, has func(key []byte) bool) *Backlog {
	part := NewBacklog()
	part.Stored, part.Last = b.Stored, b.Last
	joined := false // part already has an earlier write of the current command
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

// closing tracks a Sender's progress in closing its Backlog's former outboxes.
type closing struct {
	open     []formerName
	position uint64 // last known position of the last outbox in open
	reached  uint64 // number of the last write that the origin received through a closed outbox
}

// Uncounted tells a new Sender that the origin doesn't track outbox positions, so there is nothing to close.
func (s *Sender) Uncounted() { s.closing.open = nil }

// endClosing handles the result of a store that closes an outbox, on behalf of End.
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
