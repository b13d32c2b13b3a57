package clienthints

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
	"time"
)

// Queue identifies the clients that compete for the same elements. If two keys have the same Queue, a client may yield
// in vain.
type Queue uint64

// QueueOf returns the queue for a key. class is the type of the awaited value, and group is that of a consumer.
func QueueOf(db int, class uint8, key, group []byte) Queue {
	h := fnv.New64a()
	h.Write([]byte{byte(db), byte(db >> 8), class, byte(len(key))})
	h.Write(key)
	h.Write(group)
	return Queue(h.Sum64())
}

// Ticket orders blocked clients, the oldest first. It is a Unix time in microseconds, but later than all tickets of
// which its node has heard. So a slow clock gives no advantage.
type Ticket int64

const (
	// Patience is the time for which a client yields to the same client of another node: see Board.Distrust.
	Patience = 300 * time.Millisecond

	distrustTime = 2 * time.Second
	silentTime   = time.Second // after which the tickets of a silent node are dropped
	askAgainTime = time.Second // between two requests for all tickets of a node

	sharedRest = time.Millisecond // see Board.Rest
	loneRest   = 10 * time.Millisecond

	// mostPlaces limits the pairs of a client and a key that a node announces. Other nodes do not yield to further ones.
	mostPlaces = 16 << 10
	placeBytes = 8 + 8
)

type place struct {
	queue  Queue
	ticket Ticket
}

// Board keeps BLPOP and other blocking commands fair across the nodes of a replicated cluster. Redis serves the client
// that has waited longest, but each node knows only its own clients, so those of the fastest node would always win.
// Therefore the nodes announce a Ticket for each blocked client, and a client yields to older ones elsewhere. A Board
// has the tickets of all nodes' blocked clients, as far as one node knows them.
type Board struct {
	links  Links
	latest Ticket

	own     map[place]bool
	changes []byte // since the last frame
	number  uint64 // of that frame

	others []*other
}

// other is another node that has blocked clients, or has had some lately.
type other struct {
	id      NodeID
	queues  map[Queue][]Ticket // in ascending order; nil: a frame is missing
	number  uint64             // of its last frame
	heard   time.Duration
	askFrom time.Duration // the earliest time of the next request for all tickets
}

// NewBoard returns the board of one node. random tells its frames from those of the node's earlier processes.
func NewBoard(links Links, random uint64) *Board {
	return &Board{links: links, own: map[place]bool{}, number: random}
}

// Draw returns the ticket for a client that blocks now.
func (b *Board) Draw(unixMicros int64) Ticket {
	b.latest = max(b.latest+1, Ticket(unixMicros))
	return b.latest
}

// Join notes that a client of this node waits in a queue. Flush announces it.
func (b *Board) Join(q Queue, t Ticket) {
	p := place{q, t}
	if len(b.own) < mostPlaces && !b.own[p] {
		b.own[p] = true
		b.changes = p.appendTo(b.changes)
	}
}

// Leave reverses Join.
func (b *Board) Leave(q Queue, t Ticket) {
	if b.own[place{q, t}] {
		delete(b.own, place{q, t})
		b.changes = place{q, -t}.appendTo(b.changes)
	}
}

func (p place) appendTo(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, uint64(p.queue)), uint64(p.ticket))
}

// Flush sends the changes since its last call. If all tickets take no more room, it sends these instead. So the first
// client of a node needs no request.
func (b *Board) Flush() {
	b.number++
	frame := newFrame(changesFrame, b.number, b.changes)
	if len(b.own)*placeBytes <= len(b.changes) {
		frame = b.all()
	}
	b.changes = b.changes[:0]
	for _, id := range b.links.Peers() {
		b.links.Send(id, frame)
	}
}

// Rest returns the least time between two calls of Flush, so that busy workers share a frame. It is longer while no
// other node has blocked clients that could yield. Hear may shorten it.
func (b *Board) Rest() time.Duration {
	if len(b.others) == 0 {
		return loneRest
	}
	return sharedRest
}

// all returns the frame with all tickets. It may anticipate changes, because a repeated change has no effect.
func (b *Board) all() []byte {
	frame := newFrame(allFrame, b.number, nil)
	byAge := func(p, q place) int { return cmp.Or(cmp.Compare(p.ticket, q.ticket), cmp.Compare(p.queue, q.queue)) }
	for _, p := range slices.SortedFunc(maps.Keys(b.own), byAge) {
		frame = p.appendTo(frame)
	}
	return frame
}

// Tick shows the other nodes that the clients of this one still wait, and forgets silent nodes.
func (b *Board) Tick(now time.Duration) {
	if len(b.own) > 0 {
		b.Flush()
	}
	b.others = slices.DeleteFunc(b.others, func(o *other) bool { return now-o.heard > silentTime })
}

// Idle reports whether the board needs no Tick.
func (b *Board) Idle() bool { return len(b.own) == 0 && len(b.others) == 0 }

// Hear takes any frame of another node.
func (b *Board) Hear(from NodeID, frame []byte, now time.Duration) {
	k, number, body := parse(frame)
	if k == missedFrame {
		b.links.Send(from, b.all())
	}
	if k != changesFrame && k != allFrame {
		return
	}
	o := b.other(from)
	if k == allFrame {
		o.queues = map[Queue][]Ticket{}
	} else if number != o.number+1 {
		o.queues = nil
	}
	o.number, o.heard = number, now
	if o.queues == nil && now >= o.askFrom {
		o.askFrom = now + askAgainTime
		b.links.Send(from, newFrame(missedFrame, 0, nil))
	}
	for ; o.queues != nil && len(body) >= placeBytes; body = body[placeBytes:] {
		t := Ticket(binary.LittleEndian.Uint64(body[8:]))
		o.change(Queue(binary.LittleEndian.Uint64(body)), t)
		b.latest = max(b.latest, t)
	}
}

func (b *Board) other(id NodeID) *other {
	i := slices.IndexFunc(b.others, func(o *other) bool { return o.id == id })
	if i < 0 {
		i, b.others = len(b.others), append(b.others, &other{id: id})
	}
	return b.others[i]
}

// change adds a ticket to a queue, or removes a negative one.
func (o *other) change(q Queue, t Ticket) {
	tickets := o.queues[q]
	i, found := slices.BinarySearch(tickets, max(t, -t))
	switch {
	case t > 0 && !found:
		o.queues[q] = slices.Insert(tickets, i, t)
	case t < 0 && found && len(tickets) == 1:
		delete(o.queues, q)
	case t < 0 && found:
		o.queues[q] = slices.Delete(tickets, i, i+1)
	}
}

// Ahead returns the number of other nodes' clients in a queue that are older than a ticket, and the oldest ticket.
func (b *Board) Ahead(q Queue, t Ticket) (clients int, oldest Ticket) {
	oldest = t
	for _, o := range b.others {
		n, _ := slices.BinarySearch(o.queues[q], t)
		if n > 0 {
			clients, oldest = clients+n, min(oldest, o.queues[q][0])
		}
	}
	return clients, oldest
}

// Distrust drops the tickets of a node whose oldest client in a queue does not take its element: the node may be dead
// or far behind. If it is alive, the board asks for them again after distrustTime.
func (b *Board) Distrust(q Queue, oldest Ticket, now time.Duration) {
	for _, o := range b.others {
		if slices.Contains(o.queues[q], oldest) {
			o.queues, o.askFrom = nil, now+distrustTime
		}
	}
}
