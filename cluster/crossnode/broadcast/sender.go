package broadcast

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"
)

const (
	// TickPeriod is the interval between calls to Hub.Tick while the Hub is Busy.
	TickPeriod = 50 * time.Millisecond

	// WaitTimeout is the longest wait for receipts. A node that takes longer is marked late. It still gets all
	// messages, but nobody waits for it until it answers within half this time or catches up.
	WaitTimeout = time.Second

	// holdTime is how long the holding flag promises that the publisher waits for a receiver. It is shorter than
	// WaitTimeout, because the first wait to time out also ends the later ones.
	holdTime = WaitTimeout / 2

	// These limits bound the messages that a sender keeps for resending. A node that is missing an older message
	// disconnects its subscribers, unless a log has delivered it.
	keptBytes = 1 << 20
	keptTime  = 10 * time.Second

	keptOverhead = 48 // bytes of memory per kept message, excluding its frame
)

// sender is the part of a Hub that manages its own stream.
type sender struct {
	stream    uint64
	last      uint64 // number of the last message
	kept      []kept // the most recent messages, with no gaps
	bytes     int    // memory used by kept
	receivers []receiver
	waits     []wait        // sorted by number; WaitTimeout limits how long each one lasts
	asked     time.Duration // see Hub.Ask

	lastSent   []numberedPlace // the last message sent for each shard
	lastPlain  uint64          // number of the last plain message dropped from kept
	lastPlaced []numberedPlace // for each shard, the last message dropped from kept

	causes    []Cause           // attached to future messages
	handovers []pendingHandover // at most one per client
}

type kept struct {
	frame []byte
	sent  time.Duration
}

type numberedPlace struct {
	Place
	number uint64 // sequence number in the stream
}

// receiver is what the sender knows about a peer.
type receiver struct {
	Peer
	stream   uint64        // the peer's stream, from the probe that starts each connection; 0 if none yet
	number   uint64        // the last message that the peer has acknowledged
	follows  uint64        // the last message for which the peer has confirmed a handover; see HandOver
	holds    uint64        // the last message sent with the holding flag on the current connection
	greeted  bool          // the peer has sent a receipt on the current connection
	late     bool          // see WaitTimeout
	resentAt time.Duration // when messages were last resent; receipts for earlier probes are stale
	answered time.Duration // the send time of the last probe that the peer has answered
	last     uint64        // the number of the peer's own last message at that answer
	trip     roundTrip
	recent   recentFrames
}

// wait is a caller that is waiting for the peers to acknowledge a message.
type wait struct {
	number      uint64
	until       time.Duration
	subscribers int
	done        func(subscribers int)
}

// SetPeers replaces the nodes that receive messages.
func (h *Hub) SetPeers(peers []Peer) {
	all := make([]receiver, len(peers))
	for i, p := range peers {
		known := h.receiverOf(p.ID)
		if known != nil {
			all[i] = *known
			if known.Link != p.Link {
				all[i].greeted, all[i].holds, all[i].trip = false, 0, roundTrip{}
			}
		} else { // its probe may have arrived before we knew the peer, and an idle peer doesn't send another
			all[i].stream = h.lastStreamOf(p.ID)
		}
		all[i].Peer = p
	}
	h.receivers = all
	h.endWaits()
}

func (h *Hub) receiverOf(id NodeID) *receiver {
	i := slices.IndexFunc(h.receivers, func(r receiver) bool { return r.ID == id })
	if i < 0 {
		return nil
	}
	return &h.receivers[i]
}

// Publish sends a copy of m to all peers. If done is not nil, it is called as in Await, with the number of subscribers
// on the peers that answered.
func (h *Hub) Publish(m Message, now time.Duration, done func(subscribers int)) {
	if h.last++; m.placed() {
		h.lastSent = withLast(h.lastSent, numberedPlace{m.Place, h.last})
	}
	f := frameOf(message, &m, h.causes, now)
	f.stream, f.number, f.time = h.stream, h.last, now
	if done != nil {
		f.flags |= counted
		if len(h.waits) == 0 || h.waits[0].until >= now+holdTime {
			f.flags |= holding
		}
	}
	body := f.encode()
	h.kept = append(h.kept, kept{body, now})
	h.bytes += len(body) + keptOverhead
	h.forget(now)
	for i := range h.receivers {
		if r := &h.receivers[i]; f.flags&holding != 0 && r.Heard && !r.late {
			r.holds = h.last
			h.ports.Send(r.ID, body)
		} else {
			h.ports.Send(r.ID, withoutHolding(body))
		}
	}
	if done != nil {
		h.Await(now, done)
	}
}

// Await calls done once all responsive peers have every message sent so far, or after WaitTimeout. done may be called
// synchronously.
func (h *Hub) Await(now time.Duration, done func(subscribers int)) {
	h.waits = append(h.waits, wait{number: h.last, until: now + WaitTimeout, done: done})
	h.endWaits()
}

// Flush is like Await, but also asks the peers for receipts, unless the last message already did.
func (h *Hub) Flush(now time.Duration, done func()) {
	h.Await(now, func(int) { done() })
	if len(h.kept) == 0 || !Awaited(h.kept[len(h.kept)-1].frame) {
		h.Tick(now)
	}
}

