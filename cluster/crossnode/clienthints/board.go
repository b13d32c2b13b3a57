package clienthints

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
	"time"
)

// Queue identifies the clients that compete for the same elements. It is a hash, so a collision between two keys may
// make a client yield unnecessarily.
type Queue uint64

// QueueOf returns the queue for a key. class is the type of the awaited value, and group is the consumer group, if any.
func QueueOf(db int, class uint8, key, group []byte) Queue {
	h := fnv.New64a()
	h.Write([]byte{byte(db), byte(db >> 8), class, byte(len(key))})
	h.Write(key)
	h.Write(group)
	return Queue(h.Sum64())
}

// Ticket orders blocked clients, oldest first. It is a Unix time in microseconds, raised above every ticket that the
// issuing node has seen, so that a slow clock gives no advantage.
type Ticket int64

const (
	// YieldTimeout is how long a client yields to any one client on another node. See Board.Distrust.
	YieldTimeout = 300 * time.Millisecond

	distrustTime = 2 * time.Second
	silentTime   = time.Second // a node's tickets are dropped after this much silence
	askAgainTime = time.Second // minimum interval between requests for all of a node's tickets

	sharedFlushInterval = time.Millisecond // see Board.FlushInterval
	loneFlushInterval   = 10 * time.Millisecond

	// maxPlaces limits the (client, key) pairs that a node announces. Other nodes don't yield to unannounced clients.
	maxPlaces  = 16 << 10
	placeBytes = 8 + 8
)

type place struct {
	queue  Queue
	ticket Ticket
}

// Board keeps BLPOP and other blocking commands fair across the nodes of a replicated cluster. Redis serves the client
// that has waited longest, but each node knows only its own clients, so the fastest node's clients would always win. To
// prevent this, nodes announce a Ticket for each blocked client, and a client yields to older clients on other nodes. A
// Board is one node's view of all these tickets.
type Board struct {
	links  Links
	latest Ticket

	own     map[place]bool
	changes []byte // encoded changes since the last frame
	number  uint64 // sequence number of the last frame

	others []*other
}

// other is another node that has blocked clients, or had some recently.
type other struct {
	id      NodeID
	queues  map[Queue][]Ticket // in ascending order; nil while the node's tickets are unknown or distrusted
	number  uint64             // sequence number of its last frame
	heard   time.Duration
	nextAsk time.Duration // the earliest time at which we may request all of its tickets again
}

// NewBoard returns an empty Board. Its frame numbers start at a random value, which distinguishes them from those of
// the node's earlier processes.
func NewBoard(links Links, random uint64) *Board {
	return &Board{links: links, own: map[place]bool{}, number: random}
}

// Draw returns the ticket for a client that is about to block.
func (b *Board) Draw(unixMicros int64) Ticket {
	b.latest = max(b.latest+1, Ticket(unixMicros))
	return b.latest
}

// Join records that a local client is waiting in a queue. The next Flush announces it.
func (b *Board) Join(q Queue, t Ticket) {
	p := place{q, t}
	if len(b.own) < maxPlaces && !b.own[p] {
		b.own[p] = true
		b.changes = p.appendTo(b.changes)
	}
}

// Leave undoes Join.
func (b *Board) Leave(q Queue, t Ticket) {
	if b.own[place{q, t}] {
		delete(b.own, place{q, t})
		b.changes = place{q, -t}.appendTo(b.changes)
	}
}

func (p place) appendTo(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, uint64(p.queue)), uint64(p.ticket))
}

// Flush sends the changes since the last call, or the full list of tickets if that is no larger. As a result, peers
// learn of a node's first blocked client without having to request the list.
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

// FlushInterval returns the minimum time between calls to Flush, which lets busy workers share a frame. It is longer
// while no other node has blocked clients that could yield, so HandleFrame may shorten it.
func (b *Board) FlushInterval() time.Duration {
	if len(b.others) == 0 {
		return loneFlushInterval
	}
	return sharedFlushInterval
}

// all returns a frame with all local tickets. It may include unflushed changes, because changes are idempotent.
func (b *Board) all() []byte {
	frame := newFrame(allFrame, b.number, nil)
	byAge := func(p, q place) int { return cmp.Or(cmp.Compare(p.ticket, q.ticket), cmp.Compare(p.queue, q.queue)) }
	for _, p := range slices.SortedFunc(maps.Keys(b.own), byAge) {
		frame = p.appendTo(frame)
	}
	return frame
}

// Tick sends a heartbeat while local clients are blocked, and forgets silent nodes.
func (b *Board) Tick(now time.Duration) {
	if len(b.own) > 0 {
		b.Flush()
	}
	b.others = slices.DeleteFunc(b.others, func(o *other) bool { return now-o.heard > silentTime })
}

// Idle reports whether the board needs no Tick.
func (b *Board) Idle() bool { return len(b.own) == 0 && len(b.others) == 0 }

// HandleFrame handles a frame from another node. It ignores frames that are not meant for a Board.
func (b *Board) HandleFrame(from NodeID, frame []byte, now time.Duration) {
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
	if o.queues == nil && now >= o.nextAsk {
		o.nextAsk = now + askAgainTime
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

// change adds ticket t to a queue, or removes -t if t is negative.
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

// Ahead returns how many clients on other nodes are ahead of ticket t in a queue, and the oldest ticket.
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

// Distrust drops the tickets of the node that holds the oldest ticket in a queue. Call it when that client fails to
// take its element, since the node may be dead or far behind. If the node is alive, the board requests its tickets
// again after distrustTime.
func (b *Board) Distrust(q Queue, oldest Ticket, now time.Duration) {
	for _, o := range b.others {
		if slices.Contains(o.queues[q], oldest) {
			o.queues, o.nextAsk = nil, now+distrustTime
		}
	}
}