// forget deletes the kept messages that exceed the limits.
func (h *Hub) forget(now time.Duration) {
	for len(h.kept) > 0 && (h.bytes > keptBytes || now-h.kept[0].sent > keptTime) {
		h.bytes -= len(h.kept[0].frame) + keptOverhead
		h.noteForgotten(h.kept[0].frame)
		h.kept[0] = kept{}
		h.kept = h.kept[1:]
	}
}

// noteForgotten records, for gapOf, that the oldest kept message is being dropped.
func (h *Hub) noteForgotten(body []byte) {
	if flags(body[1])&placed == 0 {
		h.lastPlain = h.forgotten() + 1
		return
	}
	h.lastPlaced = withLast(h.lastPlaced, numberedPlace{parsePlace(body[headBytes:]), h.forgotten() + 1})
}

// withLast replaces the list's element for p's shard, or appends p if there is none.
func withLast(list []numberedPlace, p numberedPlace) []numberedPlace {
	if at := slices.IndexFunc(list, func(q numberedPlace) bool { return q.Shard == p.Shard }); at >= 0 {
		list[at] = p
		return list
	}
	return append(list, p)
}

// gapOf describes the forgotten messages that a peer has not acknowledged: the number of the last plain message, and
// the last place in each shard.
func (h *Hub) gapOf(r *receiver) []byte {
	gap := binary.LittleEndian.AppendUint64(nil, h.lastPlain)
	for _, p := range h.lastPlaced {
		if p.number > r.number {
			gap = appendPlace(gap, p.Place)
		}
	}
	return gap
}

// forgotten returns the number of the last message that can no longer be resent.
func (h *Hub) forgotten() uint64 { return h.last - uint64(len(h.kept)) }

// Busy reports whether the Hub needs another Tick.
func (h *Hub) Busy() bool {
	return len(h.handovers) > 0 || slices.ContainsFunc(h.receivers, h.needsProbe)
}

func (h *Hub) needsProbe(r receiver) bool {
	return r.Link != 0 && (!r.greeted || r.number < h.last || r.answered < h.asked)
}

// Tick probes the peers that may be missing messages, and ends the waits that have timed out.
func (h *Hub) Tick(now time.Duration) {
	h.forget(now)
	overdue := uint64(0)
	for i := 0; i < len(h.waits) && h.waits[i].until <= now; i++ {
		overdue = h.waits[i].number
	}
	for i := range h.receivers {
		r := &h.receivers[i]
		r.late = r.late || r.number < overdue
		if h.needsProbe(*r) {
			h.probe(r, now)
		}
		if !r.Heard {
			h.relayRecent(r, now)
		}
	}
	h.tickHandovers(now)
	h.endWaits()
}

func (h *Hub) probe(r *receiver, now time.Duration) {
	r.trip.asked = cmp.Or(r.trip.asked, now)
	f := frame{kind: probe, stream: h.stream, number: h.last, count: h.forgotten(), time: now}
	if heads := h.ports.Heads(); len(heads) > 0 {
		f.flags, f.text = leading, appendHeads(nil, heads)
	}
	f.text = binary.LittleEndian.AppendUint32(f.text, uint32(len(h.lastSent)))
	for _, p := range h.lastSent {
		f.text = appendPlace(f.text, p.Place)
	}
	f.text = append(f.text, h.gapOf(r)...)
	h.ports.Send(r.ID, f.encode())
}

func (h *Hub) receiveReceipt(from NodeID, f frame, now time.Duration) {
	r := h.receiverOf(from)
	if r == nil || f.number > h.last {
		return
	}
	r.number, r.greeted = f.number, true
	if f.flags&counted == 0 {
		r.answered, r.last = f.time, f.count
	}
	r.trip.note(f.time, now)
	r.late = r.late && r.number < h.last && now-f.time > WaitTimeout/2
	if f.flags&lacking != 0 && f.time > r.resentAt {
		r.resentAt = now
		if r.number < h.forgotten() { // more were forgotten since the probe, as is usual under load
			h.probe(r, now)
		}
		for _, k := range h.kept[max(r.number, h.forgotten())-h.forgotten():] {
			h.ports.Send(from, withoutHolding(k.frame)) // the publisher stopped waiting when the connection broke
		}
	}
	byNumber := func(w wait, n uint64) int { return cmp.Compare(w.number, n) }
	i, waits := slices.BinarySearchFunc(h.waits, f.number, byNumber)
	if waits && f.flags&counted != 0 {
		h.waits[i].subscribers += int(f.count)
	}
	h.endWaits()
}

// endWaits completes the waits whose messages have reached all peers that answer on time.
func (h *Hub) endWaits() {
	reached := h.last
	for _, r := range h.receivers {
		if (r.Heard || r.number < r.holds) && !r.late {
			reached = min(reached, r.number)
		}
	}
	for len(h.waits) > 0 && h.waits[0].number <= reached {
		w := h.waits[0]
		h.waits[0] = wait{}
		h.waits = h.waits[1:]
		w.done(w.subscribers)
	}
}
